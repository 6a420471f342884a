import DequeModule

/// The latest changes of a partition: all that a replica may lack, and some before them.
struct ChangeLog {
  /// Number of changes that are kept although all replicas have them, for readers that follow the changes. Beyond it, the
  /// oldest is dropped.
  private static let usualCount = 128

  private var changes: Deque<(version: UInt64, key: EntryKey, bytes: Int)> = []
  /// Number of changes at the start of `changes` that all replicas have.
  private var settledCount = 0
  /// The log has all changes after this version.
  private var start: UInt64

  /// - Parameter start: the version after which changes are remembered. Default: all are.
  init(after start: UInt64 = 0) { self.start = start }

  /// Keys with changes that some replicas may lack.
  var unsettledKeys: [EntryKey] { changes[settledCount...].map(\.key) }

  /// Keys with changes up to a version that some replicas lacked so far.
  func unsettledKeys(upTo version: UInt64) -> [EntryKey] {
    changes[settledCount...].prefix { $0.version <= version }.map(\.key)
  }

  /// Number of changes that some replicas may lack.
  var unsettledCount: Int { changes.count - settledCount }

  /// Size of the changes that some replicas may lack, in bytes.
  private(set) var unsettledBytes = 0

  /// - Parameter bytes: size of the key and its new value.
  mutating func append(_ key: EntryKey, _ version: UInt64, bytes: Int) {
    changes.append((version, key, bytes))
    unsettledBytes += bytes
  }

  /// Notes that all replicas have every change up to a version.
  mutating func settle(_ version: UInt64) {
    while settledCount < changes.count, changes[settledCount].version <= version {
      unsettledBytes -= changes[settledCount].bytes
      settledCount += 1
    }
    while settledCount > Self.usualCount, let first = changes.popFirst() {
      start = max(start, first.version)
      settledCount -= 1
    }
  }

  /// For each key that has changed after a version: the version of its latest change. Empty when the log does not go
  /// back that far.
  func versions(after version: UInt64) -> [EntryKey: UInt64] {
    guard version >= start else { return [:] }
    return Dictionary(
      changes.lazy.filter { $0.version > version }.map { ($0.key, $0.version) }, uniquingKeysWith: max)
  }

  /// Each key that has changed after a version; nil when the log does not go back that far.
  func keys(after version: UInt64) -> [EntryKey]? {
    guard version >= start else { return nil }
    var known: Set<EntryKey> = []
    return changes.compactMap { $0.version > version && known.insert($0.key).inserted ? $0.key : nil }
  }
}
