#if Tools
package import InMemoryTracing
package import Tracing

/// Keeps finished spans until they are exported, and passes traces on in the header `traceparent` of W3C's Trace
/// Context.
package struct SpanCollector: Tracer {
  private let spans = InMemoryTracer(
    idGenerator: .init(nextTraceID: { hex(.random(in: 1...(.max))) + hex(.random(in: 0...(.max))) }) {
      hex(.random(in: 1...(.max)))
    }, recordInjections: false, recordExtractions: false)

  package init() {}

  /// Returns the spans that have ended since the last call.
  package func takeFinished() -> [FinishedInMemorySpan] { spans.popFinishedSpans() }

  // MARK: Requirements of the protocol Tracer

  package func startSpan<Instant: TracerInstant>(
    _ operationName: String, context: @autoclosure () -> ServiceContext, ofKind kind: SpanKind,
    at instant: @autoclosure () -> Instant, function: String, file fileID: String, line: UInt
  ) -> InMemorySpan {
    spans.startSpan(
      operationName, context: context(), ofKind: kind, at: instant(), function: function, file: fileID, line: line)
  }

  package func forceFlush() {}

  package func inject<Carrier, Inject: Injector>(
    _ context: ServiceContext, into carrier: inout Carrier, using injector: Inject
  ) where Inject.Carrier == Carrier {
    guard let span = context.inMemorySpanContext else { return }
    injector.inject("00-\(span.traceID)-\(span.spanID)-01", forKey: Self.header, into: &carrier)
  }

  package func extract<Carrier, Extract: Extractor>(
    _ carrier: Carrier, into context: inout ServiceContext, using extractor: Extract
  ) where Extract.Carrier == Carrier {
    guard let parts = extractor.extract(key: Self.header, from: carrier)?.split(separator: "-"), parts.count >= 4,
      Self.isHex(parts[1], digits: 32), Self.isHex(parts[2], digits: 16)
    else { return }
    context.inMemorySpanContext = InMemorySpanContext(
      traceID: String(parts[1]), spanID: String(parts[2]), parentSpanID: nil)
  }

  private static let header = "traceparent"

  private static func isHex(_ text: Substring, digits: Int) -> Bool {
    text.utf8.count == digits && text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
  }
}

private func hex(_ word: UInt64) -> String {
  let digits = String(word, radix: 16)
  return String(repeating: "0", count: 16 - digits.count) + digits
}
#endif
