package import Shoal

/// A cluster lock that has a holder, for operators.
package struct LockStatus: Sendable {
  package let name: String
  package let origin: LockOrigin
  /// Time until others can take the lock, unless it is renewed.
  package let timeLeft: Duration?

  /// When the lock was taken, since 1970, by the clock of the member that owned its entry.
  package var since: Duration? { origin.token.map(Duration.init(ofVersion:)) }

  /// Returns all locks that are held, sorted by name.
  package static func all(on mesh: Mesh) async throws(StoreError) -> [LockStatus] {
    let stores = LockEntry("", on: mesh)
    let (entries, notes) = (try await stores.entries.entries(), try? await stores.notes.entries())
    return entries.sorted { $0.key < $1.key }.map { LockStatus($0, entry: $1, note: notes?[$0]) }
  }

  /// Returns one lock; nil if it is free.
  package static func named(_ name: String, on mesh: Mesh) async throws(StoreError) -> LockStatus? {
    let stores = LockEntry(name, on: mesh)
    guard let entry = try await stores.entries.get(name) else { return nil }
    return LockStatus(name, entry: entry, note: try? await stores.notes.get(name))
  }

  private init(_ name: String, entry: StoredValue<String>, note: StoredValue<String>?) {
    let (own, noted) = (LockOrigin(entry), note.map(LockOrigin.init))
    (self.name, timeLeft) = (name, entry.timeLeft)
    // A note may be that of an earlier holder.
    origin = noted.flatMap { $0.token == own.token ? $0 : nil } ?? own
  }
}

extension Duration {
  /// The time of the write that got a version, since 1970. A version's upper bits are that time in milliseconds.
  init(ofVersion version: UInt64) { self = .milliseconds(version >> 10) }
}
