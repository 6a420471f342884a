import HashTreeCollections
import Shoal

/// The key or value of a `DotStore` that needs none.
struct Nothing: ByteCodable, Hashable {
  init() {}
  init(encodedBytes bytes: [UInt8]) {}
  func encodedBytes() -> [UInt8] { [] }
}

/// The state of all built-in CRDTs: the writes that are still in effect, and the context of all writes that were seen.
///
/// A write replaces the cells that its writer has seen under the key, so concurrent writes stay side by side. A delta is
/// a small store (Almeida, Shoker, Baquero: Delta State Replicated Data Types). Copies share their trees, so neither a
/// write nor a merge of a delta visits all cells.
struct DotStore<Key: Hashable & Codable & Sendable, Value: Codable & Sendable>: Equatable, Sendable {
  struct Cell: Equatable, Sendable {
    /// Nil if this release cannot decode it, as for `value`. Such a cell is kept and passed on, but cannot be read.
    let key: Key?
    let value: Value?
    /// The writer's clock in milliseconds since 1970, raised above that of the cells that this one replaces.
    var time: UInt64 = 0
    /// The key and the value as they arrived. They are passed on unchanged, with fields that only newer releases know.
    var encoded: (key: [UInt8], value: [UInt8])?

    /// Always true, because only cells with the same dot are compared.
    static func == (left: Cell, right: Cell) -> Bool { true }
  }

  private(set) var context = CausalContext()
  private(set) var cells = TreeDictionary<Dot, Cell>()
  /// The dots of the readable cells, by key, and those of the other cells.
  private(set) var index = TreeDictionary<Key, TreeSet<Dot>>()
  private(set) var unreadable = TreeSet<Dot>()

  init(_ context: CausalContext = CausalContext(), cells: [(Dot, Cell)] = []) {
    self.context = context
    self.context.merge(CausalContext(seen: DotSet(dots: cells.map(\.0))))
    for (dot, cell) in cells { insert(cell, at: dot) }
  }

  static func == (left: Self, right: Self) -> Bool { left.context == right.context && left.cells == right.cells }

  /// The dots of a key's cells, including those whose value cannot be read.
  func dots(under key: Key) -> TreeSet<Dot> {
    unreadable.isEmpty ? index[key] ?? [] : unreadable.filter { cells[$0]?.key == key }.union(index[key] ?? [])
  }

  /// The cells with these dots, the last write last.
  func cells(at dots: some Sequence<Dot>) -> [(dot: Dot, cell: Cell)] {
    dots.compactMap { dot in cells[dot].map { (dot, $0) } }.sorted { ($0.1.time, $0.0) < ($1.1.time, $1.0) }
  }

  // MARK: Writing

  /// Writes a value in place of all values under its key.
  mutating func write(_ value: Value, under key: Key) {
    // Other replicas would take a cell that vanishes with a compaction of its run for a dropped write.
    let former = dots(under: key)
    let dot = takeDot { $0.compact(unlessJoining: Array(former)) }
    write(value, under: key, at: dot, replacing: former)
  }

  /// Returns the dot for a write of the current writer, and notes it as seen.
  ///
  /// - Parameter compact: called before the first write of a run.
  mutating func takeDot(compact: (inout Self) -> Void) -> Dot {
    let scope = CRDTWriter.Scope.current
    var dot = scope.writer.nextDot(at: scope.time)
    let earlier = context.ranges(of: dot.writer).first { $0.lowerBound.run == dot.run }?.lowerBound
    if earlier == nil { compact(&self) }
    // Numbers that the writer has used for other values count as seen too, so that a run stays one range.
    var start = min(earlier ?? dot, dot)
    if context.contains(dot) {
      // The clock is behind, in a span that is compacted already.
      let latest = context.ranges(of: dot.writer).last?.upperBound.run ?? 0
      dot = scope.writer.nextDot(at: scope.time, after: max(latest, context.nextFloor))
      start = dot
    }
    context.merge(CausalContext(seen: DotSet(start..<dot.range.upperBound)))
    return dot
  }

  mutating func write(_ value: Value, under key: Key, at dot: Dot, replacing former: some Collection<Dot>) {
    let time = former.reduce(CRDTWriter.Scope.current.time) { max($0, (cells[$1]?.time ?? 0) &+ 1) }
    let cell = Cell(key: key, value: value, time: time, encoded: encoding(of: value, under: key, replacing: former))
    remove(former)
    insert(cell, at: dot)
  }

  mutating func remove(_ dots: some Sequence<Dot>) {
    for dot in dots {
      guard let cell = cells.removeValue(forKey: dot), unreadable.remove(dot) == nil, let key = cell.key else {
        continue
      }
      index[key]?.remove(dot)
      if index[key]?.isEmpty == true { index[key] = nil }
    }
  }

  private mutating func insert(_ cell: Cell, at dot: Dot) {
    cells[dot] = cell
    if let key = cell.key, cell.value != nil { index[key, default: []].insert(dot) } else { unreadable.insert(dot) }
  }

  /// Compacts the context, if the current writer may.
  ///
  /// - Parameters:
  ///   - dots: runs are not joined now if they have one of these dots.
  ///   - sum: makes one cell in place of the old ones. Default nil: old cells stay.
  mutating func compact(unlessJoining dots: [Dot] = [], sum: (([Value]) -> Cell)? = nil) {
    let scope = CRDTWriter.Scope.current
    guard scope.mayCompact else { return }
    for plan in [Compaction.ofRuns, Compaction.ofFloor] {
      guard let step = plan(context, scope.writer) else { continue }
      if case .runs = step, dots.contains(where: { step.covers($0) && !context.joinedRuns.contains($0) }) { continue }
      let old = cells(at: cells.keys.filter(step.covers))
      if let sum, !old.isEmpty {
        merge(Self(step.context(sparing: DotSet()), cells: [(step.dotOfSum, sum(old.compactMap(\.cell.value)))]))
      } else {
        merge(Self(step.context(sparing: DotSet(dots: old.map(\.dot)))))
      }
    }
  }

  /// Drops runs as if they had never been seen, so that a merge can bring them back.
  mutating func forgetRuns(where isGone: (Dot) -> Bool) {
    let gone = DotSet(context.seen.ranges.filter { isGone($0.lowerBound) })
    guard !gone.isEmpty else { return }
    merge(Self(CausalContext(seen: gone)))
    context = CausalContext(seen: context.seen.subtracting(gone))
  }

  // MARK: Merging

  mutating func merge(_ other: Self) {
    let listed = other.context.floor == 0 ? other.context.seen.dots(limit: cells.count) : nil
    let known = listed ?? cells.keys.filter(other.context.contains)
    remove(known.filter { other.cells[$0] == nil })
    for (dot, cell) in other.cells where !context.contains(dot) { insert(cell, at: dot) }
    context.merge(other.context)
  }

  func delta(since earlier: Self) -> Self {
    var delta = context.floors == earlier.context.floors ? CausalContext() : context.floors
    let removed = DotSet(dots: earlier.cells.keys.subtracting(cells.keys))
    delta.merge(CausalContext(seen: context.seen.subtracting(earlier.context.seen).union(removed)))
    return Self(delta, cells: cells(at: cells.keys.subtracting(earlier.cells.keys)))
  }

  /// A delta in which a new sum removes all sums before it in its range. Otherwise a replica that has missed a delta
  /// would count twice.
  func deltaOfSums(since earlier: Self) -> Self {
    var delta = delta(since: earlier)
    let added = Array(delta.cells.keys)
    let ranges = DotSet(context.seen.ranges.filter { range in added.contains(where: range.contains) })
    delta.merge(Self(CausalContext(seen: ranges), cells: cells(at: cells.keys.filter(ranges.contains))))
    return delta
  }

  /// One digest for each cell, for each range of removed writes, and for the floor.
  var digests: [UInt64] {
    cells.keys.map(\.digest) + removed.ranges.map(\.digest) + [context.floorDigest].compactMap(\.self)
  }

  func parts(with digests: Set<UInt64>) -> Self {
    var parts = context.floorDigest.map(digests.contains) == true ? context.floors : CausalContext()
    parts.merge(CausalContext(seen: DotSet(removed.ranges.filter { digests.contains($0.digest) })))
    return Self(parts, cells: cells(at: cells.keys.filter { digests.contains($0.digest) }))
  }

  private var removed: DotSet { context.seen.subtracting(DotSet(dots: cells.keys)) }
}
