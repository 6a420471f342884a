import InMemoryTracing
import Shoal
import ShoalTesting
import Synchronization
import TestSupport
import Testing
import Tracing

/// What a member shows of its work: log topics, spans of membership, and changes of health. In virtual time.
@Suite(.timeLimit(.minutes(20))) struct InspectionTests {
  @Test(
    "a log topic writes lines only while it is on, and only its own", .enabled(if: isOptimised),
    arguments: [
      (LogTopic.probes, "sent ping"), (.gossip, "node-1:alive"), (.repair, "sent"), (.messages, "sent message"),
      (.stores, "store call ended"),
    ])
  func topics(topic: LogTopic, words: String) async throws {
    try await withStores(3) { cluster in
      func work(_ round: Int) async throws {
        cluster[1].handlers.onMessage { _ in }
        try await cluster[0].send([1], to: cluster[1].id, options: .acknowledged)
        try await cluster[0].store("s").set("k", Array("secret".utf8))
        try await cluster[1].setTags(["round": "\(round)"])
        // A member that has missed updates needs a repair.
        cluster.partition([0], from: [1, 2])
        try await cluster.run(for: .seconds(40))
        cluster.heal()
        try await cluster.wait(within: .seconds(120)) { cluster.isSettled }
      }
      try await work(1)
      #expect(cluster.logCount(with: "topic=") == 0)
      cluster[0].logTopics = [topic]
      try await work(2)
      cluster[0].logTopics = []
      let count = cluster.logCount(with: "topic=")
      #expect(cluster.logCount(with: "topic=\(topic)", words) > 0 && cluster.logCount(with: "topic=\(topic)") == count)
      try await work(3)
      #expect(cluster.logCount(with: "topic=") == count && cluster.logCount(with: "secret") == 0)
    }
  }

  @Test("sender and receiver log a message under one message ID and one trace ID")
  func identifiers() async throws {
    let tracer = InMemoryTracer()
    try await withCluster(2, configure: { $0.tracer = W3CTracer(base: tracer) }) { cluster in
      let received = Mutex<MessageID?>(nil)
      cluster[1].handlers.onMessage { message in received.withLock { $0 = message.id } }
      for member in cluster.members { member.logTopics = [.messages] }
      try await cluster[0].send([1], to: cluster[1].id, options: .acknowledged)
      try await cluster.wait { received.withLock { $0 != nil } }
      let id = try #require(received.withLock { $0 })
      let span = try #require(tracer.finishedSpans.first { $0.kind == .producer })
      #expect(cluster.logCount(with: "id=\(id)", "trace=\(W3CTracer.traceID(of: span.context))") == 2)
    }
  }

  @Test("joins, suspicions, deaths and changes of coordinator have spans, and a death belongs to its suspicion")
  func spans() async throws {
    let tracer = InMemoryTracer()
    try await withCluster(3, configure: { if $0.name == "node-1" { $0.tracer = tracer } }) { cluster in
      await cluster.powerOff(0)
      try await cluster.wait { cluster[1].isCoordinator }
      await cluster.leave(2)
      try await cluster.wait { cluster[1].members.count == 1 }
      func span(_ name: String, _ attribute: String, _ value: String) throws -> FinishedInMemorySpan {
        try #require(
          tracer.finishedSpans.first { $0.operationName == name && $0.attributes.get(attribute) == .string(value) })
      }
      _ = try span("join", "shoal.member.name", "node-1")
      _ = try span("member joined", "shoal.member.name", "node-2")
      _ = try span("member left", "shoal.member.name", "node-2")
      _ = try span("coordinator changed", "shoal.coordinator.name", "node-1")
      let suspicion = try span("suspicion", "shoal.outcome", "dead")
      #expect(try span("member died", "shoal.member.name", "node-0").parentSpanID == suspicion.spanID)
    }
  }

  @Test("each change of the health level is reported once, and the stream ends with the member")
  func healthChanges() async throws {
    try await withCluster(3, configure: { $0.coordination.quorum = .expectedSize(3) }) { cluster in
      let mesh = cluster[0]
      let levels = Mutex<[ClusterHealth.Level]>([])
      let reading = cluster.task {
        for await health in mesh.healthChanges { levels.withLock { $0.append(health.level) } }
      }
      for number in [2, 1] {
        try await cluster.run(for: .seconds(10))
        await cluster.crash(number)
      }
      try await cluster.run(for: .seconds(10))
      await cluster.crash(0)
      try await reading.value
      #expect(levels.withLock { $0 } == [.well, .degraded, .failing])
    }
  }

  @Test("a graceful leave is no change of health, and a departing member does not ask for a seed node")
  func healthWhileLeaving() async throws {
    try await withCluster(3) { cluster in
      let mesh = cluster[2]
      let leaving = cluster.task { await cluster.leave(2) }
      while mesh.phase == .admitted { try await cluster.run(for: .milliseconds(1)) }
      try #require(mesh.phase == .leaving)
      #expect(mesh.health.summary.hasPrefix("node-2 is leaving its cluster"))
      for await health in mesh.healthChanges { Issue.record("reported: \(health.summary)") }
      try await leaving.value
      #expect(mesh.health.findings.map(\.remedy) == ["Ask another member."])
    }
  }

  @Test("a member returns after the set number of good health checks in a row", arguments: [2, 30])
  func successesToReturn(count: Int) async throws {
    struct Unwell: Error {}
    let successes = Mutex<Int?>(nil)
    try await withCluster(2) { configuration in
      guard configuration.name == "node-0" else { return }
      configuration.healthCheck = HealthCheck(interval: .seconds(1)) {
        try successes.withLock { count in
          guard let before = count else { throw Unwell() }
          count = before + 1
        }
      }
      configuration.healthCheck?.successesToReturn = count
    } test: { cluster in
      try await cluster.wait { !cluster[0].myself.isAvailable }
      successes.withLock { $0 = 0 }
      try await cluster.wait { cluster[0].myself.isAvailable }
      #expect((count...count + 1).contains(successes.withLock { $0 } ?? 0))
    }
  }
}

/// Adds the header of W3C's Trace Context, as the tracers of OpenTelemetry do.
private struct W3CTracer: Tracer {
  let base: InMemoryTracer

  static func traceID(of context: ServiceContext) -> String {
    context.inMemorySpanContext?.traceID.filter { $0 != "-" } ?? ""
  }

  func startSpan<Instant: TracerInstant>(
    _ name: String, context: @autoclosure () -> ServiceContext, ofKind kind: SpanKind,
    at instant: @autoclosure () -> Instant, function: String, file: String, line: UInt
  ) -> InMemorySpan {
    base.startSpan(name, context: context(), ofKind: kind, at: instant(), function: function, file: file, line: line)
  }

  func forceFlush() {}

  func inject<Writer: Injector>(_ context: ServiceContext, into carrier: inout Writer.Carrier, using writer: Writer) {
    writer.inject("00-\(Self.traceID(of: context))-1-01", forKey: "traceparent", into: &carrier)
  }

  func extract<Reader: Extractor>(_ carrier: Reader.Carrier, into context: inout ServiceContext, using reader: Reader) {
  }
}
