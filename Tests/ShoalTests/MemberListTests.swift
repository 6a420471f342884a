import Shoal
import ShoalTesting
import Testing

/// The lists that a member keeps between changes of its view.
@Suite(.timeLimit(.minutes(5))) struct MemberListTests {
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

  @Test("a member that loses most of its packets is not picked, and the health of the others names it")
  func lossyMember() async throws {
    try await withCluster(6) {
      $0.settings = .lan
    } test: { cluster in
      try await cluster.settle()
      try await cluster.run(for: .seconds(10))
      let (observer, lossy) = (cluster[0], cluster[3])
      for other in cluster.members(except: lossy.id) { cluster.setLink(from: lossy, to: other, loss: 0.8) }
      try await cluster.wait {
        observer.health.findings.contains { $0.cause == "Most packets of \(lossy.myself.name) get lost." }
      }
      #expect((0..<20).allSatisfy { _ in observer.pick().map { $0.id != lossy.id } == true })
      #expect(cluster.logCount(with: "loses most of its packets") == 1)
      for other in cluster.members(except: lossy.id) { cluster.setLink(from: lossy, to: other) }
      try await cluster.wait { observer.member(lossy.id)?.isAvailable == true && observer.health.level == .well }
    }
  }
}
