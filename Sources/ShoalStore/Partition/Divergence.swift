import ShoalCore

/// The changes that an owner made on one side of a split, kept until they are merged into the remaining owner's
/// entries.
struct Divergence {
  /// Longest time for which this member keeps its replica unchanged while the changes are merged.
  private static let time = Duration.seconds(20)

  let partition: Int
  let begun: Duration
  let lineage: Lineage
  /// All entries on this member's side of the split.
  private var entries: [EntryKey: StoredEntry]
  /// See `PartitionReplica.origins`.
  private var origins: [UInt64: UInt64]
  /// Version of the last change that both sides of the split have in common; nil until the other side's owner has told
  /// it.
  private(set) var common: UInt64?
  private(set) var isAsked = false
  /// Changed entries of this side of the split that still have to be merged into the other owner's entries.
  private var left: [(key: EntryKey, entry: StoredEntry)] = []
  private(set) var underWay = 0

  init(partition: Int, begun: Duration, of replica: PartitionReplica, entries: [EntryKey: StoredEntry]) {
    (self.partition, self.begun, self.entries) = (partition, begun, entries)
    (lineage, origins) = (replica.lineage, replica.origins)
  }

  var end: Duration { begun + Self.time }

  /// Notes whether the other owner is being asked for the last common version.
  mutating func noteQuestion(isAsked: Bool) { self.isAsked = isAsked }

  /// Selects the entries to merge: those that were changed after `common`, the last version that both sides of the
  /// split share.
  mutating func begin(after common: UInt64, at now: Duration) {
    self.common = common
    left = entries.filter { _, entry in
      entry.version > common && !entry.traits.contains(.hasExpired) && (entry.value == nil || entry.lives(at: now))
    }.sorted { $0.key > $1.key }.map { key, entry in
      var entry = entry
      entry.version = origins[entry.version] ?? entry.version
      return (key, entry)
    }
    (entries, origins) = ([:], [:])
  }

  /// Takes out the next changed entry that is to be merged into the other owner's entries.
  mutating func next() -> (key: EntryKey, entry: StoredEntry)? {
    guard let next = left.popLast() else { return nil }
    underWay += 1
    return next
  }

  /// Notes that a call to merge an entry has ended.
  ///
  /// - Parameter entry: the entry, when it has to be merged again; otherwise nil.
  mutating func ended(_ key: EntryKey, repeating entry: StoredEntry?) {
    underWay -= 1
    if let entry { left.append((key, entry)) }
  }
}
