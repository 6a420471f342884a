import ShoalCore
import Tracing

/// Creates tracing spans for changes of membership, as this member sees them. Confined to the event loop.
///
/// `join` lasts until this process is admitted, and `suspicion` until the suspect refutes it or is gone. The spans
/// `member joined`, `member died`, `member left` and `coordinator changed` mark moments.
struct MembershipSpans {
  /// Most suspicions with an open span. Further ones get none.
  private static let suspicionLimit = 1_000

  private let tracer: (any Tracer)?
  /// Limits the spans about other members, since every member sees every change. Changes beyond it get none.
  private var budget = TokenBucket(perSecond: 10, burst: 100)
  private var join: (any Span)?
  private var isAdmitted = false
  private var suspicions: [NodeID: any Span] = [:]

  /// - Parameter tracer: nil for the tracer of the process, if there is one.
  init(tracer: (any Tracer)?) {
    self.tracer = tracer
    join = start("join")
  }

  mutating func observe(_ event: EngineEvent, at now: Instant) {
    switch event {
    case .admitted(let member, let founded):
      isAdmitted = true
      guard let span = join.take() else { return }
      Self.describe(member, in: span)
      span.attributes["shoal.founded"] = founded
      span.end()
    case .joined(let member): if isAdmitted { start("member joined", about: member, at: now)?.end() }
    case .suspected(let member):
      guard suspicions[member.id] == nil, suspicions.count < Self.suspicionLimit else { return }
      suspicions[member.id] = start("suspicion", about: member, at: now)
    case .recovered(let member): _ = endSuspicion(of: member.id, as: "refuted")
    case .died(let member), .left(let member):
      let isDead = member.status == .dead
      let suspicion = endSuspicion(of: member.id, as: member.status.name)
      start(isDead ? "member died" : "member left", about: member, at: now, after: suspicion)?.end()
    case .coordinatorChanged(let reign):
      guard let span = start("coordinator changed") else { return }
      span.attributes["shoal.coordinator.name"] = reign?.name
      span.attributes["shoal.coordinator.epoch"] = reign.map { Int(clamping: $0.epoch) }
      span.attributes["shoal.coordinator.reason"] = reign?.reason.name
      span.end()
    case .updated, .metadataChanged, .reaped, .joinFailed, .isolated, .isolationEnded, .stopped: break
    }
  }

  /// Ends the open spans, because this member has stopped.
  mutating func stop() {
    join?.setStatus(SpanStatus(code: .error, message: "the process stopped before it was admitted"))
    join.take()?.end()
    for id in suspicions.keys.sorted() { _ = endSuspicion(of: id, as: "unknown") }
  }

  /// Ends the span of a suspicion, and returns its context.
  private mutating func endSuspicion(of id: NodeID, as outcome: String) -> ServiceContext? {
    guard let span = suspicions.removeValue(forKey: id) else { return nil }
    span.attributes["shoal.outcome"] = outcome
    span.end()
    return span.context
  }

  private mutating func start(
    _ name: String, about member: Member, at now: Instant, after parent: ServiceContext? = nil
  ) -> (any Span)? {
    guard budget.take(at: now), let span = start(name, after: parent) else { return nil }
    Self.describe(member, in: span)
    return span
  }

  private func start(_ name: String, after parent: ServiceContext? = nil) -> (any Span)? {
    guard tracer != nil || type(of: InstrumentationSystem.instrument) != NoOpInstrument.self else { return nil }
    return (tracer ?? InstrumentationSystem.tracer).startAnySpan(name, context: parent ?? .topLevel)
  }

  private static func describe(_ member: Member, in span: any Span) {
    span.updateAttributes { attributes in
      attributes["shoal.member.name"] = member.name
      attributes["shoal.member.id"] = member.id.description
      attributes["shoal.member.address"] = member.endpoint.description
    }
  }
}
