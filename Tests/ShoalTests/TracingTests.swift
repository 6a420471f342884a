import InMemoryTracing
import Shoal
import ShoalTesting
import Synchronization
import Testing
import Tracing

@Suite("Tracing", .timeLimit(.minutes(20)))
struct TracingTests {
  private struct Sorry: Error {}

  /// Runs a test with two members, each with its own tracer or none.
  private func run(
    _ first: (any Tracer)?, _ second: (any Tracer)?, test: @escaping @Sendable (TestCluster) async throws -> Void
  ) async throws {
    try await withCluster(2, configure: { $0.tracer = $0.name == "node-0" ? first : second }, test: test)
  }

  private func spans(_ tracer: InMemoryTracer, _ count: Int, in cluster: TestCluster) async throws
    -> [FinishedInMemorySpan]
  {
    try await cluster.wait { tracer.messageSpans.count >= count }
    return tracer.messageSpans
  }

  private func attribute(_ name: String, of span: FinishedInMemorySpan) -> String? {
    if case .string(let value) = span.attributes.get(name) { value } else { nil }
  }

  @Test("what a handler does belongs to the span of the message, and that to the sender's, on another node")
  func oneWay() async throws {
    let (here, there) = (InMemoryTracer(), InMemoryTracer())
    try await run(here, there) { cluster in
      let (sender, receiver) = (cluster[0], cluster[1])
      let seen = Mutex<ReceivedMessage?>(nil)
      receiver.handlers.onMessage { message in
        there.withSpan("work") { _ in seen.withLock { $0 = message } }
      }
      try await sender.send([1, 2, 3], to: receiver.myself.id, options: .acknowledged)
      let sent = try #require(try await spans(here, 1, in: cluster).first)
      let handled = try await spans(there, 2, in: cluster)
      let work = try #require(handled.first { $0.operationName == "work" })
      let handle = try #require(handled.first { $0.operationName == "handle" })
      #expect(sent.operationName == "send")
      #expect(sent.kind == .producer)
      #expect(handle.kind == .consumer)
      #expect(handle.traceID == sent.traceID)
      #expect(work.parentSpanID == handle.spanID)
      let message = try #require(seen.withLock { $0 })
      for span in [sent, handle] {
        #expect(attribute("messaging.message.id", of: span) == message.id.description)
        #expect(attribute("messaging.message.conversation_id", of: span) == message.correlation.description)
      }
      #expect(here.performedContextInjections.count == 1)
      #expect(there.performedContextExtractions.count == 1)
    }
  }

  @Test("a request's span lasts until its reply, and both sides note a failure")
  func requests() async throws {
    let tracer = InMemoryTracer()
    try await run(tracer, tracer) { cluster in
      let (asker, answerer) = (cluster[0], cluster[1])
      answerer.handlers.onRequest { message in
        guard message.bytes != [0] else { throw Sorry() }
        return message.bytes
      }
      #expect(try await asker.request([7], to: answerer.myself.id, timeout: .seconds(60)) == [7])
      let good = try await spans(tracer, 2, in: cluster)
      let request = try #require(good.first { $0.operationName == "request" })
      let answer = try #require(good.first { $0.operationName == "answer" })
      #expect(request.kind == .client)
      #expect(answer.kind == .server)
      #expect(answer.spanContext.traceID == request.traceID)
      #expect(good.allSatisfy { $0.errors.isEmpty })
      tracer.clearFinishedSpans()
      await #expect(throws: MessageError.self) {
        _ = try await asker.request([0], to: answerer.myself.id, timeout: .seconds(60))
      }
      let bad = try await spans(tracer, 2, in: cluster)
      #expect(bad.count == 2)
      #expect(bad.allSatisfy { $0.errors.count == 1 && $0.status?.code == .error })
    }
  }

  @Test("a node that traces takes what one sends that does not, as the beginning of a trace")
  func oneSided() async throws {
    let there = InMemoryTracer()
    try await run(nil, there) { cluster in
      let (sender, receiver) = (cluster[0], cluster[1])
      receiver.handlers.onMessage { _ in }
      try sender.sendOneWay([1], to: receiver.myself.id)
      let handle = try #require(try await spans(there, 1, in: cluster).first)
      #expect(handle.parentSpanID == nil)
    }
  }

  @Test("a message that is refused leaves a span that says so")
  func refused() async throws {
    let here = InMemoryTracer()
    try await run(here, nil) { cluster in
      let (sender, receiver) = (cluster[0], cluster[1])
      var options = SendOptions()
      options.name = String(repeating: "n", count: 256)
      #expect(throws: MessageError.self) { try sender.sendOneWay([1], to: receiver.myself.id, options: options) }
      await #expect(throws: MessageError.self) {
        try await sender.send([1], to: receiver.myself.id, options: options)
      }
      #expect(here.messageSpans.count == 2)
      #expect(here.messageSpans.allSatisfy { $0.errors.count == 1 })
    }
  }
}

extension InMemoryTracer {
  /// The finished spans, without those about membership.
  fileprivate var messageSpans: [FinishedInMemorySpan] {
    finishedSpans.filter { !["join", "member joined", "coordinator changed"].contains($0.operationName) }
  }
}
