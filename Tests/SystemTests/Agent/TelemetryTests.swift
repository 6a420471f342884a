import Foundation
import InMemoryTracing
import NIOCore
import NIOHTTP1
import NIOPosix
import Shoal
import ShoalAdmin
import Synchronization
import Testing
import Tracing

struct TelemetryTests {
  private struct Question: Codable, Sendable { var text: String }

  @Test("a collector of OpenTelemetry gets a node's metrics, and the spans of both sides of a request as one trace")
  func export() async throws {
    let collector = try await Collector.start()
    let exporter = try #require(
      try OTLPExporter(
        endpoint: nil, environment: ["OTEL_EXPORTER_OTLP_ENDPOINT": "http://127.0.0.1:\(collector.port)/"],
        logger: AgentHarness.silent))
    func start(_ name: String, seeds: [String] = []) async throws -> Mesh {
      var configuration = MeshConfiguration(name: name, key: nil, bind: "127.0.0.1:0", seeds: seeds)
      configuration.insecure = true
      configuration.logger = AgentHarness.silent
      configuration.tracer = exporter.tracer
      configuration.handlers.onRequest(Question.self) { question, _ in question }
      return try await Mesh.start(configuration)
    }
    let answering = try await start("a")
    let asking = try await start("b", seeds: [answering.endpoint.description])
    let exporting = Task { await exporter.run(for: asking) }
    _ = try await asking.request(
      Question(text: "who?"), to: answering.myself.id, expecting: Question.self, timeout: .seconds(60))
    exporting.cancel()
    await exporting.value

    let resource = try #require(collector.entries("/v1/metrics", "resourceMetrics").last)
    let metrics = try Self.list(resource, "scopeMetrics", "metrics")
    #expect(metrics.contains { $0["name"] as? String == "shoal_members" && $0["gauge"] != nil })
    #expect(metrics.contains { $0["name"] as? String == "shoal_timers_total" && $0["sum"] != nil })
    #expect(metrics.contains { $0["name"] as? String == "shoal_request_seconds" && $0["histogram"] != nil })
    let spans = try collector.entries("/v1/traces", "resourceSpans").flatMap {
      try Self.list($0, "scopeSpans", "spans")
    }
    let request = try #require(spans.first { ($0["name"] as? String)?.hasPrefix("request") == true })
    let answer = try #require(spans.first { ($0["name"] as? String)?.hasPrefix("answer") == true })
    #expect(answer["traceId"] as? String == request["traceId"] as? String)
    #expect((request["traceId"] as? String)?.utf8.count == 32)
    #expect(answer["kind"] as? Int == 2 && request["kind"] as? Int == 3)
    await collector.close()
    await asking.shutdown()
    await answering.shutdown()
  }

  @Test("OTEL_METRIC_EXPORT_INTERVAL sets how often metrics are sent, and spans keep their own interval")
  func interval() async throws {
    let collector = try await Collector.start()
    let exporter = try #require(
      try OTLPExporter(
        endpoint: "http://127.0.0.1:\(collector.port)", environment: ["OTEL_METRIC_EXPORT_INTERVAL": "100"],
        logger: AgentHarness.silent))
    let mesh = try await AgentHarness.mesh(tracer: exporter.tracer)
    let exporting = Task { await exporter.run(for: mesh) }
    for await path in collector.arrivals where path == "/v1/traces" { break }
    // With the default interval, there would be one report.
    #expect(collector.count("/v1/metrics") > 2)
    exporting.cancel()
    await exporting.value
    await mesh.shutdown()
    await collector.close()
  }

  @Test("spans arrive where metrics are refused; what is too long is dropped, and what comes too early is sent again")
  func refusals() async throws {
    let collector = try await Collector.start { path, number in
      path == "/v1/metrics" ? .notFound : number == 0 ? .payloadTooLarge : number == 1 ? .serviceUnavailable : .ok
    }
    let exporter = try #require(
      try OTLPExporter(
        endpoint: "http://127.0.0.1:\(collector.port)/v1/metrics", headers: [("Api-Key", "k")],
        logger: AgentHarness.silent))
    var configuration = MeshConfiguration(name: "a", key: nil, bind: "127.0.0.1:0")
    configuration.insecure = true
    configuration.logger = AgentHarness.silent
    configuration.tracer = exporter.tracer
    configuration.handlers.onRequest(Question.self) { question, _ in question }
    let node = try await Mesh.start(configuration)
    let exporting = Task { await exporter.run(for: node) }
    func ask() async throws {
      _ = try await node.request(
        Question(text: "who?"), to: node.myself.id, expecting: Question.self, timeout: .seconds(60))
    }
    try await ask()
    for await path in collector.arrivals where path == "/v1/traces" {
      if collector.count(path) == 3 { break }
      try await ask()
    }
    let sent = try collector.entries("/v1/traces", "resourceSpans").map {
      Set(try Self.list($0, "scopeSpans", "spans").compactMap { $0["spanId"] as? String })
    }
    #expect(sent.count >= 3 && sent[0].isDisjoint(with: sent[1]) && !sent[1].isDisjoint(with: sent[2]))
    #expect(collector.count("/v1/metrics") > 0 && collector.keys == ["k"])
    exporting.cancel()
    await exporting.value
    await node.shutdown()
    await collector.close()
  }

  @Test("the trace of a request to the control API leads to the member that handles its text")
  func traceOfRequest() async throws {
    let (traceID, spans) = ("4bf92f3577b34da6a3ce929d0e0e4736", SpanCollector())
    var parts: [FinishedInMemorySpan] = []
    func collect() { parts += spans.takeFinished().filter { $0.spanContext.traceID == traceID } }
    try await AgentHarness.run(tracer: spans) { agent in
      let other = try await AgentHarness.mesh(named: "b", seeds: [agent.mesh.endpoint], tracer: spans)
      let seen = Mutex(0)
      other.handlers.onMessage { _ in seen.withLock { $0 += 1 } }
      let answer = try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60)).perform(
        "POST", "/v1/members/b/messages?acknowledged=true",
        headers: [
          ("Authorization", agent.token.bearer), ("Traceparent", "00-\(traceID)-00f067aa0ba902b7-01"),
        ], body: Data("hello".utf8))
      #expect(answer.status == 200)
      #expect(try await agent.waits { seen.withLock { $0 } == 1 })
      // The span ends after its handler has returned, and a shutdown does not wait for that.
      let hasEnded = try await agent.waits {
        collect()
        return parts.contains { $0.kind == .consumer }
      }
      #expect(hasEnded)
      await other.shutdown()
    }
    collect()
    #expect(Set(parts.map(\.kind)).isSuperset(of: [.producer, .consumer]), "\(parts.map(\.operationName))")
  }

  private static func list(_ resource: [String: Any], _ scope: String, _ key: String) throws -> [[String: Any]] {
    let scopes = try #require(resource[scope] as? [[String: Any]])
    return try scopes.flatMap { try #require($0[key] as? [[String: Any]]) }
  }
}

/// An HTTP server that keeps all bodies that it receives.
private final class Collector: Sendable {
  private let channel: any Channel
  private let bodies: Bodies

  typealias Answers = @Sendable (_ path: String, _ number: Int) -> HTTPResponseStatus

  final class Bodies: Sendable {
    private let content = Mutex<[(path: String, body: Data)]>([])
    /// The values of the header that the exporter was told to send.
    let keys = Mutex<Set<String>>([])
    private let answers: Answers
    /// The path of each request, as it arrives.
    let (arrivals, arrival) = AsyncStream.makeStream(of: String.self)

    init(_ answers: @escaping Answers) { self.answers = answers }

    /// Keeps a body, and returns the status of the answer.
    func append(_ path: String, _ body: Data) -> HTTPResponseStatus {
      defer { arrival.yield(path) }
      return content.withLock { content in
        content.append((path, body))
        return answers(path, content.count { $0.path == path } - 1)
      }
    }
    func all(_ path: String) -> [Data] { content.withLock { $0.filter { $0.path == path }.map(\.body) } }
  }

  static func start(_ answers: @escaping Answers = { _, _ in .ok }) async throws -> Collector {
    let bodies = Bodies(answers)
    let channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.configureHTTPServerPipeline()
          try channel.pipeline.syncOperations.addHandler(Handler(bodies))
        }
      }.bind(host: "127.0.0.1", port: 0).get()
    return Collector(channel: channel, bodies: bodies)
  }

  private init(channel: any Channel, bodies: Bodies) {
    self.channel = channel
    self.bodies = bodies
  }

  var port: Int { channel.localAddress?.port ?? 0 }

  var arrivals: AsyncStream<String> { bodies.arrivals }
  func count(_ path: String) -> Int { bodies.all(path).count }
  var keys: Set<String> { bodies.keys.withLock { $0 } }

  func entries(_ path: String, _ key: String) throws -> [[String: Any]] {
    try bodies.all(path).flatMap { body in
      let content = try #require(try JSONSerialization.jsonObject(with: body) as? [String: Any])
      return try #require(content[key] as? [[String: Any]])
    }
  }

  func close() async { try? await channel.close() }

  private final class Handler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let bodies: Bodies
    private var path = ""
    private var body = Data()

    init(_ bodies: Bodies) { self.bodies = bodies }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      switch unwrapInboundIn(data) {
      case .head(let head):
        path = head.uri
        if let key = head.headers.first(name: "api-key") { bodies.keys.withLock { _ = $0.insert(key) } }
      case .body(let part): body.append(contentsOf: part.readableBytesView)
      case .end:
        let head = HTTPResponseHead(
          version: .http1_1, status: bodies.append(path, body), headers: ["Content-Length": "0"])
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
      }
    }
  }
}
