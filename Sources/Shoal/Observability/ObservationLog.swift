package import ShoalCore

/// One thing that a member has seen, for the analysis of an incident.
package struct MemberObservation: Codable, Sendable, Hashable {
  package enum Kind: String, Codable, Sendable {
    /// The subject does not answer. The observer may not have told other members yet.
    case suspected
    /// The subject answers again, after a suspicion or a death.
    case cleared
    case died
    case left
    /// A new process has taken the subject's name.
    case replaced
    /// The observer follows the subject as its coordinator, or no member.
    case coordinator
    /// The observer hears no other member.
    case isolated
    /// The observer's own process has not run for `seconds`, until now.
    case stalled
    /// `count` pings of the observer, or their acks, were lost within ten seconds from now.
    case lostPings
    /// A kind of a later release.
    case other

    package init(from decoder: any Decoder) throws { self = Self(rawValue: try String(from: decoder)) ?? .other }
  }

  /// Seconds on the time axis of the report that holds this observation.
  package var time: Double
  package var kind: Kind
  /// The name and the ID of the subject: the member that the observation is about.
  package var name: String?
  package var id: NodeID?
  /// The raw value of `Evidence.Paths`, for a suspicion or a death.
  package var paths: UInt8?
  /// How many other members have confirmed a suspicion or a death.
  package var witnesses: Int?
  package var seconds: Double?
  package var count: Int?
  /// The observer's smoothed round trip to other members at that time, in seconds.
  package var roundTrip: Double
}

/// What one member has seen within some time. Times are seconds since the beginning of that time.
package struct ObservationHistory: Codable, Sendable, Hashable {
  package var name: String
  package var id: NodeID
  /// When the process started; 0 if it is older.
  package var started: Double
  /// The time from which on the observations are complete.
  package var completeFrom: Double
  /// The coordinator that the member followed before its first observation.
  package var coordinator: String?
  /// The member's present round trip to other members, in seconds.
  package var roundTrip: Double
  /// The largest error of the times, in seconds: half the round trip of the question.
  package var uncertainty: Double
  package var observations: [MemberObservation]
}

/// The latest observations of one member, by its monotonic clock. An idle member adds none. Used on the event loop.
struct ObservationLog {
  /// Capacity. When the log is full, the oldest observation is dropped.
  static let limit = 1_000
  /// Shortest stall that is recorded.
  private static let shortestStall = Nanoseconds.milliseconds(250)
  /// Seconds for which lost pings are counted in one observation.
  private static let lossSpan = 10.0

  private var observations: [MemberObservation] = []
  private var started: Double?
  /// The time of the latest dropped observation, and the coordinator at that time.
  private var dropped: (time: Double, coordinator: String?) = (0, nil)
  private var suspects: Set<NodeID> = []
  private var lostPings: UInt64 = 0
  private var lastStep = Instant.zero

  private static func seconds(_ span: Nanoseconds) -> Double { Double(span) / 1e9 }

  /// Notes that the member runs, and records a stall if its timer is overdue.
  mutating func noteStep(at now: Instant, deadline: Instant?, of engine: borrowing Engine) {
    let idle = now.since(exchange(&lastStep, with: now))
    if started == nil { started = Self.seconds(now.nanoseconds) }
    guard let overdue = deadline.map(now.since), min(overdue, idle) >= Self.shortestStall else { return }
    // The stall began at some time between the last step and the deadline.
    add(.stalled, of: engine) { $0.seconds = Self.seconds(min(overdue, idle) / 2 + idle / 2) }
  }

  /// Records the events of a step, and the pings that it has found lost.
  mutating func note(_ events: [EngineEvent], of engine: borrowing Engine) {
    for event in events {
      switch event {
      case .died(let member): add(.died, about: member.id, of: engine)
      case .recovered(let member): add(.cleared, about: member.id, of: engine)
      case .left(let member): add(member.leaveReason == .superseded ? .replaced : .left, about: member.id, of: engine)
      case .coordinatorChanged(let reign): add(.coordinator, of: engine) { $0.name = reign?.name }
      case .isolated: add(.isolated, of: engine)
      case .joined, .updated, .metadataChanged, .suspected, .reaped, .admitted, .joinFailed, .isolationEnded, .stopped:
        break
      }
    }
    guard engine.lostPings != lostPings else { return }
    let count = Int(clamping: engine.lostPings - exchange(&lostPings, with: engine.lostPings))
    if let last = observations.lastIndex(where: { $0.kind == .lostPings }),
      Self.seconds(lastStep.nanoseconds) < observations[last].time + Self.lossSpan
    {
      observations[last].count? += count
    } else {
      add(.lostPings, of: engine) { $0.count = count }
    }
  }

  /// Records the suspicions that have begun or ended. Call it after `note(_:of:)`.
  mutating func noteSuspects(of engine: borrowing Engine) {
    let present = Set(engine.suspects)
    for id in present.symmetricDifference(suspects).sorted() {
      add(present.contains(id) ? .suspected : .cleared, about: id, of: engine)
    }
    suspects = present
  }

  private mutating func add(_ kind: MemberObservation.Kind, about id: NodeID, of engine: borrowing Engine) {
    suspects.remove(id)
    guard let known = engine.explanation(id), id != engine.myself.id else { return }
    add(kind, of: engine) { observation in
      (observation.name, observation.id) = (known.member.name, id)
      guard kind == .suspected || kind == .died else { return }
      (observation.paths, observation.witnesses) = (known.evidence?.paths.rawValue, known.evidence?.witnesses.count)
    }
  }

  private mutating func add(
    _ kind: MemberObservation.Kind, of engine: borrowing Engine, details: (inout MemberObservation) -> Void = { _ in }
  ) {
    if observations.count == Self.limit {
      let oldest = observations.removeFirst()
      dropped = (oldest.time, oldest.kind == .coordinator ? oldest.name : dropped.coordinator)
    }
    observations.append(
      MemberObservation(time: Self.seconds(lastStep.nanoseconds), kind: kind, roundTrip: Self.seconds(engine.roundTrip))
    )
    details(&observations[observations.count - 1])
  }

  /// The observations of the last `span` seconds.
  func history(within span: Double, at now: Instant, of engine: borrowing Engine) -> ObservationHistory {
    let start = Self.seconds(now.nanoseconds) - span
    let former = observations.last { $0.time < start && $0.kind == .coordinator }
    var history = ObservationHistory(
      name: engine.myself.name, id: engine.myself.id, started: started ?? 0,
      completeFrom: dropped.time > 0 ? dropped.time : start, coordinator: former.map(\.name) ?? dropped.coordinator,
      roundTrip: Self.seconds(engine.roundTrip), uncertainty: 0, observations: observations.filter { $0.time >= start })
    history.shift(by: -start, within: span)
    return history
  }
}

extension ObservationHistory {
  /// Moves all times, and keeps every figure within the `span` of a report. Figures may come from another member.
  mutating func shift(by offset: Double, within span: Double) {
    func bounded(_ time: Double) -> Double { min(max(0, time), span) }
    func moved(_ time: Double) -> Double { time == 0 ? 0 : bounded(time + offset) }
    (started, completeFrom, roundTrip) = (moved(started), moved(completeFrom), min(max(0, roundTrip), 60))
    observations = observations.prefix(ObservationLog.limit).map { observation in
      var shifted = observation
      shifted.time = bounded(observation.time + offset)
      shifted.seconds = observation.seconds.map { min(max(0, $0), 1e9) }
      shifted.count = observation.count.map { min(max(0, $0), 1_000_000) }
      shifted.roundTrip = min(max(0, observation.roundTrip), 60)
      return shifted
    }
  }
}
