/// Totally ordered publications that a member keeps: numbers `base` + 1 to `top`, without a gap.
///
/// ```
///   … ──── base │ base + 1 ─────── delivered ─────── top │ what comes next
///     forgotten │  kept for others,        for this      │
///               │  that may lack it        member's application
/// ```
struct TotalOrderLog {
  private(set) var base: UInt64 = 0
  private var entries = Fifo<TotalOrderPublication>()
  /// Bytes that the kept publications count against memory limits.
  private(set) var cost = 0

  init(base: UInt64 = 0) { self.base = base }

  var top: UInt64 { base + UInt64(entries.count) }

  /// Publication with this number; nil when the log does not have it.
  subscript(number: UInt64) -> TotalOrderPublication? {
    number > base && number <= top ? entries[Int(number - base - 1)] : nil
  }

  /// Adds a publication, which gets the number after `top`.
  mutating func append(_ entry: TotalOrderPublication) {
    var entry = entry
    entry.number = top + 1
    cost += entry.cost
    entries.append(entry)
  }

  mutating func trim(upTo number: UInt64) {
    while base < number, let entry = entries.popFirst() {
      base += 1
      cost -= entry.cost
    }
  }

  /// Publications after `number` that fit into `bytes` bytes, but at least one if there are any.
  func batch(after number: UInt64, bytes: Int) -> [TotalOrderPublication] {
    var batch: [TotalOrderPublication] = []
    var cost = 0
    var next = number + 1
    while let entry = self[next], batch.isEmpty || cost + entry.cost <= bytes {
      batch.append(entry)
      cost += entry.cost
      next += 1
    }
    return batch
  }
}
