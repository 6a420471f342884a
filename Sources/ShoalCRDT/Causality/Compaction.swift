/// A step that makes a causal context smaller, by counting a span of old dots as seen.
///
/// Each restart adds a range to the context. Compaction joins old ranges by filling the gaps between them:
///
/// ```
/// before   ▪  ▪▪   ▪ ▪   ▪▪▪  ▪   ▪▪  ▪
/// after    ▪▪▪▪▪▪▪▪▪▪▪▪▪▪▪▪▪  ▪   ▪▪  ▪
/// ```
/// To other replicas this is an ordinary removal, of writes that never happened. So it needs no agreement, and cannot
/// bring anything back. Its price is that a write in a gap is lost, which is why recent runs are left alone.
/// `DroppedWrites` reports such a write.
enum Compaction {
  /// Joins the old runs of one writer, from `start` up to and including `end`. Only that writer does this.
  case runs(start: Dot, end: Dot)
  /// Covers the old runs of all writers, for clusters whose members get a new name at each start.
  case floor(UInt64, next: UInt64)

  /// The number of latest runs of a writer that are not joined.
  private static let keptRuns = 8
  /// The time between two floors: a week for which members may be away, and the length of one run.
  private static let floorDistance = 8 * Dot.day
  /// The number of new names that must have written before the floor rises. Time alone never raises it, because a
  /// member that is cut off would then remove the writes of all other members.
  private static let newNames = 32

  static func ofRuns(in context: CausalContext, by writer: CRDTWriter) -> Compaction? {
    let runs = Set(context.ranges(of: writer.id).map(\.lowerBound.run)).filter { $0 >= context.nextFloor }.sorted()
    guard runs.count > keptRuns + 1 else { return nil }
    let end = Dot(writer: writer.id, run: runs[runs.count - keptRuns - 1], number: Dot.firstSum + writer.draw())
    return context.contains(end) ? nil : .runs(start: Dot(writer: writer.id, run: runs[0]), end: end)
  }

  static func ofFloor(in context: CausalContext, by writer: CRDTWriter) -> Compaction? {
    let firstRuns = Dictionary(context.seen.ranges.map { ($0.lowerBound.writer, $0.lowerBound.run) }) { min($0, $1) }
    let new = firstRuns.values.filter { $0 > context.nextFloor &+ floorDistance }.sorted()
    guard new.count >= newNames else { return nil }
    // The latest name is left out, so that one wrong clock cannot move the floor into the future.
    return .floor(context.nextFloor - min(context.nextFloor, writer.draw()), next: new[new.count - 2])
  }

  func covers(_ dot: Dot) -> Bool {
    switch self {
    case .runs(let start, let end): (start...end).contains(dot)
    case .floor(let floor, _): dot.run < floor
    }
  }

  /// The dot for a cell that sums up the covered cells. It lies at the random end of the span. So of two concurrent
  /// compactions, the longer one removes the other's sum, and nothing is counted twice.
  var dotOfSum: Dot {
    switch self {
    case .runs(_, let end): end
    case .floor(let floor, _): Dot(writer: 0, run: floor)
    }
  }

  /// The context that removes all covered dots except some.
  func context(sparing dots: DotSet) -> CausalContext {
    switch self {
    case .runs(let start, let end): CausalContext(seen: DotSet(start..<end.range.upperBound).subtracting(dots))
    case .floor(let floor, let next): CausalContext(floor: floor, spared: dots, nextFloor: next)
    }
  }
}
