import CoreMetrics
import Distributed
import Shoal
import Synchronization
import Tracing

/// Reports each call as a span and as a metric, with the actor's type and method. The actor's key is left out, since it
/// may contain a person's name.
final class ActorCallTelemetry: Sendable {
  /// Name of the metric for the duration of calls. Its labels are `type`, `method` and `outcome`.
  private static let label = "shoal_actor_call_seconds"

  private struct Kind: Hashable {
    var type: String
    var method: String
    var outcome: String
  }

  private let tracer: (any Tracer)?
  private let metrics: (any MetricsFactory)?
  private let runtime: any NodeRuntime
  private let timers = Mutex<[Kind: Timer]>([:])
  /// Names of methods by their identifiers. A cache, because deriving a name is slow.
  private let names = Mutex<[String: String]>([:])

  /// - Parameters:
  ///   - tracer: gets a span for each call; nil for the tracer of the process.
  ///   - metrics: gets the duration of each call; nil for the metrics backend of the process.
  /// - Returns: nil when there is neither a tracer nor a metrics backend, so that no call need be observed.
  init?(_ tracer: (any Tracer)?, _ metrics: (any MetricsFactory)?, runtime: any NodeRuntime) {
    self.runtime = runtime
    let isTraced = tracer != nil || !(InstrumentationSystem.instrument is NoOpInstrument)
    let factory = metrics ?? MetricsSystem.factory
    self.tracer = isTraced ? tracer ?? InstrumentationSystem.tracer : nil
    self.metrics = factory is NOOPMetricsHandler ? nil : factory
    if self.tracer == nil, self.metrics == nil { return nil }
  }

  /// Makes a call, and reports how it went.
  func observe(_ type: String, _ identifier: String, _ call: () async -> ActorCallOutcome) async -> ActorCallOutcome {
    let begin = runtime.stopwatch(isExact: true)
    let outcome: ActorCallOutcome
    if let tracer {
      let span = tracer.startAnySpan("\(type).\(name(of: identifier))", ofKind: .client)
      outcome = await ServiceContext.$current.withValue(span.context) { await call() }
      if let error = outcome.error {
        span.recordError(error)
        span.setStatus(SpanStatus(code: .error))
      }
      span.end()
    } else {
      outcome = await call()
    }
    note(outcome, of: type, identifier, since: begin)
    return outcome
  }

  /// Reports the duration of a call that has ended.
  ///
  /// - Parameter begin: when the call began, by the runtime's exact stopwatch.
  private func note(_ outcome: ActorCallOutcome, of type: String, _ identifier: String, since begin: Duration) {
    guard let metrics else { return }
    let kind = Kind(type: type, method: name(of: identifier), outcome: outcome.name)
    timer(kind, metrics).recordNanoseconds(Int64((runtime.stopwatch(isExact: true) - begin) / .nanoseconds(1)))
  }

  private func timer(_ kind: Kind, _ metrics: any MetricsFactory) -> Timer {
    timers.withLock { timers in
      if let timer = timers[kind] { return timer }
      let labels = [("type", kind.type), ("method", kind.method), ("outcome", kind.outcome)]
      let timer = Timer(label: Self.label, dimensions: labels, factory: metrics)
      timers[kind] = timer
      return timer
    }
  }

  /// The name of a method without its type and parameters.
  private func name(of identifier: String) -> String {
    names.withLock { names in
      if let name = names[identifier] { return name }
      let name = ActorTypeName.method(identifier)
      names[identifier] = name
      return name
    }
  }
}

extension ActorCallOutcome {
  /// The outcome as a label: `returned`, `threw`, or the code of the failure.
  fileprivate var name: String {
    switch self {
    case .returned, .answered: "returned"
    case .threw: "threw"
    case .failed(let error): error.code.rawValue
    }
  }
}
