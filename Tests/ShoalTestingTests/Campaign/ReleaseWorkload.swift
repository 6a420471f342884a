import Shoal
import ShoalActors
import ShoalCRDT
import ShoalCore
import ShoalRaft
import ShoalRecipes
import Synchronization

/// An application that writes to a store, actors, a Raft group, a CRDT map and a durable topic, and its checker.
final class ReleaseWorkload: Sendable {
  enum Layer: CaseIterable { case store, actor, raft, map, topic }

  struct Write {
    let layer: Layer
    /// Whether the write has set the new field; nil unless it was acknowledged.
    var hasAnnotated: Bool?
  }

  struct Records {
    /// A write's place in this list is its number.
    var writes: [Write] = []
    var deliveries: [Int] = []
    var upgraded: Set<String> = []
    var isOver = false
  }

  let records = Mutex(Records())
  /// Whether the new release sends its new Raft command from its first start on.
  let usesNewCommand: Bool

  init(usesNewCommand: Bool) { self.usesNewCommand = usesNewCommand }

  static func map<Item: ReleaseItem>(of type: Item.Type, on mesh: Mesh) -> Replicated<ORMap<Int, Item>> {
    mesh.replicated("items", of: ORMap<Int, Item>.self, onDisk: true)
  }

  func isUpgraded(_ name: String) -> Bool { records.withLock { $0.upgraded.contains(name) } }

  // MARK: The application

  func serve<Item: ReleaseItem>(_ type: Item.Type, on mesh: Mesh, actors: MeshActorSystem) async throws {
    let map = Self.map(of: type, on: mesh)
    Item.Cart.host(in: actors)
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { try await self.consume(on: mesh) }
      for (place, layer) in Layer.allCases.enumerated() {
        group.addTask {
          var random = PRNG(seed: mesh.id.low &+ UInt64(place))
          while true {
            try await mesh.clock.sleep(for: .milliseconds(random.below(4_000)))
            let number: Int? = self.records.withLock { records in
              guard !records.isOver else { return nil }
              records.writes.append(Write(layer: layer))
              return records.writes.count - 1
            }
            guard let number else { return }
            let hasAnnotated = try? await self.write(number, to: layer, on: mesh, actors: actors, map: map)
            self.records.withLock { $0.writes[number].hasAnnotated = hasAnnotated }
          }
        }
      }
    }
  }

  /// Returns whether the write has set the new field.
  private func write<Item: ReleaseItem>(
    _ number: Int, to layer: Layer, on mesh: Mesh, actors: MeshActorSystem, map: Replicated<ORMap<Int, Item>>
  ) async throws -> Bool {
    let id = number % 4
    switch layer {
    case .store:
      _ = try await mesh.store("lists", of: ItemList<Item>.self).update("\(id % 2)") {
        var list = $0 ?? ItemList()
        list.count(id, annotates: true)
        return list
      }
    case .actor: return try await Item.Cart.count(id, in: actors)
    case .raft:
      let annotates = Item.isNew && usesNewCommand && number % 3 == 0
      try await mesh.raft(ItemMachine<Item>.self).propose(.init(id: id, annotates: annotates))
      return annotates
    case .map:
      var item = Item(id: number, isRare: number % 3 == 0)
      item.annotate()
      try map.update { map in
        if let latest = map.entries.keys.max() { map[latest]?.count += 1 }
        map[number] = item
      }.get()
      // An update is safe from the loss of this machine once it has reached another member.
      try await mesh.clock.sleep(for: .milliseconds(500))
    case .topic:
      try await DurableTopic("tasks", on: mesh, of: [Int].self).publish([number] + (0..<id * 700))
    }
    return Item.isNew
  }

  private func consume(on mesh: Mesh) async throws {
    var consumer = DurableTopic("tasks", on: mesh, of: [Int].self).consumer("workers")
    consumer.lease = .seconds(3)
    try await consumer.run { batch in
      let numbers = try batch.publications.map { try $0.value[0] }
      records.withLock { $0.deliveries += numbers }
      // Some batches take longer than their lease.
      try await mesh.clock.sleep(for: .milliseconds(numbers.contains { $0 % 7 == 0 } ? 3_500 : 100))
    }
  }

  // MARK: The checker

  /// Checks that a member of the new release has the acknowledged ones of these writes, and no more than all writes.
  func violations(of writes: [Write], at mesh: Mesh, actors: MeshActorSystem) async throws -> [String] {
    let (all, name) = (records.withLock(\.writes), mesh.myself.name)
    func acknowledged(_ layer: Layer) -> [Int] {
      writes.indices.filter { writes[$0].layer == layer && writes[$0].hasAnnotated != nil }
    }
    var violations: [String] = []
    for id in 0..<4 {
      let items: [(Layer, NewItem?)] = [
        (.store, try await mesh.store("lists", of: ItemList<NewItem>.self).get("\(id % 2)")?.value.items[id]),
        (.actor, try await actors.actor(NewCart.self, "\(id % 2)").items()[id]),
        (.raft, try await mesh.raft(ItemMachine<NewItem>.self).read { $0.list.items[id] }),
      ]
      for (layer, item) in items {
        let numbers = acknowledged(layer).filter { $0 % 4 == id }
        let counts = numbers.count...all.indices.count { all[$0].layer == layer && $0 % 4 == id }
        if !counts.contains(item?.count ?? 0) {
          violations.append("\(layer) at \(name): item \(id) has the count \(item?.count ?? 0), not \(counts)")
        }
        if item?.notes ?? 0 < numbers.count(where: { writes[$0].hasAnnotated == true }) {
          violations.append("\(layer) at \(name): item \(id) has lost its new field")
        }
      }
    }
    let map = Self.map(of: NewItem.self, on: mesh).value
    for number in acknowledged(.map) {
      let isNew = writes[number].hasAnnotated == true
      if map[number]?.kind != (isNew && number % 3 == 0 ? .rare : .usual) || isNew && map[number]?.notes == nil {
        violations.append("map at \(name): entry \(number) is \(String(describing: map[number]))")
      }
    }
    let (topic, missing) = (DurableTopic("tasks", on: mesh, of: [Int].self), acknowledged(.topic))
    var published: [Int] = []
    while case let page = try await topic.read(from: UInt64(published.count + 1), limit: 1_000), !page.isEmpty {
      guard page[0].offset == published.count + 1 else { break }
      published += try page.map { try $0.value[0] }
    }
    if !Set(missing).isSubset(of: published) || Set(published).count < published.count {
      violations.append("topic at \(name): it has \(published), and not each of \(missing) once")
    }
    return violations
  }
}
