import Shoal
import ShoalCore
import ShoalTesting
import Testing

@Suite("The coordinator", .timeLimit(.minutes(20)))
struct CoordinatorTests {
  @Test("all nodes follow one coordinator; when it goes, the next one under a higher epoch")
  func succession() async throws {
    try await withCluster(3) { cluster in
      let ids = cluster.members.map(\.myself.id)
      for node in cluster.members { try await cluster.wait { node.coordinator?.coordinator == ids[0] } }
      #expect(cluster.members.map(\.isCoordinator) == [true, false, false])
      #expect(cluster.members.map(\.coordinationState) == [.coordinating, .following, .following])
      let first = try #require(cluster[1].coordinator)
      #expect(first.name == "node-0")

      let gone = cluster[0]
      await cluster.crash(gone)
      #expect(!gone.isCoordinator && gone.coordinator == nil)
      for node in cluster.members { try await cluster.wait { node.coordinator?.coordinator == ids[1] } }
      let second = try #require(cluster[2].coordinator)
      #expect(second.epoch > first.epoch)
      #expect(second.reason == .died)
      #expect(cluster[1].isCoordinator)

      await cluster.leave(1)
      try await cluster.wait { cluster[2].coordinator?.coordinator == ids[2] }
      let history = cluster[2].reignHistory
      #expect(history.map(\.reign.name) == ["node-0", "node-1", "node-2"])
      #expect(history.map(\.end) == [.died, .left, nil])
    }
  }

  @Test("seats tell who votes, who is missing, and which name was most likely meant")
  func seats() async throws {
    try await withCluster(2) { configuration in
      configuration.coordination.quorum = .voters(["Node-0 ", "node-1", "node-9"])
    } test: { cluster in
      try await cluster.wait { cluster[0].members.count == 2 }
      let seats = cluster[0].seats
      #expect(seats.map(\.name) == ["Node-0 ", "node-1", "node-9"])
      #expect(seats.map(\.isPresent) == [false, true, false])
      #expect(seats.map(\.similarName) == ["node-0", nil, nil])
      // Two of three are missing, and the log says which.
      try await cluster.wait {
        cluster.logCount(with: "no coordinator for several seconds", "did you mean node-0?", "node-9") > 0
      }
    }
  }

  @Test("a change of coordinator is an event")
  func events() async throws {
    try await withCluster(2) { cluster in
      var events = cluster[1].events.makeAsyncIterator()
      try await cluster.wait { cluster[1].coordinator != nil }
      let first = cluster[1].coordinator
      await cluster.crash(0)
      try await cluster.wait { cluster[1].isCoordinator }
      #expect(cluster[1].coordinator != first)
      var latest: Reign?
      while latest != cluster[1].coordinator, let event = await events.next() {
        if case .coordinatorChanged(let reign) = event { latest = reign }
      }
      #expect(latest == cluster[1].coordinator)
    }
  }
}
