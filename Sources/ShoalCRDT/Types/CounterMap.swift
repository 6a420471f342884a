import HashTreeCollections
public import Shoal

/// Many counters under string keys. All members can increment them, and concurrent changes add up.
///
/// ```swift
/// let views = mesh.replicated("views", of: CounterMap.self)
/// views.update { $0.increment("home") }
/// print(views.value["home"])
/// ```
/// The counters share their metadata, and an increment sends only itself. In an `ORMap` of `PNCounter`s, each key has
/// metadata of its own, and sends all of it with each increment. Keys are compared byte by byte.
///
/// Removals have two rules of their own. `Replicated` says what a run is.
///
/// - A removal wins over concurrent changes of runs that began before it. Changes of a run that begins later count.
/// - A removed counter leaves a *tombstone*, a record of the removal, which takes the key and 12 bytes. It stays for
///   about 16 days if member names keep changing, and otherwise for ever. The other types leave no tombstones.
public struct CounterMap: Sendable {
  private typealias Runs = DotStore<Nothing, Nothing>

  /// One cell for each run of a writer. A run that is seen and has no cell was compacted, and its totals do not count.
  private var runs: Runs
  /// The counters, by the UTF-8 bytes of their keys.
  private var counters: TreeDictionary<[UInt8], RunTotals>

  /// The value of a counter; 0 for an unknown key. It wraps around on overflow. Takes time in proportion to the number
  /// of writers.
  public subscript(key: String) -> Int { counters[Array(key.utf8)]?.value ?? 0 }

  /// All counters that were changed since their last removal. Takes time in proportion to keys times writers.
  public var entries: [String: Int] {
    let values = counters.compactMap { $1.hasTotals ? (String(decoding: $0, as: UTF8.self), $1.value) : nil }
    return Dictionary(values, uniquingKeysWith: &+)
  }

  /// Adds an amount, which may be negative.
  public mutating func increment(_ key: String, by amount: Int = 1) {
    let key = Array(key.utf8)
    if let run = runs.currentCell, counters[key, default: RunTotals()].add(amount, in: run) { return }
    // A new run begins, or a total that would overflow goes on in a further cell.
    compact()
    let run = runs.takeDot { _ in }
    runs.write(Nothing(), under: Nothing(), at: run, replacing: [])
    _ = counters[key, default: RunTotals()].add(amount, in: run)
  }

  /// Subtracts an amount. The counter can fall below zero.
  public mutating func decrement(_ key: String, by amount: Int = 1) { increment(key, by: 0 &- amount) }

  /// Removes a counter, so that it begins at 0 again. The removal wins over concurrent changes, except those of
  /// runs that begin later. A run is the writes of one process within one day. The map keeps the key, with 12 more bytes.
  public mutating func remove(_ key: String) {
    let key = Array(key.utf8)
    guard let counter = counters[key], counter.hasTotals else { return }
    counters[key] = counter.removed(at: CRDTWriter.Scope.current.time << Dot.randomBits)
  }

  /// Whether this delta has nothing but removals, which the size limit does not refuse.
  var onlyRemoves: Bool { runs == Runs() && !counters.values.contains(where: \.hasTotals) }

  /// Drops the totals of compacted runs, and a removal that the floor implies. Nil if nothing is left.
  private func pruned(_ counter: RunTotals) -> RunTotals? {
    counter.pruned(floor: runs.context.floor) { runs.cells[$0] != nil || !runs.context.contains($0) }
  }

  /// Describes the counters whose totals in compacted runs differ from the sums that replace them.
  private func amounts(compactedBy other: Self) -> [String] {
    let dropped = Set(runs.cells(compactedBy: other.runs).map(\.dot))
    guard !dropped.isEmpty else { return [] }
    return counters.compactMap { key, counter in
      let theirs = other.counters[key] ?? RunTotals()
      let (own, sum) = (counter.value(in: dropped.contains), theirs.value { $0.isSum && !runs.context.contains($0) })
      guard own != sum, theirs.removedAt <= counter.removedAt else { return nil }
      return "\(String(decoding: key, as: UTF8.self)): \(own) became \(sum)"
    }.sorted()
  }
}

extension CounterMap: CRDT, ByteCodable {
  public init() { self.init(runs: DotStore(), counters: [:]) }

  public mutating func merge(_ other: Self) {
    DroppedWrites.note { amounts(compactedBy: other) }
    let earlier = runs
    runs.merge(other.runs)
    for (key, counter) in other.counters {
      let merged = pruned(counters[key]?.merged(with: counter) ?? counter)
      if merged != counters[key] { counters[key] = merged }
    }
    guard runs != earlier else { return }
    for (key, counter) in counters {
      if case let pruned = pruned(counter), pruned != counter { counters[key] = pruned }
    }
  }

  public func delta(since earlier: Self) -> Self {
    var changed = TreeDictionary<[UInt8], RunTotals>()
    for (key, counter) in counters where counter != earlier.counters[key] {
      changed[key] = counter.delta(since: earlier.counters[key] ?? RunTotals())
    }
    return Self(runs: runs.deltaOfSums(since: earlier.runs), counters: changed)
  }

  public var digests: [UInt64] { runs.digests + counters.map { $1.digest(under: $0) } }

  public func parts(with digests: Set<UInt64>) -> Self {
    Self(runs: runs.parts(with: digests), counters: counters.filter { digests.contains($1.digest(under: $0)) })
  }

  public mutating func compact() {
    let scope = CRDTWriter.Scope.current
    guard scope.mayCompact else { return }
    for plan in [Compaction.ofRuns, Compaction.ofFloor] {
      guard let step = plan(runs.context, scope.writer) else { continue }
      let sum = (step.dotOfSum, Runs.Cell(key: Nothing(), value: Nothing()))
      let sums = counters.compactMapValues { $0.sum(of: step.covers, at: step.dotOfSum) }
      merge(Self(runs: Runs(step.context(sparing: DotSet()), cells: [sum]), counters: sums))
    }
  }

  /// The format: the kind, the runs as a block, the dots that have totals, and each key with its totals.
  public func encodedBytes() throws -> [UInt8] {
    var (bytes, last) = ([StoreKind.counterMap.rawValue], Dot?.none)
    bytes.append(block: try runs.bytes(as: .counterMap))
    let dots = counters.values.reduce(into: Set<Dot>()) { $0.formUnion($1.dots) }.sorted()
    bytes.append(number: dots.count)
    for dot in dots { dot.write(to: &bytes, after: &last) }
    let places = Dictionary(uniqueKeysWithValues: zip(dots, 0...))
    bytes.append(number: counters.count)
    for (key, counter) in counters.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      bytes.append(block: key)
      counter.write(to: &bytes, places: places)
    }
    return bytes
  }

  public init(encodedBytes bytes: [UInt8]) throws {
    var (reader, last) = (Reader(bytes), Dot?.none)
    guard try reader.byte() == StoreKind.counterMap.rawValue else {
      throw MalformedBytes(description: "the value is not a CounterMap")
    }
    self.init(runs: try DotStore(reader.block(), as: .counterMap), counters: [:])
    let dots = try (0..<reader.count()).map { _ in try Dot.read(from: &reader, after: &last) }
    for _ in 0..<(try reader.count()) {
      let key = try reader.block()
      counters[key] = pruned(try RunTotals(from: &reader, dots: dots))
    }
    guard reader.rest.isEmpty else { throw MalformedBytes() }
  }
}

extension CounterMap: CustomStringConvertible {
  public var description: String { "\(entries)" }
}

extension DotStore {
  /// The latest cell of the current writer's run; nil if the run has none, or is over.
  fileprivate var currentCell: Dot? {
    let scope = CRDTWriter.Scope.current
    return cells.keys.filter(scope.writer.nextDot(at: scope.time).sharesRun).max()
  }
}
