import Shoal
import ShoalRecipes
import ShoalTesting
import Synchronization
import TestSupport
import Testing

/// Arguments, orders of calls and loads that are rare, but allowed.
@Suite(.timeLimit(.minutes(20))) struct OddCallTests {
  @Test("a job with an endless interval runs once", arguments: [Duration.seconds(Int.max), .seconds(Int.max) * 18])
  func endlessInterval(_ interval: Duration) async throws {
    let runs = Mutex(0)
    try await TestCluster.run(members: 1) { _ in
    } service: { mesh in
      await JobScheduler("reports", on: mesh, of: Int.self).run { _, _ in runs.withLock { $0 += 1 } }
    } test: { cluster in
      let jobs = JobScheduler("reports", on: cluster[0], of: Int.self)
      try await jobs.schedule("first", 1, every: interval)
      try await cluster.run(for: .seconds(30))
      try await jobs.schedule("first", 1, every: interval / 2)
      try await cluster.run(for: .seconds(30))
    }
    #expect(runs.withLock { $0 } == 1)
  }

  @Test("a plug-in can start another one while it is made")
  func nestedPlugins() async throws {
    final class Plain: MeshPlugin {
      var restartRisks: [NodeID: String] { [id: "it uploads"] }
      let id: NodeID
      init(_ id: NodeID) { self.id = id }
    }
    try await withCluster(2) { cluster in
      let mesh = cluster[0]
      try await cluster.wait { await mesh.restartRisk(of: cluster[1].myself) == nil }
      _ = mesh.pluginContext(named: "outer").plugin {
        _ = mesh.pluginContext(named: "inner").plugin { Plain(cluster[1].id) }
        return Plain(mesh.id)
      }
      for member in mesh.members { #expect(await mesh.restartRisk(of: member) == "it uploads") }
    }
  }

  @Test("a publication that cannot be decoded is a gap, also for one that waits behind it", arguments: [false, true])
  func undecodable(isOrdered: Bool) async throws {
    try await withCluster(2) { cluster in
      let (seen, topic) = (SeenTexts(), Topic("numbers", order: isOrdered ? .total : .fifo))
      cluster[1].handlers.onGap { seen.note("gap in \($0.name)", at: "") }
      cluster[1].handlers.onGap(in: topic) { seen.note("own gap", at: "") }
      cluster[1].handlers.onGap(in: Topic("other")) { seen.note("other gap", at: "") }
      cluster[1].handlers.onOrderBroken { seen.note("broken after \($0.number)", at: "") }
      cluster[1].handlers.onTopic(topic, of: Int.self) { number, message in
        seen.note("\(number) missed \(message.missed)", at: "")
        try? await cluster.clock.sleep(for: .seconds(1))
      }
      _ = try await cluster[0].publish(1, to: topic)
      _ = try await cluster[0].publish("two", to: topic)
      _ = try await cluster[0].publish(3, to: topic)
      try await cluster.run(for: .seconds(5))
      let rest = isOrdered ? ["broken after 1", "3 missed 0"] : ["gap in numbers", "own gap", "3 missed 1"]
      #expect(seen[""] == ["1 missed 0"] + rest)
    }
  }

  @Test("a subscriber can choose to skip publications that it cannot decode", arguments: [false, true])
  func skipsUndecodable(isOrdered: Bool) async throws {
    try await withCluster(2) {
      $0.messaging.reportsUndecodableAsGap = false
    } test: { cluster in
      let (seen, topic) = (SeenTexts(), Topic("numbers", order: isOrdered ? .total : .fifo))
      cluster[1].handlers.onGap { _ in seen.note("gap", at: "") }
      cluster[1].handlers.onOrderBroken { _ in seen.note("broken", at: "") }
      cluster[1].handlers.onTopic(topic, of: Int.self) { seen.note("\($0) missed \($1.missed)", at: "") }
      _ = try await cluster[0].publish(1, to: topic)
      _ = try await cluster[0].publish("two", to: topic)
      _ = try await cluster[0].publish(3, to: topic)
      try await cluster.run(for: .seconds(5))
      #expect(seen[""] == ["1 missed 0", "3 missed 0"])
    }
  }

  @Test("a producer can wait for room without a limit, until it is cancelled", arguments: [false, true])
  func backpressure(isClient: Bool) async throws {
    try await withCluster(2) { cluster in
      let (topic, opensAt) = (Topic("logs"), cluster.clock.now + .seconds(200))
      let client = try await cluster.connectClient()
      for mesh in cluster.members {
        mesh.handlers.onTopic(topic) { _ in
          try? await cluster.clock.sleep(until: opensAt, tolerance: nil)
        }
      }
      @Sendable func publish(waitsWithoutLimit: Bool) async -> MessageError.Code? {
        var options = SendOptions()
        options.waitsWithoutLimit = waitsWithoutLimit
        let (bytes, timeout) = ([UInt8](repeating: 0, count: 1 << 20), Duration.milliseconds(500))
        do throws(MessageError) {
          _ =
            try await isClient
            ? client.publish(bytes, to: topic, timeout: timeout, options: options)
            : cluster[0].publish(bytes, to: topic, timeout: timeout, options: options)
          return nil
        } catch { return error.code }
      }
      while await publish(waitsWithoutLimit: false) != .outboxFull { try #require(cluster.clock.now < opensAt) }
      let cancelled = cluster.task { await publish(waitsWithoutLimit: true) }
      try await cluster.run(for: .seconds(5))
      cancelled.cancel()
      #expect(try await cancelled.value == .cancelled)
      #expect(await publish(waitsWithoutLimit: true) == nil && cluster.clock.now >= opensAt)
    }
  }
}
