import HeapModule

/// Timers for the times at which entries expire, the earliest first.
///
/// Each key has one timer. When an entry's life was prolonged, its timer fires at the old end and is set again.
struct EntryExpiryTimers {
  private struct Timer: Comparable {
    let end: Duration
    let partition: Int
    let key: EntryKey

    static func < (left: Timer, right: Timer) -> Bool {
      (left.end, left.partition, left.key) < (right.end, right.partition, right.key)
    }
  }

  private var heap = Heap<Timer>()
  private var ends: [EntryKey: Duration] = [:]

  /// When the next timer is due; nil without any.
  var next: Duration? { heap.min?.end }

  mutating func set(_ key: EntryKey, in partition: Int, at end: Duration) {
    if let known = ends[key], known <= end { return }
    ends[key] = end
    heap.insert(Timer(end: end, partition: partition, key: key))
    // Removes timers that no longer count, since their keys have got earlier timers.
    if heap.count > 2 * ends.count + 64 { heap = Heap(heap.unordered.filter { ends[$0.key] == $0.end }) }
  }

  /// Takes the next key whose timer is due.
  mutating func popDue(at now: Duration) -> (partition: Int, key: EntryKey)? {
    while let first = heap.min, first.end <= now {
      heap.removeMin()
      // Skips a timer that no longer counts, since its key has got an earlier timer.
      guard ends[first.key] == first.end else { continue }
      ends[first.key] = nil
      return (first.partition, first.key)
    }
    return nil
  }
}
