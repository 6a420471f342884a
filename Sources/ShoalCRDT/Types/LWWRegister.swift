import HashTreeCollections
public import Shoal

/// A last-writer-wins register: one value that any member can replace.
///
/// A write always wins over the writes that its member has seen. Of concurrent writes, the latest wins, by the clocks of
/// their members.
public struct LWWRegister<Value: Codable & Sendable>: Sendable {
  /// Each cell has one value, or none after a write of nil.
  fileprivate var store: DotStore<Nothing, [Value]>

  /// The value of the last write; nil before the first one, and if this release cannot decode it. Writing nil is a write like any other.
  public var value: Value? {
    get { store.cells(at: store.cells.keys).last?.cell.value?.first }
    set { store.write(newValue.map { [$0] } ?? [], under: Nothing()) }
    _modify {
      var value = value
      let isUnreadable = value == nil && !store.unreadable.isEmpty
      defer { if isUnreadable { CRDTWriter.Scope.current.refuse() } else { self.value = value } }
      yield &value
    }
  }
}

extension LWWRegister: CRDT, ByteCodable {
  public init() { self.init(store: DotStore()) }
  public init(encodedBytes bytes: [UInt8]) throws { self.init(store: try DotStore(bytes, as: .register)) }
  public func encodedBytes() throws -> [UInt8] { try store.bytes(as: .register) }
  public mutating func merge(_ other: Self) { store.merge(other.store) { _ in "a value" } }
  public var digests: [UInt64] { store.digests }
  public func parts(with digests: Set<UInt64>) -> Self { Self(store: store.parts(with: digests)) }
  public func delta(since earlier: Self) -> Self { Self(store: store.delta(since: earlier.store)) }
  public mutating func compact() { store.compact() }
}

extension LWWRegister: HasEntries {
  var unreadableCount: Int { store.unreadable.count }
}

extension LWWRegister: CustomStringConvertible {
  public var description: String { value.map { "\($0)" } ?? "nil" }
}
