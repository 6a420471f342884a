import ShoalCore
import ShoalSimulator
import ShoalStore
import Synchronization
import TestSupport
import Testing

/// What members tell about partitions that move, in whole clusters and from single maps.
struct RebalancingTests {
  /// Keeps what each member has told.
  private final class Notes: PlacementObserver {
    private let notes = Mutex<[NodeID: [PlacementMap.Rebalancing]]>([:])
    let hearsRebalancings = true

    func note(_ rebalancing: PlacementMap.Rebalancing, at member: NodeID) {
      notes.withLock { $0[member, default: []].append(rebalancing) }
    }

    func take() -> [NodeID: [PlacementMap.Rebalancing]] {
      notes.withLock { notes in
        defer { notes = [:] }
        return notes
      }
    }

    func publish(_ map: PlacementMap, moves: [PartitionMoveID], at member: NodeID) -> Bool { false }
    func fail(_ failure: PlacementFailure) {}
    func finished(_ call: UInt64, _ outcome: StoreOutcome) {}
  }

  private let notes = Notes()

  private func cluster(hasStores: Bool) -> World {
    var configuration = PlacementConfiguration()
    configuration.partitions = 64
    configuration.movesPerMember = 2
    configuration.storeMemoryLimit = hasStores ? 1 << 20 : nil
    let world = World(seed: 1)
    world.components = [PlacementComponent(configuration, observer: notes)]
    world.start(4)
    world.run(for: .seconds(60))
    _ = notes.take()
    return world
  }

  private func map(_ world: World) -> PlacementMap? {
    world.withComponent(PlacementComponent.self, at: "node-0") { component, _ in component.map }
  }

  /// Expects all members that were there before to tell of one rebalancing, and how many partitions have moved.
  private func expect(
    _ cause: String, in world: World, sourceLocation: SourceLocation = #_sourceLocation, after change: () -> Void
  ) throws {
    let (before, members) = (try #require(map(world)), Set(world.members(at: "node-0").map(\.id)))
    change()
    world.run(for: .seconds(60))
    let moved = zip(before.partitions, try #require(map(world)).partitions).count { old, new in
      !Set(new.holders).isSubset(of: old.holders)
    }
    let living = Set(world.members(at: "node-0").filter { $0.status.isLiving }.map(\.id))
    let told = notes.take()
    for member in members.intersection(living) {
      let rebalancings = told[member] ?? []
      #expect(rebalancings.map(\.reason) == [cause, cause], sourceLocation: sourceLocation)
      #expect(rebalancings.map { $0.duration != nil } == [false, true], sourceLocation: sourceLocation)
      guard let begun = rebalancings.first, let ended = rebalancings.last else { continue }
      #expect(ended.partitions == moved && moved > 0, sourceLocation: sourceLocation)
      // Members take two partitions at a time, but tell at once how many will move.
      #expect(abs(begun.partitions - moved) <= 1, sourceLocation: sourceLocation)
    }
  }

  @Test(
    "all members tell when partitions move, how many and why, and when that has ended", .enabled(if: isOptimised),
    arguments: [true, false])
  func causes(hasStores: Bool) throws {
    let world = cluster(hasStores: hasStores)
    try expect("node-9 joined", in: world) { world.join("node-9", through: ["node-0"]) }
    try expect("node-3 drains", in: world) { world.drain("node-3") }
    try expect("node-3 came back", in: world) { world.undrain("node-3") }
    try expect("node-2 died", in: world) { world.crash("node-2") }
    try expect("node-1 left", in: world) { world.leave("node-1") }
    try expect("node-3 came back", in: world) { world.restart("node-3") }
  }

  @Test(
    "a member that stands still for a while gives its partitions away, and gets them back", .enabled(if: isOptimised))
  func silence() throws {
    let world = cluster(hasStores: true)
    world.pause("node-2")
    world.run(for: .seconds(6))
    world.resume("node-2")
    world.run(for: .seconds(60))
    let told = notes.take().values
    #expect(told.count == 4)
    for rebalancings in told {
      #expect(rebalancings.first?.reason == "node-2 does not answer")
      #expect(rebalancings.last?.reason == "node-2 came back" && rebalancings.last?.duration != nil)
    }
  }

  @Test("members that join one after another cause one rebalancing", .enabled(if: isOptimised))
  func together() throws {
    let world = cluster(hasStores: true)
    for number in 5...8 {
      world.join("node-\(number)", through: ["node-0"])
      world.run(for: .milliseconds(700))
    }
    world.run(for: .seconds(10))
    let told = notes.take()
    for member in world.members(at: "node-0") where ("node-0"..."node-3").contains(member.name) {
      #expect(told[member.id]?.count == 2)
      #expect(told[member.id]?.last?.reason == "node-5 joined, node-6 joined, node-7 joined, node-8 joined")
    }
  }

  @Test("a new cluster tells of no rebalancing when it places its first partitions")
  func first() {
    let world = World(seed: 1)
    var configuration = PlacementConfiguration()
    configuration.storeMemoryLimit = 1 << 20
    world.components = [PlacementComponent(configuration, observer: notes)]
    world.start(1)
    world.run(for: .seconds(60))
    #expect(map(world)?.partitions.allSatisfy { !$0.holders.isEmpty } == true)
    #expect(notes.take().isEmpty)
  }
}
