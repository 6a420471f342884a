import HashTreeCollections
public import Shoal

/// A counter that all members can increment and decrement. Concurrent changes add up.
public struct PNCounter: Sendable {
  /// One cell for each run of a writer, with the sum of the run's changes.
  fileprivate var store: DotStore<Nothing, Int>

  /// The sum of all changes that this replica knows. It wraps around on overflow. Takes time in proportion to the
  /// number of writers.
  public var value: Int { store.cells.values.reduce(0) { $0 &+ ($1.value ?? 0) } }

  /// Adds an amount, which may be negative.
  public mutating func increment(by amount: Int = 1) {
    let dot = store.takeDot(compact: Self.compact)
    let former = store.cells(at: store.cells.keys.filter(dot.sharesRun))
    store.write(
      former.reduce(amount) { $0 &+ ($1.cell.value ?? 0) }, under: Nothing(), at: dot, replacing: former.map(\.dot))
  }

  /// Subtracts an amount. The counter can fall below zero.
  public mutating func decrement(by amount: Int = 1) { increment(by: 0 &- amount) }

  private static func compact(_ store: inout DotStore<Nothing, Int>) {
    store.compact { .init(key: Nothing(), value: $0.reduce(0, &+)) }
  }
}

extension PNCounter: CRDT, ByteCodable {
  public init() { self.init(store: DotStore()) }
  public init(encodedBytes bytes: [UInt8]) throws { self.init(store: try DotStore(bytes, as: .counter)) }
  public func encodedBytes() throws -> [UInt8] { try store.bytes(as: .counter) }
  public var digests: [UInt64] { store.digests }
  public func parts(with digests: Set<UInt64>) -> Self { Self(store: store.parts(with: digests)) }
  public mutating func compact() { Self.compact(&store) }

  public mutating func merge(_ other: Self) {
    DroppedWrites.note {
      let dropped = store.cells(compactedBy: other.store).compactMap(\.cell.value)
      guard !dropped.isEmpty else { return [] }
      let sums = other.store.cells.compactMap { $0.isSum && !store.context.contains($0) ? $1.value : nil }
      let (own, sum) = (dropped.reduce(0, &+), sums.reduce(0, &+))
      return own == sum ? [] : ["\(own) became \(sum)"]
    }
    store.merge(other.store)
  }

  public func delta(since earlier: Self) -> Self { Self(store: store.deltaOfSums(since: earlier.store)) }
}

extension PNCounter: CustomStringConvertible {
  public var description: String { "\(value)" }
}
