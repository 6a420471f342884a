import ShoalCore
import Tracing

/// Creates tracing spans for messages, and carries their context over the wire to connect the spans of both sides.
///
/// ```
/// sender:    send NAME, publish TOPIC, broadcast NAME (producer)     request NAME (client)
///                 │       context in the head of the message              │
/// receiver:       └─ handle NAME, or TOPIC (consumer)                     └─ answer NAME (server)
/// ```
/// The handler's own spans, and those of the messages that it sends, are children of the receiver's span. Without a
/// tracer, tracing costs one lock for each message.
struct MessageTracing: Sendable {
  /// The tracer from this member's configuration; nil to use the one of the process.
  let tracer: (any Tracer)?

  /// The tracer from the configuration, or else the tracing instrument of the process; nil when there is neither.
  private var instrument: (any Instrument)? {
    if let tracer { return tracer }
    let instrument = InstrumentationSystem.instrument
    return type(of: instrument) == NoOpInstrument.self ? nil : instrument
  }

  var isActive: Bool { instrument != nil }

  // MARK: Spans of sent messages

  /// Begins the span of a message that is about to be accepted, and adds its context to the message. The caller must
  /// end the span. Returns nil without tracing.
  func begin(_ draft: inout MessageGate.Draft, from sender: NodeID, by gate: MessageGate) -> (
    any Span
  )? {
    guard let instrument else { return nil }
    let number = draft.number ?? gate.drawNumber()
    let correlation = draft.correlation ?? gate.drawCorrelation()
    draft.number = number
    draft.correlation = correlation
    let span = (tracer ?? InstrumentationSystem.tracer).startAnySpan(
      Self.title(of: draft), ofKind: draft.kind == .request ? .client : .producer)
    Self.describe(span, MessageID(sender: sender, number: number), correlation, bytes: draft.payload.count)
    instrument.inject(span.context, into: &draft.context, using: ContextCarrier())
    return span
  }

  /// Marks a span as failed, and records the reason in it.
  static func fail(_ span: any Span, _ error: any Error) {
    span.recordError(error)
    span.setStatus(SpanStatus(code: .error, message: "\(error)"))
  }

  // MARK: Spans of received messages

  /// Runs a handler in the span of its message.
  ///
  /// - Parameters:
  ///   - topic: the topic of a publication; nil for other messages.
  ///   - carried: the tracing context from the message.
  func handling<Result: Sendable>(
    _ message: ReceivedMessage, of topic: Topic? = nil, under carried: MessageTraceContext,
    _ body: () async throws -> Result
  ) async throws -> Result {
    // Clients ask for publications every second. These requests get no spans, because they would fill the traces.
    guard let instrument, message.name != ClientRequest.topics else { return try await body() }
    var context = ServiceContext.topLevel
    instrument.extract(carried, into: &context, using: ContextCarrier())
    let isRequest = message.timeout != nil
    let name = topic.map { $0 == .everybody ? message.name : $0.name } ?? message.name
    let span = (tracer ?? InstrumentationSystem.tracer).startAnySpan(
      Self.title(isRequest ? "answer" : "handle", name), context: context, ofKind: isRequest ? .server : .consumer)
    defer { span.end() }
    Self.describe(span, message.id, message.correlation, bytes: message.bytes.count)
    do {
      return try await ServiceContext.$current.withValue(span.context) { try await body() }
    } catch {
      Self.fail(span, error)
      throw error
    }
  }

  /// Runs `body`, which handles a request from outside the cluster, as part of the trace that the request's headers
  /// name.
  func continuing<Result: Sendable>(
    _ headers: [String: String], _ body: () async throws -> Result
  ) async rethrows -> Result {
    guard let instrument else { return try await body() }
    var context = ServiceContext.current ?? .topLevel
    instrument.extract(headers, into: &context, using: HeaderReader())
    return try await ServiceContext.$current.withValue(context) { try await body() }
  }

  // MARK: Trace IDs for the log

  /// The ID of a message's trace, if its tracer uses W3C's Trace Context.
  static func traceID(in context: MessageTraceContext) -> String? {
    context["traceparent"]?.split(separator: "-").dropFirst().first.map(String.init)
  }

  /// The ID of the trace that the calling task is part of.
  var currentTraceID: String? {
    guard let instrument, let current = ServiceContext.current else { return nil }
    var context = MessageTraceContext()
    instrument.inject(current, into: &context, using: ContextCarrier())
    return Self.traceID(in: context)
  }

  // MARK: Names and attributes of spans

  private static func title(of draft: MessageGate.Draft) -> String {
    guard let topic = draft.topic else { return title(draft.kind == .request ? "request" : "send", draft.name) }
    return topic == .everybody ? title("broadcast", draft.name) : title("publish", topic.name)
  }

  private static func title(_ operation: String, _ name: String) -> String {
    name.isEmpty ? operation : "\(operation) \(name)"
  }

  /// Describes a message in its span, with attribute keys of OpenTelemetry's conventions where they exist.
  private static func describe(
    _ span: any Span, _ id: MessageID, _ correlation: CorrelationID, bytes: Int
  ) {
    span.updateAttributes { attributes in
      attributes["messaging.system"] = "shoal"
      attributes["messaging.message.id"] = id.description
      attributes["messaging.message.conversation_id"] = correlation.description
      attributes["messaging.message.body.size"] = bytes
    }
  }
}

/// Writes a tracing context into a message, and reads it from there.
private struct ContextCarrier: Injector, Extractor {
  func inject(_ value: String, forKey key: String, into carrier: inout MessageTraceContext) {
    carrier.set(value, for: key)
  }

  func extract(key: String, from carrier: MessageTraceContext) -> String? { carrier[key] }
}

private struct HeaderReader: Extractor {
  func extract(key: String, from carrier: [String: String]) -> String? { carrier[key] }
}
