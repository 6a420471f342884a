import Synchronization

/// Entries of stores that this member could not read, so that each is logged once.
final class UnreadableEntries: Sendable {
  /// The largest number of entries that are remembered as logged. Beyond it, all are forgotten, and may be logged
  /// again.
  private static let limit = 10_000

  private let keys = Mutex<Set<[UInt8]>>([])

  /// Records an unreadable entry. Returns whether it is new, and should be logged.
  func insert(_ key: String, of store: String) -> Bool {
    keys.withLock { keys in
      if keys.count == Self.limit { keys.removeAll() }
      return keys.insert(Array("\(store)/\(key)".utf8)).inserted
    }
  }
}
