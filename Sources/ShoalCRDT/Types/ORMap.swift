import HashTreeCollections
public import Shoal

/// An observed-remove map. A key stays, with its whole value, if one member writes it while another removes it.
///
/// Concurrent writes to one key are merged if `Value` is a `CRDT`. Otherwise the last write wins, as in `LWWRegister`.
///
/// ```swift
/// flags.update { $0["new-checkout"] = true }                           // ORMap<String, Bool>
/// scores.update { $0["red", default: PNCounter()].increment(by: 3) }   // ORMap<String, PNCounter>
/// ```
/// A write sends the key's whole value to the other members. For many counters, or many writers, use `CounterMap`.
public struct ORMap<Key: Hashable & Codable & Sendable, Value: Codable & Sendable>: Sendable {
  fileprivate var store: DotStore<Key, Value>

  /// All keys with their values. Takes time in proportion to their number.
  public var entries: [Key: Value] { store.index.keys.reduce(into: [:]) { $0[$1] = self[$1] } }
  /// The number of keys.
  public var count: Int { store.index.count }
  /// Whether the map has no keys.
  public var isEmpty: Bool { store.index.isEmpty }

  /// The value under a key. Assigning nil undoes the writes to the key that this replica has seen.
  public subscript(key: Key) -> Value? {
    get {
      let values = store.cells(at: store.index[key] ?? []).compactMap(\.cell.value)
      guard values.count > 1, let type = Value.self as? any CRDT.Type else { return values.last }
      return type.merged(values)
    }
    set {
      if let newValue { store.write(newValue, under: key) } else { store.remove(store.dots(under: key)) }
    }
    _modify {
      var value = self[key]
      defer { if isReadable(key) { self[key] = value } else { CRDTWriter.Scope.current.refuse() } }
      yield &value
    }
  }

  /// The value under a key, or a default if the map has no such key.
  public subscript(key: Key, default standard: @autoclosure () -> Value) -> Value {
    get { self[key] ?? standard() }
    set { if isReadable(key) { self[key] = .some(newValue) } else { CRDTWriter.Scope.current.refuse() } }
  }

  /// False if a key has a value that this release cannot decode. It can be replaced or removed, but not changed.
  private func isReadable(_ key: Key) -> Bool {
    store.unreadable.isEmpty || store.unreadable.isDisjoint(with: store.dots(under: key))
  }

  /// Undoes all writes that this replica has seen.
  public mutating func removeAll() { store.remove(store.cells.keys) }
}

extension ORMap: CRDT, ByteCodable {
  public init() { self.init(store: DotStore()) }
  public init(encodedBytes bytes: [UInt8]) throws { self.init(store: try DotStore(bytes, as: .map)) }
  public func encodedBytes() throws -> [UInt8] { try store.bytes(as: .map) }
  public var digests: [UInt64] { store.digests }
  public func parts(with digests: Set<UInt64>) -> Self { Self(store: store.parts(with: digests)) }
  public func delta(since earlier: Self) -> Self { Self(store: store.delta(since: earlier.store)) }

  public mutating func merge(_ other: Self) {
    store.merge(other.store) { $0.key.map { "\($0)" } ?? "an entry" }
    guard DroppedWrites.areCollected, let type = Value.self as? any CRDT.Type else { return }
    // Concurrent values merge when they are read, which is too late to report what their own compactions drop.
    for key in other.store.index.keys where store.index[key]?.count ?? 0 > 1 {
      let values = store.cells(at: store.index[key] ?? []).compactMap(\.cell.value)
      let dropped = DroppedWrites.collect { _ = (type.merged(values), type.merged(values.reversed())) }
      DroppedWrites.note { Set(dropped).sorted().map { "\(key): \($0)" } }
    }
  }

  public mutating func compact() {
    store.compact()
    // Compacting a value writes its key, which wins over a removal. So only keys that this process has just written are
    // compacted here. Other values compact themselves at their next write.
    guard let last = CRDTWriter.Scope.current.writer.lastDot else { return }
    for (_, cell) in store.cells(at: store.cells.keys.filter(last.sharesRun)) {
      guard let key = cell.key, isReadable(key), let value = (self[key] as? any CRDT)?.compacted else { continue }
      self[key] = value as? Value
    }
  }
}

extension ORMap: HasEntries {
  var unreadableCount: Int { store.unreadable.count }
}

extension ORMap: CustomStringConvertible {
  public var description: String { "\(entries)" }
}

extension CRDT {
  /// Merges values of this type, which the caller knows only as `Value`.
  fileprivate static func merged<Value>(_ values: [Value]) -> Value? {
    values.compactMap { $0 as? Self }.reduce(into: Self()) { $0.merge($1) } as? Value
  }

  /// The state after `compact()`; nil if that changes nothing.
  fileprivate var compacted: Self? {
    var next = self
    next.compact()
    return next == self ? nil : next
  }
}
