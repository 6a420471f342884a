import HashTreeCollections
import Shoal

/// The presence entries of all living members, by topic. The writer and the run of an entry's dot are the two halves of
/// its member's NodeID, and only that member changes the entry.
struct PresenceTable<Value: Codable & Sendable>: Sendable {
  struct Item: Codable, Sendable {
    let key: String
    let value: Value
  }

  private struct Place: Hashable {
    let topic: String
    let key: String
    let member: NodeID
  }

  private var store = DotStore<String, Item>()
  /// The dot of each entry.
  private var places = TreeDictionary<Place, Dot>()

  var topics: [String] { store.index.keys.sorted() }

  static func writer(for member: NodeID) -> CRDTWriter { CRDTWriter(id: member.high, seed: 0, run: member.low) }

  /// The entries of a topic, sorted by key and member.
  func entries(in topic: String) -> [PresenceEntry<Value>] { entries(at: store.dots(under: topic)) }

  /// The events that lead from an earlier table to this one.
  func events(in topic: String, since earlier: Self) -> [PresenceEvent<Value>] {
    let (before, now) = (earlier.store.dots(under: topic), store.dots(under: topic))
    let (removed, added) = (earlier.entries(at: before.subtracting(now)), entries(at: now.subtracting(before)))
    let replaced = Set(removed.map(\.id)).intersection(added.map(\.id))
    return removed.filter { !replaced.contains($0.id) }.map { .left($0) }
      + added.map { replaced.contains($0.id) ? .updated($0) : .joined($0) }
  }

  /// Sets an entry of the current writer, which is `member`. Nil removes the entry.
  mutating func set(_ value: Value?, for key: String, in topic: String, of member: NodeID) {
    let former = places[Place(topic: topic, key: key, member: member)].map { [$0] } ?? []
    change { store in
      guard let value else { return store.remove(former) }
      let dot = store.takeDot { _ in }
      store.write(Item(key: key, value: value), under: topic, at: dot, replacing: former)
    }
  }

  mutating func forgetMembers(where isGone: (NodeID) -> Bool) { change { $0.forgetRuns { isGone($0.member) } } }

  /// Changes the store, and keeps `places` up to date. Of two versions of an entry, the older one is removed: its member
  /// has removed it too, in a delta that has not arrived.
  private mutating func change(_ body: (inout DotStore<String, Item>) -> Void) {
    let earlier = store
    body(&store)
    for (dot, cell) in earlier.cells(at: earlier.cells.keys.subtracting(store.cells.keys)) {
      guard let topic = cell.key, let key = cell.value?.key else { continue }
      places[Place(topic: topic, key: key, member: dot.member)] = nil
    }
    for (dot, cell) in store.cells(at: store.cells.keys.subtracting(earlier.cells.keys)) {
      guard let topic = cell.key, let key = cell.value?.key else { continue }
      let place = Place(topic: topic, key: key, member: dot.member)
      let other = places[place]
      places[place] = max(dot, other ?? dot)
      if let other { store.remove([min(dot, other)]) }
    }
  }

  private func entries(at dots: TreeSet<Dot>) -> [PresenceEntry<Value>] {
    store.cells(at: dots).compactMap { dot, cell in
      cell.value.map { PresenceEntry(key: $0.key, member: dot.member, value: $0.value) }
    }
    .sorted { ($0.key, $0.member) < ($1.key, $1.member) }
  }
}

extension PresenceTable: CRDT, ByteCodable {
  private init(_ store: DotStore<String, Item>) { change { $0 = store } }
  init(encodedBytes bytes: [UInt8]) throws { self.init(try DotStore(bytes, as: .presence)) }
  func encodedBytes() throws -> [UInt8] { try store.bytes(as: .presence) }
  mutating func merge(_ other: Self) { change { $0.merge(other.store) } }
  func delta(since earlier: Self) -> Self { Self(store.delta(since: earlier.store)) }
  var digests: [UInt64] { store.digests }
  func parts(with digests: Set<UInt64>) -> Self { Self(store.parts(with: digests)) }
}

extension PresenceTable: HasEntries {
  var unreadableCount: Int { store.unreadable.count }
}

extension Dot {
  fileprivate var member: NodeID { NodeID(high: writer, low: run) }
}
