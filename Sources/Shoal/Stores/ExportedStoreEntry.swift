import ShoalStore

/// An entry outside of its cluster: in a backup, or set aside.
struct ExportedStoreEntry: Sendable {
  let store: String
  let key: String
  var value: [UInt8]
  /// When the entry expires or is due, in milliseconds since 1970; nil for never.
  let end: UInt64?
  let traits: EntryFlags
}

extension StoreDriver {
  /// What has become of a saved entry.
  enum LoadOutcome { case written, hasValue, expired }

  /// Most saved entries that are written at a time.
  static let loadLimit = 256
  /// Timeout of the calls of a backup or a restore. It outlasts the failover of a paused coordinator.
  static let bulkTimeout = Duration.seconds(30)

  /// The store with a name, for the calls of a backup or a restore.
  func bulkStore(_ name: String) -> ByteStore {
    var store = ByteStore(name: name, driver: self)
    store.timeout = Self.bulkTimeout
    return store
  }

  /// Writes a saved entry with the rest of its TTL, unless its key has a value. An overdue job is due at once.
  func load(_ entry: ExportedStoreEntry) async throws(StoreError) -> LoadOutcome {
    let now = reporter.runtime.now.wallMilliseconds
    // A longer time than 200 years would overflow the member's clock.
    let rest = entry.end.map { Duration.milliseconds(min($0 - min($0, now), 6_300_000_000_000)) }
    guard rest != .zero || entry.traits.contains(.wakesOwner) else { return .expired }
    do {
      _ = try await bulkStore(entry.store).set(entry.key, entry.value, rest, traits: entry.traits, if: .isAbsent)
    } catch {
      guard error.code == .conditionFailed else { throw error }
      return .hasValue
    }
    return .written
  }
}
