/// Tracks what a reader has seen of one partition's entries and changes.
///
/// A new list of all entries does not name removed ones. Entries that the reader knows, and that the complete list does
/// not name, are therefore gone.
package struct PartitionWatchCursor: Sendable {
  /// Position among the partition's changes after which the next page starts; nil to list all entries.
  package private(set) var position: StoreChangeCursor?
  private var known: Set<EntryKey> = []
  /// Known entries that a new list of all entries has not named so far; nil when no such list is under way.
  private var unseen: Set<EntryKey>?
  /// Number of known entries when the last list of all entries ended. A new list begins when this number has more than
  /// doubled.
  private var count = 0
  private let tellsAllRemovals: Bool

  /// - Parameter tellsAllRemovals: whether to tell of removed entries even if no earlier page had them.
  package init(tellsAllRemovals: Bool = false) { self.tellsAllRemovals = tellsAllRemovals }

  /// Takes the next page of changed entries.
  ///
  /// - Returns: what has changed since the page before. An entry without a value was removed.
  package mutating func take(_ page: StoreChangePage) -> [(key: EntryKey, entry: StoredEntry?)] {
    if page.isReset { unseen = known }
    position = page.position
    var changes: [(key: EntryKey, entry: StoredEntry?)] = []
    for item in page.items {
      unseen?.remove(item.key)
      if item.entry.value != nil {
        known.insert(item.key)
        changes.append((item.key, item.entry))
      } else if known.remove(item.key) != nil || tellsAllRemovals {
        changes.append((item.key, nil))
      }
    }
    if page.isWhole, let gone = unseen {
      unseen = nil
      known.subtract(gone)
      changes += gone.sorted().map { ($0, nil) }
      count = known.count
    } else if page.isWhole, known.count > 2 * count + 1_000 {
      // Owners do not report evicted entries, so a new list has to show which entries are left.
      position = nil
    }
    return changes
  }
}
