import HashTreeCollections
public import Shoal

/// An add-wins (observed-remove) set. An element stays if one member inserts it while another removes it.
public struct ORSet<Element: Hashable & Codable & Sendable>: Sendable {
  fileprivate var store: DotStore<Element, Nothing>

  /// All elements. Takes time in proportion to their number.
  public var elements: Set<Element> { Set(store.index.keys) }
  /// The number of elements.
  public var count: Int { store.index.count }
  /// Whether the set has no elements.
  public var isEmpty: Bool { store.index.isEmpty }

  /// Whether an element is in the set.
  public func contains(_ element: Element) -> Bool { store.index[element] != nil }

  /// Inserts an element. Inserting a present element also wins over a concurrent removal.
  public mutating func insert(_ element: Element) { store.write(Nothing(), under: element) }

  /// Undoes the insertions of an element that this replica has seen.
  public mutating func remove(_ element: Element) { store.remove(store.dots(under: element)) }

  /// Undoes all insertions that this replica has seen.
  public mutating func removeAll() { store.remove(store.cells.keys) }
}

extension ORSet: CRDT, ByteCodable {
  public init() { self.init(store: DotStore()) }
  public init(encodedBytes bytes: [UInt8]) throws { self.init(store: try DotStore(bytes, as: .set)) }
  public func encodedBytes() throws -> [UInt8] { try store.bytes(as: .set) }
  public mutating func merge(_ other: Self) { store.merge(other.store) { $0.key.map { "\($0)" } ?? "an element" } }
  public var digests: [UInt64] { store.digests }
  public func parts(with digests: Set<UInt64>) -> Self { Self(store: store.parts(with: digests)) }
  public func delta(since earlier: Self) -> Self { Self(store: store.delta(since: earlier.store)) }
  public mutating func compact() { store.compact() }
}

extension ORSet: HasEntries {
  var unreadableCount: Int { store.unreadable.count }
}

extension ORSet: CustomStringConvertible {
  public var description: String { "\(elements)" }
}
