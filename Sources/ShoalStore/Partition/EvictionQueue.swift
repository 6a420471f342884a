import DequeModule

/// Entries that this member owns and may evict to make room, the oldest first. An entry that was read or set since it
/// was queued goes to the end instead.
struct EvictionQueue {
  private var queue: Deque<EntryKey> = []
  /// Partition, size and recent use of each entry in `queue`. A key that is in `queue` but not here belongs to an entry
  /// that was removed.
  private var states: [EntryKey: (partition: Int, size: Int, isUsed: Bool)] = [:]

  mutating func append(_ key: EntryKey, in partition: Int, size: Int) {
    let isKnown = states.updateValue((partition, size, isUsed: true), forKey: key) != nil
    guard !isKnown else { return }
    states[key]?.isUsed = false
    queue.append(key)
  }

  mutating func noteUse(of key: EntryKey) { states[key]?.isUsed = true }

  mutating func remove(_ key: EntryKey) {
    guard !states.isEmpty, states.removeValue(forKey: key) != nil else { return }
    clean()
  }

  /// Drops the entries of a partition from this queue, since another member owns them now.
  mutating func removeAll(in partition: Int) {
    states = states.filter { $1.partition != partition }
    clean()
  }

  mutating func popFirst() -> (partition: Int, key: EntryKey, size: Int)? {
    while let key = queue.popFirst() {
      guard let state = states[key] else { continue }
      guard state.isUsed else {
        states[key] = nil
        return (state.partition, key, state.size)
      }
      states[key]?.isUsed = false
      queue.append(key)
    }
    return nil
  }

  private mutating func clean() {
    if queue.count > 2 * states.count + 64 { queue.removeAll { states[$0] == nil } }
  }
}
