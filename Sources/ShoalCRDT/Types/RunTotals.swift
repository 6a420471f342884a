/// One counter of a `CounterMap`: what each run has added and subtracted.
///
/// Only its run changes a total, and totals only grow. So two replicas merge by taking the higher total.
struct RunTotals: Equatable, Sendable {
  /// When the counter was last removed, in the unit of `Dot.run`; 0 for never. Runs that began before count only what
  /// they have changed after they knew of the removal.
  private(set) var removedAt: UInt64 = 0
  private var added: [Dot: UInt64] = [:]
  private var subtracted: [Dot: UInt64] = [:]
  /// For the sum of a writer's runs: the latest of these runs that had changed the counter. A removal that the writer
  /// had not seen is compared with that run, since the sum's own dot may be later.
  private var latestRuns: [Dot: UInt64] = [:]

  var hasTotals: Bool { !added.isEmpty || !subtracted.isEmpty }
  var dots: [Dot] { Array(added.keys) + subtracted.keys }
  var value: Int { value { _ in true } }

  func value(in isIncluded: (Dot) -> Bool) -> Int {
    func sum(_ totals: [Dot: UInt64]) -> UInt64 { totals.reduce(0) { isIncluded($1.key) ? $0 &+ $1.value : $0 } }
    return Int(truncatingIfNeeded: sum(added) &- sum(subtracted))
  }

  /// Returns false, and changes nothing, if the run's total would overflow.
  mutating func add(_ amount: Int, in run: Dot) -> Bool {
    let (total, overflow) = ((amount < 0 ? subtracted : added)[run] ?? 0).addingReportingOverflow(
      UInt64(amount.magnitude))
    guard !overflow else { return false }
    if amount < 0 { subtracted[run] = total } else { added[run] = total }
    return true
  }

  /// The counter after a removal, which is later than all its runs whatever the clock says.
  func removed(at time: UInt64) -> RunTotals {
    RunTotals(removedAt: max(time, dots.reduce(removedAt) { max($0, $1.run, latestRun(of: $1)) } &+ 1))
  }

  /// The counter that has the totals of some runs as one total; nil if it has none of these runs.
  func sum(of isCovered: (Dot) -> Bool, at dot: Dot) -> RunTotals? {
    var sum = RunTotals(removedAt: removedAt)
    guard let latest = dots.filter(isCovered).map(latestRun).max(), sum.add(value(in: isCovered), in: dot) else {
      return nil
    }
    // A writer that knew of the removal has counted from there.
    if dot.writer != 0 { sum.latestRuns[dot] = max(latest, removedAt) }
    return sum
  }

  func merged(with other: RunTotals) -> RunTotals {
    let (early, late) = removedAt < other.removedAt ? (self, other) : (other, self)
    let kept = early.removedAt == late.removedAt ? early : early.filter { early.latestRun(of: $0) >= late.removedAt }
    return RunTotals(
      removedAt: late.removedAt, added: late.added.merging(kept.added, uniquingKeysWith: max),
      subtracted: late.subtracted.merging(kept.subtracted, uniquingKeysWith: max),
      latestRuns: late.latestRuns.merging(kept.latestRuns, uniquingKeysWith: max))
  }

  /// Nil if nothing is left.
  func pruned(floor: UInt64, keeping isKept: (Dot) -> Bool) -> RunTotals? {
    var pruned = dots.allSatisfy(isKept) ? self : filter(isKept)
    if removedAt <= floor { pruned.removedAt = 0 }
    return pruned == RunTotals() ? nil : pruned
  }

  /// Nil if this counter has nothing that the earlier one lacks.
  func delta(since earlier: RunTotals) -> RunTotals? {
    guard removedAt <= earlier.removedAt else { return self }
    let delta = RunTotals(
      removedAt: removedAt, added: added.filter { earlier.added[$0] != $1 },
      subtracted: subtracted.filter { earlier.subtracted[$0] != $1 },
      latestRuns: latestRuns.filter { earlier.latestRuns[$0] != $1 })
    return delta.hasTotals ? delta : nil
  }

  func digest(under key: [UInt8]) -> UInt64 {
    func digest(_ totals: [Dot: UInt64]) -> UInt64 { totals.reduce(0) { $0 &+ Hash.mix($1.key.digest ^ $1.value) } }
    return Hash.of([Hash.of(key), removedAt, digest(added), digest(subtracted)])
  }

  private func latestRun(of dot: Dot) -> UInt64 { latestRuns[dot] ?? dot.run }

  private func filter(_ isKept: (Dot) -> Bool) -> RunTotals {
    RunTotals(
      removedAt: removedAt, added: added.filter { isKept($0.key) }, subtracted: subtracted.filter { isKept($0.key) },
      latestRuns: latestRuns.filter { isKept($0.key) })
  }
}

/// The format: the time of the removal, and then the added totals, the subtracted totals and the latest runs. Each is a list of spans in the
/// map's list of dots. A span has its distance from the span before, its length, and a total for each dot.
extension RunTotals {
  func write(to bytes: inout [UInt8], places: [Dot: Int]) {
    bytes.append(number: removedAt)
    for totals in [added, subtracted, latestRuns] {
      let sorted = totals.map { (place: places[$0] ?? 0, total: $1) }.sorted { $0.place < $1.place }
      let starts = sorted.indices.filter { $0 == 0 || sorted[$0].place != sorted[$0 - 1].place + 1 }
      bytes.append(number: starts.count)
      for (start, end) in zip(starts, starts.dropFirst() + [sorted.count]) {
        bytes.append(number: sorted[start].place - (start == 0 ? 0 : sorted[start - 1].place + 1))
        bytes.append(number: end - start)
        for (_, total) in sorted[start..<end] { bytes.append(number: total) }
      }
    }
  }

  init(from reader: inout Reader, dots: [Dot]) throws {
    func totals() throws -> [Dot: UInt64] {
      var (totals, rest) = ([Dot: UInt64](), dots[...])
      for _ in 0..<(try reader.count()) {
        rest = rest.dropFirst(Int(clamping: try reader.number()))
        for _ in 0..<(try reader.count()) {
          guard let dot = rest.popFirst() else { throw MalformedBytes() }
          totals[dot] = try reader.number()
        }
      }
      return totals
    }
    let removedAt = try reader.number()
    self.init(removedAt: removedAt, added: try totals(), subtracted: try totals(), latestRuns: try totals())
    guard latestRuns.keys.allSatisfy({ added[$0] ?? subtracted[$0] != nil }) else { throw MalformedBytes() }
  }
}
