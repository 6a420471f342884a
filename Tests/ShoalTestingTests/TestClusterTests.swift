import ShoalTesting
import Synchronization
import TestSupport
import Testing

@Suite struct TestClusterTests {
  @Test("five members go through a partition and a restart in a minute of virtual time, and keep an entry")
  func partition() async throws {
    try await TestCluster.run(members: 5, seed: 7) { cluster in
      try await cluster[0].store("orders", of: Int.self).set("7", 42)
      cluster.partition([0, 1], from: [2, 3, 4])
      try await cluster.run(for: .seconds(20))
      #expect(cluster.members.map(\.members.count) == [2, 2, 3, 3, 3])
      cluster.heal()
      try await cluster.restart(2)
      try await cluster.run(for: .seconds(40))
      #expect(cluster.isSettled && cluster.isRepeatable && cluster.elapsed > .seconds(60))
      #expect(try await cluster["node-2"].store("orders", of: Int.self).get("7")?.value == 42)
    }
  }

  @Test("a killed process is known sooner than a machine without power, and a leave is no failure")
  func ends() async throws {
    try await TestCluster.run(members: 6) { cluster in
      func time(until member: Int, is status: MemberStatus) async throws -> Duration {
        let (id, begin) = (cluster[member].id, cluster.elapsed)
        try await cluster.wait { cluster[0].member(id)?.status == status }
        return cluster.elapsed - begin
      }
      await cluster.crash(1)
      let killed = try await time(until: 1, is: .dead)
      await cluster.powerOff(2)
      let silent = try await time(until: 2, is: .dead)
      await cluster.leave(3)
      let left = try await time(until: 3, is: .left)
      #expect(killed < .milliseconds(1_500) && silent > .seconds(2) && left < .seconds(1))
      #expect(cluster.members.map(\.myself.name) == ["node-0", "node-4", "node-5"])
    }
  }

  @Test("entries survive a power loss of all members with their disks, and not without", arguments: [true, false])
  func disks(areKept: Bool) async throws {
    try await TestCluster.run(members: 3) { cluster in
      try await cluster[0].store("notes").set("a", [1])
      for member in 0..<3 { await cluster.powerOff(member) }
      for member in 0..<3 { try await cluster.restart(member, keepingDisk: areKept) }
      try await cluster.settle()
      #expect(try await cluster[1].store("notes").get("a")?.value == (areKept ? [1] : nil))
    }
  }

  @Test("the tasks of a member pause with it, and are cancelled by its crash; its service runs after each start")
  func tasks() async throws {
    let starts = Mutex<[String]>([])
    try await TestCluster.run(members: 3, service: { mesh in starts.withLock { $0.append(mesh.myself.name) } }) {
      cluster in
      let ticks = cluster.task(on: 1) { mesh in
        var count = 0
        while (try? await mesh.clock.sleep(for: .seconds(1))) != nil { count += 1 }
        return count
      }
      try await cluster.run(for: .milliseconds(2_500))
      cluster.pause(1)
      try await cluster.run(for: .seconds(6))
      cluster.resume(1)
      try await cluster.run(for: .milliseconds(500))
      #expect(cluster[1].counters.contains { $0.name == "stalls" && $0.value == 1 })
      #expect(cluster[0].members.count == 3)
      try await cluster.restart(1)
      #expect(try await ticks.value == 3)
      try await cluster.settle()
    }
    #expect(starts.withLock { $0 } == ["node-0", "node-1", "node-2", "node-1"])
  }

  @Test("delay and loss of a link apply to datagrams and streams, in one direction")
  func links() async throws {
    try await TestCluster.run(members: 2) { cluster in
      let peer = cluster[1].id
      cluster.setLink(from: 0, to: 1, delay: .milliseconds(100))
      _ = try await cluster[0].ping(peer, over: .channel)
      for path in PingPath.allCases {
        let time = try await cluster[0].ping(peer, over: path)
        #expect(time > .milliseconds(100) && time < .milliseconds(115))
      }
      cluster.setLink(from: 0, to: 1, loss: 0.3)
      var answered = 0
      for _ in 0..<200 where (try? await cluster[0].ping(peer, timeout: .milliseconds(10))) != nil { answered += 1 }
      #expect((115...165).contains(answered))
      for _ in 0..<20 { _ = try await cluster[0].ping(peer, over: .channel, timeout: .seconds(5)) }
    }
  }

  @Test("a one-way cut lets messages pass the other way, and holds them back until it is healed")
  func oneWay() async throws {
    let got = Mutex<[String]>([])
    try await TestCluster.run(members: 2) { configuration in
      configuration.handlers.onMessage(String.self) { text, _ in got.withLock { $0.append(text) } }
    } test: { cluster in
      cluster.cut(from: 0, to: 1)
      try await cluster[0].send("there", to: cluster[1].id)
      try await cluster[1].send("back", to: cluster[0].id)
      try await cluster.run(for: .seconds(1))
      #expect(got.withLock { $0 } == ["back"])
      cluster.heal()
      try await cluster.wait { got.withLock { $0 } == ["back", "there"] }
    }
  }

  @Test("a client can be cut off by its name")
  func client() async throws {
    try await TestCluster.run(members: 3) { cluster in
      let client = try await cluster.connectClient("shop", through: [2])
      #expect(client.home?.name == "node-2")
      let notes = client.store("notes")
      try await notes.set("a", [1])
      cluster.partition(["shop"], from: 0..<3)
      await #expect(throws: StoreError.self) { try await notes.get("a") }
      cluster.heal()
      try await cluster.task { try await cluster.wait { (try? await notes.get("a"))?.value == [1] } }.value
      #expect(cluster.isRepeatable)
    }
  }

  @Test("members on TCP alone detect a crash and a power loss, and survive random faults", .enabled(if: isOptimised))
  func tcp() async throws {
    try await TestCluster.run(members: 5, configure: { $0.transport = .tcp }) { cluster in
      try await cluster.run(for: .seconds(40))
      #expect(!cluster.timeline.contains { $0.contains("suspected") || $0.contains("warning") })
      await cluster.crash(1)
      try await cluster.wait(within: .seconds(2)) { cluster[0].members.count == 4 }
      await cluster.powerOff(2)
      try await cluster.wait(within: .seconds(4)) { cluster[0].members.count == 3 }
      for member in [1, 2] { try await cluster.restart(member) }
      try await cluster.injectFaults(for: .seconds(100))
      try await cluster.settle()
      #expect(cluster.isRepeatable)
    }
  }

  @Test("members change to TCP alone one by one, and none is declared dead", .enabled(if: isOptimised))
  func changeToTCP() async throws {
    let isChanged = Mutex(false)
    try await TestCluster.run(members: 5) { configuration in
      if isChanged.withLock({ $0 }) { configuration.transport = TCPTransport(over: configuration.transport) }
    } test: { cluster in
      isChanged.withLock { $0 = true }
      for member in 0..<5 {
        await cluster.leave(member)
        try await cluster.restart(member)
        try await cluster.run(for: .seconds(20))
        try await cluster.settle()
      }
      #expect(cluster.timeline.filter { $0.contains("member died") } == [])
    }
  }

  @Test("a member that is crashed while it starts never joins, and of two restarts at once one succeeds")
  func crashWhileStarting() async throws {
    try await TestCluster.run(members: 3) { cluster in
      await cluster.crash(2)
      try await cluster.settle()
      let start = cluster.task { try await cluster.restart(2) }
      try await cluster.run(for: .microseconds(100))
      await cluster.crash(2)
      await #expect(throws: TestCluster.Failure.self) { try await start.value }
      try await cluster.run(for: .seconds(5))
      #expect(cluster[0].members.count == 2 && cluster[0].departed.count == 1)
      async let first = try? cluster.restart(2)
      async let second = try? cluster.restart(2)
      #expect(await [first, second].count { $0 != nil } == 1)
      try await cluster.settle()
      #expect(cluster[0].members.count == 3)
    }
  }

  @Test("a transport of one's own that opens sockets is refused with a reason")
  func sockets() async {
    struct Wrapper: Transport {
      func open(_ context: TransportContext) async throws -> any TransportPort {
        try await SocketTransport().open(context)
      }
    }
    let error = await #expect(throws: MeshError.self) {
      try await TestCluster.run(members: 1, configure: { $0.transport = Wrapper() }) { _ in }
    }
    #expect(error?.message.contains("TestCluster") == true)
  }

  /// Asks to be woken at once, again and again, until a time has passed.
  private struct Waker: Component {
    static let name = "waker"
    var end = Duration.zero
    var wakes = 0

    func follow(_ event: MeshEvent, in context: inout ComponentContext) {}
    func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {}

    mutating func wake(in context: inout ComponentContext) {
      wakes += 1
      if context.now < end { context.wake(after: .zero) }
    }
  }

  @Test("a component that asks to be woken at once, again and again, does not stop virtual time")
  func busyComponent() async throws {
    try await TestCluster.run(members: 1, configure: { $0.components = [Waker()] }) { cluster in
      _ = await cluster[0].withComponent(Waker.self) { waker, context in
        waker.end = context.now + .milliseconds(2)
        context.wake(after: .zero)
      }
      try await cluster.run(for: .seconds(1))
      #expect(await cluster[0].withComponent(Waker.self) { waker, _ in waker.wakes } ?? 0 > 1)
    }
  }

  // MARK: Failures

  private func failure(
    timeLimit: Duration = .seconds(600), _ body: @escaping @Sendable (TestCluster) async throws -> Void
  ) async -> String {
    await #expect(throws: TestCluster.Failure.self) {
      try await TestCluster.run(members: 2, timeLimit: timeLimit, test: body)
    }?.description ?? ""
  }

  @Test("a misspelt member fails the test, wherever it is named")
  func misspelt() async {
    let message = #"the cluster has no "node3"; it has node-0, node-1"#
    #expect(await failure { await $0.crash("node3") } == message)
    #expect(await failure { $0.partition([0], from: ["node3"]) } == message)
    #expect(await failure { _ = $0["node3"].members } == message)
    #expect(await failure { try await $0.restart("node3") } == message)
    #expect(await failure { $0.task(on: "node3") { _ in } } == message)
    #expect(await failure { $0.pause(2) }.contains("node-2"))
    #expect(await failure { $0.partition([0], from: [0, 1]) }.contains("both sides"))
    #expect(await failure { $0.setLink(from: 0, to: 1, loss: 30) }.contains("a loss of 0 to 1"))
  }

  @Test("a test that waits forever fails at its time limit, but time that it lets pass does not count")
  func timeLimit() async throws {
    let text = await failure(timeLimit: .seconds(10)) { cluster in
      cluster.pause(0)
      _ = try await cluster[0].store("notes").get("a")
    }
    #expect(text.contains("timeLimit; node-0 is paused"))
    try await TestCluster.run(members: 1, timeLimit: .seconds(10)) { try await $0.run(for: .seconds(60)) }
    #expect(await failure { try await $0.wait(within: .seconds(1)) { false } }.contains("TestClusterTests.swift"))
  }

  @Test("an error of a service fails the test")
  func serviceError() async {
    await #expect(throws: StoreError.self) {
      try await TestCluster.run(members: 1, service: { try await $0.store("no/name").set("a", []) }) { _ in }
    }
  }

  @Test("a task outside of the cluster's thread is noticed")
  func stray() async throws {
    try await TestCluster.run(members: 1, timeLimit: .seconds(Int.max)) { cluster in
      await Task { try? await cluster.clock.sleep(for: .zero) }.value
      #expect(!cluster.isRepeatable)
    }
  }

  @Test("nothing of a member is left after the test")
  func released() async throws {
    final class Watch: @unchecked Sendable { weak var mesh: Mesh? }
    let watch = Watch()
    try await TestCluster.run(members: 3) { cluster in
      watch.mesh = cluster[1]
      try await cluster[1].store("notes").set("a", [1])
    }
    // The cluster's thread may still be finishing its last job.
    let end = ContinuousClock.now + .seconds(30)
    while watch.mesh != nil, .now < end { await Task.yield() }
    #expect(watch.mesh == nil)
  }
}
