import ShoalTesting
import TestSupport
import Testing

/// Deploys, clocks and faulty services in a test cluster.
@Suite struct DeployTests {
  @Test("any number of members can be replaced")
  func replacing() async throws {
    try await TestCluster.run(members: 2, configure: { $0.placement = nil }) { cluster in
      for oldest in 0..<11 {
        try await cluster.addMember()
        try await cluster.settle()
        await cluster.leave(oldest)
      }
      #expect(cluster[12].members.map(\.name) == ["node-11", "node-12"])
    }
  }

  @Test("a member keeps the settings of a deploy over a crash, until a rollback")
  func settings() async throws {
    try await TestCluster.run(members: 3, configure: { $0.tags["release"] = "1" }) { cluster in
      // docs: begin
      for member in 0..<3 {
        await cluster.leave(member)
        try await cluster.restart(member) { $0.tags["release"] = "2" }
        try await cluster.settle()
      }
      // docs: end
      try await cluster.restart(1)
      try await cluster.restart(2) { _ in }
      try await cluster.addMember { $0.tags["release"] = "3" }
      try await cluster.settle()
      #expect(cluster[0].members.map { $0.tags["release"] } == ["2", "2", "1", "3"])
    }
  }

  @Test("a wall clock jumps, keeps its offset over a restart, and does not move monotonic time")
  func clocks() async throws {
    try await TestCluster.run(members: 3) { cluster in
      func skew() -> Duration { cluster[1].clock.timeSince1970 - cluster[0].clock.timeSince1970 }
      for offset in [Duration.seconds(30 * 86_400), .seconds(-3_600)] {
        cluster.setClock(of: 1, offset: offset)
        #expect(skew() == offset && cluster[1].clock.now == cluster[0].clock.now)
        try await cluster.run(for: .seconds(3))
        try await cluster.restart(1)
        try await cluster.settle()
        #expect(skew() == offset)
      }
    }
  }

  @Test("the addresses of production work", arguments: ["0.0.0.0:7946", "[::]:8000", "orders.internal:7946"])
  func production(bind: String) async throws {
    try await TestCluster.run(members: 3) { configuration in
      (configuration.bind, configuration.advertise, configuration.seeds) = (bind, "192.0.2.1:7946", ["seed.internal"])
    } test: { cluster in
      #expect(cluster.isSettled && cluster.isRepeatable)
    }
  }

  @Test("a loop that ignores its cancellation fails the test with the reason", arguments: [false, true])
  func spinning(crashes: Bool) async {
    let failure = await #expect(throws: TestCluster.Failure.self) {
      try await TestCluster.run(members: 2) { _ in
      } service: { mesh in
        while mesh.myself.name == "node-1" { try? await mesh.clock.sleep(for: .seconds(1)) }
      } test: { cluster in
        if crashes { await cluster.crash(1) }
      }
    }
    #expect(failure?.description.hasPrefix("a task of node-1 goes on sleeping in a loop") == true)
  }

  @Test(
    "a task that never waits fails the test with the reason", .enabled(if: LongSearch.isOn, "needs SHOAL_LONG_SEARCH"),
    arguments: [false, true])
  func busy(yields: Bool) async {
    let isOver = SeenTexts()
    let failure = await #expect(throws: TestCluster.Failure.self) {
      try await TestCluster.run(members: 1, configure: { $0.placement = nil }) { cluster in
        try await cluster.task(on: 0) { _ in while isOver["end"].isEmpty { if yields { await Task.yield() } } }.value
      }
    }
    isOver.note("now", at: "end")
    #expect(failure?.description.contains(yields ? "without a pause" : "a task of node-0 has kept the thread") == true)
  }

  @Test("the example Hello runs repeatably, and follows a failover and a restart")
  func hello() async throws {
    func play() async throws -> [String] {
      let printed = SeenTexts()
      return try await TestCluster.run(members: 2) { _ in
      } service: { mesh in
        @Sendable func print(_ items: Any...) {
          printed.note(items.map { "\($0)" }.joined(separator: " "), at: mesh.myself.name)
        }
        async let job: Void = mesh.whileCoordinating(retryAfter: .seconds(1)) { token in
          print("I am the coordinator, epoch", token.epoch)
        }
        for await members in mesh.availableMembers() { print("members:", members.map(\.name)) }
        await job
      } test: { cluster in
        await cluster.crash(0)
        try await cluster.wait { printed["node-1"].contains { $0.hasPrefix("I am the coordinator") } }
        try await cluster.restart(0)
        try await cluster.settle()
        #expect(printed["node-1"].contains(#"members: ["node-1"]"#) && cluster.isRepeatable)
        #expect(printed["node-1"].last == #"members: ["node-0", "node-1"]"#)
        return printed["node-1"] + cluster.timeline
      }
    }
    #expect(try await play() == play())
  }
}
