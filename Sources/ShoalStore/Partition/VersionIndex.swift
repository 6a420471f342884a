/// The keys of a partition in the order of their versions, while a reader lists many pages of it.
///
/// Without the index, each page would scan and sort all entries.
struct VersionIndex {
  /// The index has all keys whose versions were above this one when it was built.
  private let start: UInt64
  private let keys: [(version: UInt64, key: EntryKey)]

  init(of entries: [EntryKey: StoredEntry], after start: UInt64) {
    self.start = start
    keys = entries.compactMap { $1.version > start ? ($1.version, $0) : nil }.sorted { $0.version < $1.version }
  }

  /// The highest version in the index. An entry that arrives with this version or a lower one outdates the index.
  var end: UInt64 { keys.last?.version ?? start }

  /// The keys that had versions above this one; nil if the index does not go back that far.
  func keys(after version: UInt64) -> ArraySlice<(version: UInt64, key: EntryKey)>? {
    guard version >= start else { return nil }
    var (low, high) = (0, keys.count)
    while low < high {
      let middle = (low + high) / 2
      if keys[middle].version > version { high = middle } else { low = middle + 1 }
    }
    return keys[low...]
  }
}
