/// The writes that a replica has seen. A write that was seen and is no longer there has been removed.
///
/// Two contexts merge by union, so a removal needs no tombstone and is never forgotten.
struct CausalContext: Equatable, Sendable {
  /// The writes that were seen, except those that `floor` covers.
  private(set) var seen = DotSet()
  /// All writes of runs that began before this time count as seen, except `spared`.
  private(set) var floor: UInt64 = 0
  /// The writes below `floor` that were still in use when the floor was raised.
  private(set) var spared = DotSet()
  /// The next value of `floor`. Writers no longer compact their own runs below it.
  private(set) var nextFloor: UInt64 = 0

  func contains(_ dot: Dot) -> Bool { dot.run < floor && !spared.contains(dot) || seen.contains(dot) }

  mutating func merge(_ other: CausalContext) {
    seen.formUnion(other.seen)
    nextFloor = max(nextFloor, other.nextFloor)
    if other.floor > 0 {
      let (low, high) = floor < other.floor ? (self, other) : (other, self)
      (floor, spared) = (high.floor, high.spared.from(run: low.floor).union(high.spared.intersection(low.spared)))
    }
    if other.floor > 0 || other.seen.ranges.contains(where: { $0.lowerBound.run < floor }) {
      seen = seen.from(run: floor).union(seen.intersection(spared))
    }
  }

  /// The context without `seen`.
  var floors: CausalContext { CausalContext(floor: floor, spared: spared, nextFloor: nextFloor) }

  /// The digest of `floors`; nil while no floor is planned.
  var floorDigest: UInt64? { nextFloor == 0 ? nil : Hash.of([floor, nextFloor] + spared.ranges.map(\.digest)) }

  /// The ranges that a compaction of runs has made: they span several runs, or end at a sum.
  var joinedRuns: DotSet {
    DotSet(seen.ranges.filter { !$0.lowerBound.sharesRun(with: $0.upperBound) || $0.upperBound.number >= Dot.firstSum })
  }

  /// The ranges of one writer, oldest first.
  func ranges(of writer: UInt64) -> [Range<Dot>] { seen.ranges.filter { $0.lowerBound.writer == writer } }

  /// The context without the ranges of a single dot that `isImplied`. A reader adds the dots of all cells again.
  func withoutSingles(where isImplied: (Dot) -> Bool) -> CausalContext {
    let ranges = seen.ranges.filter { !(isImplied($0.lowerBound) && $0 == $0.lowerBound.range) }
    return CausalContext(seen: DotSet(ranges), floor: floor, spared: spared, nextFloor: nextFloor)
  }

  func write(to bytes: inout [UInt8], after last: inout Dot?) {
    bytes.append(number: floor)
    bytes.append(number: nextFloor)
    spared.write(to: &bytes, after: &last)
    seen.write(to: &bytes, after: &last)
  }

  static func read(from reader: inout Reader, after last: inout Dot?) throws -> CausalContext {
    let (floor, nextFloor) = (try reader.number(), try reader.number())
    let spared = try DotSet(from: &reader, after: &last)
    return CausalContext(
      seen: try DotSet(from: &reader, after: &last), floor: floor, spared: spared, nextFloor: nextFloor)
  }
}
