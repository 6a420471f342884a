import ShoalCore
import ShoalStore
import TestSupport
import Testing

/// The distribution of partitions over members, in drawn clusters.
struct PlacementPlannerTests {
  typealias Node = PlacementPlanner.Node

  /// Carries out plans until nothing is left to do. Returns the number of copies that were made from living holders.
  private func settle(_ map: inout PlacementMap, _ nodes: [Node], copies: Int, home: StoreHome? = nil) -> Int {
    var moves = 0
    for _ in 0..<10_000 {
      let planner = PlacementPlanner(nodes: nodes, copies: copies, movesPerTarget: 8)
      let next = planner.plan(map, home: home)
      guard next != map.partitions else { return moves }
      for (number, partition) in next.enumerated() {
        // A member becomes the owner only of a partition that it holds already.
        if let owner = partition.owner { #expect(map.partitions[number].holders.contains(owner)) }
      }
      map.partitions = next
      for (number, partition) in next.enumerated() {
        for move in partition.moves {
          if move.source != nil { moves += 1 }
          map.complete(number, target: move.target)
        }
      }
    }
    Issue.record("the map never settles")
    return moves
  }

  private func loads(_ map: PlacementMap, _ nodes: [Node]) -> (holders: [Int], owners: [Int]) {
    (
      nodes.map { node in map.partitions.count { $0.holders.contains(node.id) } },
      nodes.map { node in map.partitions.count { $0.owner == node.id } }
    )
  }

  private func expectEven(_ map: PlacementMap, _ nodes: [Node], copies: Int, seed: UInt64) {
    let (holders, owners) = loads(map, nodes)
    let wanted = min(copies, nodes.count)
    #expect(map.partitions.allSatisfy { $0.holders.count == wanted && Set($0.holders).count == wanted }, "seed \(seed)")
    #expect(holders.max()! - holders.min()! <= 1, "seed \(seed): \(holders)")
    #expect(owners.max()! - owners.min()! <= 1, "seed \(seed): \(owners)")
  }

  @Test(
    "members that come and go leave partitions and owners even to one, and a join moves just the newcomer's share",
    .enabled(if: isOptimised))
  func even() {
    for seed in 1...300 as ClosedRange<UInt64> {
      var random = PRNG(seed: seed)
      let copies = Int(random.next() % 3) + 1
      var nodes = (0...Int(random.next() % 12)).map { _ in Node(id: NodeID(drawnFrom: &random)) }
      var map = PlacementMap(count: Int(random.next() % 120) + 8)
      _ = settle(&map, nodes, copies: copies)
      expectEven(map, nodes, copies: copies, seed: seed)
      for _ in 0..<4 {
        if random.next() % 2 == 0 || nodes.count < 2 {
          nodes.append(Node(id: NodeID(drawnFrom: &random)))
          let moves = settle(&map, nodes, copies: copies)
          let share = map.partitions.count * min(copies, nodes.count) / nodes.count
          #expect(moves <= share + 1, "seed \(seed)")
        } else {
          let gone = nodes.remove(at: Int(random.next() % UInt64(nodes.count)))
          let lost = map.partitions.count { $0.holders.contains(gone.id) }
          let moves = settle(&map, nodes, copies: copies)
          // Sometimes the emptiest members already hold the lost partitions. Then a few more copies even things out.
          #expect(4 * moves <= 5 * lost + 4, "seed \(seed)")
        }
        expectEven(map, nodes, copies: copies, seed: seed)
      }
    }
  }

  @Test("a member that falls again before its copies are complete keeps its places")
  func flapping() {
    var random = PRNG(seed: 1)
    let nodes = (0..<5).map { _ in Node(id: NodeID(drawnFrom: &random)) }
    var map = PlacementMap(count: 64)
    _ = settle(&map, nodes, copies: 3)
    let places = map.partitions.map { Set($0.holders) }
    func plan(_ nodes: some Sequence<Node>) {
      var planner = PlacementPlanner(nodes: Array(nodes), copies: 3, movesPerTarget: 8, isAwaited: { _, _ in true })
      map.partitions = planner.plan(map.partitions)
    }
    for _ in 0..<3 {
      plan(nodes.dropLast())
      plan(nodes)
    }
    for (number, partition) in map.partitions.enumerated() {
      for move in partition.moves { map.complete(number, target: move.target) }
    }
    plan(nodes)
    #expect(map.partitions.map { Set($0.holders) } == places)
  }

  @Test("members get partitions by their weight, and one of weight 0 gives all of them away")
  func weights() {
    var random = PRNG(seed: 1)
    let ids = (0..<4).map { _ in NodeID(drawnFrom: &random) }
    var map = PlacementMap(count: 240)
    _ = settle(&map, zip(ids, [1, 1, 2, 4]).map { Node(id: $0, weight: $1) }, copies: 1)
    #expect(ids.map { id in map.partitions.count { $0.owner == id } } == [30, 30, 60, 120])
    _ = settle(&map, zip(ids, [1, 1, 2, 0]).map { Node(id: $0, weight: $1) }, copies: 1)
    #expect(ids.map { id in map.partitions.count { $0.owner == id } } == [60, 60, 120, 0])
  }

  @Test("with stores, a copy begins anew when its source is not the owner any more", arguments: [0, 1])
  func newOwner(weight: Int) throws {
    var random = PRNG(seed: 1)
    let ids = (0..<3).map { _ in NodeID(drawnFrom: &random) }
    // The first holder is drained, or is dead.
    let nodes = [Node(id: ids[0], weight: 0), Node(id: ids[1]), Node(id: ids[2])].dropFirst(weight)
    var map = PlacementMap(count: 1)
    map.partitions[0] = .init(
      holders: [ids[0], ids[1]], moves: [.init(target: ids[2], source: ids[0], replaced: ids[0], id: 7)])
    var planner = PlacementPlanner(nodes: Array(nodes), copies: 2, movesPerTarget: 8, leastHolders: 2)
    let next = planner.plan(map.partitions)[0]
    #expect(next.owner == ids[1])
    #expect(next.moves.map(\.source) == [ids[1]])
    #expect(next.moves.map(\.id) == [0])
  }

  @Test("a drained member keeps a partition that nobody else has, until the copy is made")
  func onlyHolder() throws {
    var random = PRNG(seed: 1)
    let ids = (0..<3).map { _ in NodeID(drawnFrom: &random) }
    let nodes = [Node(id: ids[0], weight: 0), Node(id: ids[1]), Node(id: ids[2], weight: 0)]
    var map = PlacementMap(count: 1)
    map.partitions[0] = .init(holders: [ids[0]], moves: [.init(target: ids[1], source: ids[0], id: 7)])
    var planner = PlacementPlanner(nodes: nodes, copies: 2, movesPerTarget: 8, leastHolders: 2)
    #expect(planner.plan(map.partitions) == map.partitions)
    map.complete(0, target: ids[1])
    #expect(planner.plan(map.partitions)[0].holders == [ids[1]])
  }

  @Test("the copies of a partition lie in different zones")
  func zones() {
    var random = PRNG(seed: 2)
    var nodes = (0..<9).map { Node(id: NodeID(drawnFrom: &random), zone: "zone-\($0 % 3)") }
    var map = PlacementMap(count: 256)
    func areApart() -> Bool {
      map.partitions.allSatisfy { partition in
        Set(partition.holders.compactMap { holder in nodes.first { $0.id == holder }?.zone }).count == 3
      }
    }
    _ = settle(&map, nodes, copies: 3)
    #expect(areApart())
    nodes.append(Node(id: NodeID(drawnFrom: &random), zone: "zone-1"))
    _ = settle(&map, nodes, copies: 3)
    #expect(areApart())
    nodes.remove(at: 0)
    _ = settle(&map, nodes, copies: 3)
    #expect(areApart())
  }

  @Test(
    "copies spread over regions as these join, owners keep to a preferred one, and the map settles", arguments: 1...40)
  func regions(seed: UInt64) {
    var random = PRNG(seed: seed)
    let (copies, count) = (1 + random.below(4), 2 + random.below(3))
    let home = [nil, StoreHome.preferred("r1"), .bound(to: "r1")][random.below(3)]
    var map = PlacementMap(count: 32)
    var nodes: [Node] = []
    for region in 0..<count {
      nodes += (0...random.below(6)).map { _ in
        Node(id: NodeID(drawnFrom: &random), region: "r\(region)", zone: "z\(random.below(2))")
      }
      _ = settle(&map, nodes, copies: copies, home: home)
    }
    for partition in map.partitions {
      let regions = partition.holders.map { id in nodes.first { $0.id == id }?.region }
      #expect(home == nil || regions.first == "r1", "seed \(seed)")
      #expect(Set(regions).count == (home == .bound(to: "r1") ? 1 : min(copies, count)), "seed \(seed)")
    }
  }

  @Test("while members get their region tags one after the other, nothing moves before the last one has its tag")
  func taggedInTurn() {
    var random = PRNG(seed: 1)
    var nodes = (0..<12).map { _ in Node(id: NodeID(drawnFrom: &random)) }
    var map = PlacementMap(count: 48)
    _ = settle(&map, nodes, copies: 2)
    for number in nodes.indices {
      nodes[number] = Node(id: nodes[number].id, region: "r\(number / 6)")
      #expect((settle(&map, nodes, copies: 2) > 0) == (number == 11), "\(number)")
    }
    #expect(loads(map, nodes).holders.allSatisfy { $0 == 8 })
  }
}
