import Shoal

/// The identity of a lock's holder, by which the holder recognises its own entry.
///
/// ```
/// a task:                ID ⇥ TOKEN ⇥ MEMBER ⇥ DESCRIPTION       TOKEN is empty until the first renewal
/// a new client:          new client ID ⇥ ⇥ MEMBER ⇥ DESCRIPTION
/// a client that renewed: client TOKEN
/// ```
/// Members of 0.5 write only the first field. They recognise a client that has renewed only by that exact value.
struct LockHolder: Sendable {
  private static let newClient = "new client "

  /// The first field of the lock's entry.
  private let id: String
  /// The version of the entry by which a client took the lock; nil for a holder that is known by its ID alone.
  let token: UInt64?
  private var origin = LockOrigin()

  /// Identifies a task on a member as a holder.
  static func task(on clock: MeshClock, of member: String) -> LockHolder {
    LockHolder(id: "\(clock.runtime.randomNumber())", token: nil, origin: LockOrigin(member: member))
  }

  /// Identifies a program outside of the cluster that asks for a lock and has no token yet.
  static func client(on clock: MeshClock, from origin: LockOrigin) -> LockHolder {
    LockHolder(id: "\(newClient)\(clock.runtime.randomNumber())", token: nil, origin: origin)
  }

  /// Identifies the program that got this token when it took the lock. Any member recognises it, also after a restart.
  static func client(with token: UInt64) -> LockHolder { LockHolder(id: "client \(token)", token: token) }

  /// The value by which this holder takes the lock.
  var firstValue: String { origin.value(of: id) }

  /// The value by which this holder renews its entry.
  func value(renewing entry: StoredValue<String>) -> String { token == nil ? LockOrigin(entry).value(of: id) : id }

  func has(_ entry: StoredValue<String>) -> Bool {
    LockOrigin.fields(of: entry)[0] == id || entry.version == token && entry.value.hasPrefix(Self.newClient)
  }
}

/// What a lock's entry tells operators about its holder. Holders at members of 0.5 leave less.
package struct LockOrigin: Sendable, Hashable {
  /// The holder's fencing token.
  package var token: UInt64?
  /// The member at which the lock was taken.
  package var member: String?
  /// What a program outside of the cluster has said about itself. It has no control characters.
  package var description: String?

  fileprivate func value(of id: String) -> String {
    [id, token.map(String.init) ?? "", member ?? "", description ?? ""].joined(separator: "\t")
  }

  /// The value of a note, which keeps the origin while the lock's own entry cannot.
  var note: String { value(of: "") }

  fileprivate static func fields(of entry: StoredValue<String>) -> [String] {
    entry.value.utf8.split(separator: UInt8(ascii: "\t"), omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }
}

extension LockOrigin {
  /// Reads a lock's entry or a note.
  init(_ entry: StoredValue<String>) {
    let fields = Self.fields(of: entry)
    guard fields.count >= 4 else {
      let renewed = entry.value.hasPrefix("client ") ? UInt64(entry.value.dropFirst("client ".count)) : nil
      self.init(token: entry.value.hasPrefix("new client ") ? entry.version : renewed)
      return
    }
    self.init(
      token: UInt64(fields[1]) ?? entry.version, member: fields[2], description: fields[3].isEmpty ? nil : fields[3])
  }
}
