import Shoal
import ShoalTesting
import Testing

/// The lists that a member keeps between changes of its view.
@Suite(.timeLimit(.minutes(20))) struct MemberListTests {
  @Test("the lists follow a change of tags, a silence, a death and a join")
  func changes() async throws {
    try await withCluster(4) { cluster in
      try await cluster.settle()
      let (observer, other) = (cluster[0], cluster[2])
      let names = observer.members.map(\.name)
      #expect(names.count == 4 && names == names.sorted() && observer.departed.isEmpty)
      try await other.setTags(["role": "db"])
      try await cluster.wait { observer.members.contains { $0.tags["role"] == "db" } }
      await cluster.powerOff(other)
      try await cluster.wait { observer.members.contains { $0.id == other.id && !$0.isResponsive } }
      try await cluster.wait { observer.departed.map(\.id) == [other.id] }
      #expect(observer.members.count == 3 && observer.member(named: other.myself.name) == nil)
      let next = try await cluster.restart(other)
      try await cluster.wait { observer.members.contains { $0.id == next.id && $0.isAvailable } }
      #expect(observer.member(named: other.myself.name)?.id == next.id)
    }
  }

  @Test("the coordinator sends no partition map to members without placement, and does not wait for them")
  func withoutPlacement() async throws {
    try await withCluster(6) { configuration in
      if configuration.name < "node-3" { configuration.placement = PlacementConfiguration() }
    } test: { cluster in
      func owners(at member: Mesh) -> Set<NodeID?> { Set(member.placement.map.partitions.map(\.owner)) }
      try await cluster.wait { cluster.isSettled && owners(at: cluster[1]).count == 3 }
      let (first, second, third, others) = (cluster[0], cluster[1], cluster[2], cluster.members[3...])
      await cluster.crash(first)
      try await cluster.wait { second.isCoordinator }
      let start = cluster.elapsed
      try await cluster.wait { owners(at: third) == [second.id, third.id] }
      #expect(cluster.elapsed - start < .milliseconds(500))
      for other in others { #expect(other.counters.first { $0.name == "messages_received" }?.value == 0) }
    }
  }

  @Test("a founder with stores waits for members of an earlier cluster, also when a member without placement joins")
  func founderWaits() async throws {
    try await withCluster(2) { configuration in
      guard configuration.name == "node-0" else { return }
      configuration.placement = PlacementConfiguration()
      configuration.placement?.storeMemoryLimit = 1 << 20
    } test: { cluster in
      try await cluster[0].store("numbers", of: Int.self).set("key", 1)
      #expect(cluster.elapsed >= .seconds(2))
    }
  }
}
