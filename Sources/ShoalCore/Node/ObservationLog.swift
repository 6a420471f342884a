/// The latest observations of one member, by its monotonic clock. An idle member adds none.
///
/// Real and simulated members keep it alike: `noteStep` before each step of the engine, and both `note` after it.
package struct ObservationLog {
  /// Capacity. When the log is full, the oldest observation is dropped.
  package static let limit = 1_000
  /// Seconds for which lost pings, slow answers or late timers are counted in one observation.
  package static let countingSpan = 10.0
  /// Maximum number of lost or slow pings whose targets one observation names. Further ones are only counted.
  static let namedLosses = 32
  /// Shortest stall that is an observation of its own.
  private static let shortestStall = Nanoseconds.milliseconds(250)
  /// Maximum number of links whose trouble is followed at once. Trouble on further links is not recorded.
  private static let linkLimit = 400

  private var observations: [MemberObservation] = []
  /// The `missed` and `bypassed` that go on, by their subjects. They are added to the log when they end.
  private var (missed, bypassed) = ([NodeID: MemberObservation](), [NodeID: MemberObservation]())
  private var (withoutUDP, withoutTCP) = (MemberObservation?.none, MemberObservation?.none)
  /// The suspected or dead members that were heard in their present absence.
  private var heard: Set<NodeID> = []
  private var answerTimes = AnswerTimes()
  private var findings = FindingLog()
  private var started: Double?
  /// The time of the latest dropped observation, and the coordinator at that time.
  private var dropped: (time: Double, coordinator: String?) = (0, nil)
  private var suspects: (ids: Set<NodeID>, revision: UInt64) = ([], 0)
  private var lastStep = Instant.zero

  package init() {}

  private static func seconds(_ span: Nanoseconds) -> Double { Double(span) / 1e9 }
  private var now: Double { Self.seconds(lastStep.nanoseconds) }

  /// Notes that the member runs, and records a stall if its timer is overdue.
  package mutating func noteStep(at now: Instant, deadline: Instant?, of engine: borrowing Engine) {
    let idle = now.since(exchange(&lastStep, with: now))
    if started == nil { started = self.now }
    guard let lag = deadline.map({ min(now.since($0), idle) }), lag > StallGuard.tolerance else { return }
    guard lag >= Self.shortestStall else {
      return count(.late, of: engine) { $0.seconds = max($0.seconds ?? 0, Self.seconds(lag)) }
    }
    // The stall began at some time between the last step and the deadline.
    add(make(.stalled, of: engine) { $0.seconds = Self.seconds(lag / 2 + idle / 2) })
  }

  // MARK: Events

  /// Records the events of a step, and the suspicions that it has begun or ended.
  package mutating func note(_ events: [EngineEvent], of engine: borrowing Engine) {
    for event in events {
      noteImpairments(in: event, of: engine)
      switch event {
      case .died(let member): note(.died, about: member.id, of: engine)
      case .recovered(let member): note(.cleared, about: member.id, of: engine)
      case .left(let member): note(member.leaveReason == .superseded ? .replaced : .left, about: member.id, of: engine)
      case .joined(let member):
        let ends: [MemberObservation.Kind] = [.died, .left, .replaced]
        guard observations.contains(where: { ends.contains($0.kind) && $0.name == member.name }) else { continue }
        note(.restarted, about: member.id, of: engine)
      case .reaped(let member): endTrouble(with: member.id)
      case .coordinatorChanged(let reign): add(make(.coordinator, of: engine) { $0.name = reign?.name })
      case .isolated: add(make(.isolated, of: engine))
      case .updated, .metadataChanged, .suspected, .admitted, .joinFailed, .isolationEnded, .stopped: break
      }
    }
    guard engine.suspectsRevision != suspects.revision else { return }
    let present = Set(engine.suspects)
    for id in present.symmetricDifference(suspects.ids).sorted() {
      note(present.contains(id) ? .suspected : .cleared, about: id, of: engine)
    }
    suspects = (present, engine.suspectsRevision)
  }

  private mutating func note(_ kind: MemberObservation.Kind, about id: NodeID, of engine: borrowing Engine) {
    suspects.ids.remove(id)
    guard let known = engine.explanation(id), id != engine.myself.id else { return }
    var observation = make(kind, about: id, of: engine)
    if engine.member(id)?.quorumRole == .worker { observation.isWorker = true }
    if kind == .suspected || kind == .died {
      (observation.paths, observation.witnesses) = (known.evidence?.paths.rawValue, known.evidence?.witnesses.count)
    } else {
      endTrouble(with: id)
    }
    add(observation)
  }

  private mutating func noteImpairments(in event: EngineEvent, of engine: borrowing Engine) {
    switch event {
    case .joined(let member), .updated(let member), .recovered(let member), .died(let member), .left(let member):
      findings.note(member, isOwn: member.id == engine.context.members.me.id, at: now)
    case .admitted(let member, _): findings.note(member, isOwn: true, at: now)
    case .metadataChanged, .suspected, .reaped, .joinFailed, .isolated, .isolationEnded, .coordinatorChanged, .stopped:
      break
    }
  }

  /// Records that a peer differs in its key, cluster or version, if a dead or departed member had its address. The
  /// packet is not authenticated, so it says nothing about a living member. O(members).
  package mutating func noteRejection(
    at endpoint: Endpoint, differing: String, time: Instant, of engine: borrowing Engine
  ) {
    var onHost: [Member] = []
    engine.forEachMember { if $0.endpoint.hasHost(of: endpoint) { onHost.append($0) } }
    // A peer that dials has another port than the one it listens on.
    let atPort = onHost.filter { $0.endpoint == endpoint }
    let living = Set(onHost.filter(\.status.isLiving).map(\.name))
    let names = Set((atPort.isEmpty ? onHost : atPort).map(\.name)).subtracting(living)
    guard names.count == 1, let name = names.first else { return }
    findings.noteRejection(of: name, differing: differing, at: Self.seconds(time.nanoseconds))
  }

  // MARK: Links

  /// Records what a step has found out about links.
  package mutating func note(_ findings: [LinkFinding], of engine: borrowing Engine) {
    for finding in findings {
      let peer = finding.peer
      switch finding.kind {
      case .answered: endMiss(of: peer, isAnswered: true)
      case .answeredOverUDP(let sequence):
        noteDirectAnswer(of: peer)
        guard let since = answerTimes.takeProbe(answeredBy: peer, sequence: sequence) else { continue }
        noteRoundTrip(lastStep.since(since), to: peer, of: engine)
      case .roundTrip(let time): noteRoundTrip(time, to: peer, of: engine)
      case .probeAnswered(let way, let isPeriodic): noteAnswer(of: peer, way, isPeriodic: isPeriodic, of: engine)
      case .probeFailed(let since, let paths, let witnesses, let firstPing):
        if let firstPing { answerTimes.noteFailedProbe(of: peer, firstPing: firstPing, since: since) }
        guard missed.count < Self.linkLimit || missed[peer] != nil else { continue }
        let began = Self.seconds(since.nanoseconds)
        var miss = missed[peer] ?? make(.missed, about: peer, of: engine) { $0.time = began }
        miss.extend(to: began)
        (miss.paths, miss.witnesses) = ((miss.paths ?? 0) | paths.rawValue, max(miss.witnesses ?? 0, witnesses))
        missed[peer] = miss
      case .heardFromAbsent: if heard.insert(peer).inserted { add(make(.heard, about: peer, of: engine)) }
      case .silenceEnded(let length): add(silence(of: length, endedBy: peer, at: now, of: engine))
      }
    }
    if let since = engine.detector.streams.lostSince {
      withoutTCP = withoutTCP ?? make(.withoutTCP, of: engine) { $0.time = Self.seconds(since.nanoseconds) }
      withoutTCP = withoutTCP?.lasting(until: now)
    } else if let outage = withoutTCP.take() {
      add(outage)
    }
  }

  private mutating func noteAnswer(
    of peer: NodeID, _ way: LinkFinding.Way, isPeriodic: Bool, of engine: borrowing Engine
  ) {
    endMiss(of: peer, isAnswered: true)
    if isPeriodic, way != .firstPing, way != .tunnel { countPing(.lostPings, to: peer, of: engine) }
    guard way != .firstPing, way != .repeatedPing else { return noteDirectAnswer(of: peer) }
    // Detours to a single member show a broken link. The run loses its subject when it reaches a second one.
    var run = withoutUDP ?? make(.withoutUDP, about: peer, of: engine)
    if run.id != peer { (run.name, run.id) = (nil, nil) }
    run.extend(to: now)
    withoutUDP = run
    guard bypassed.count < Self.linkLimit || bypassed[peer] != nil else { return }
    var bypass = bypassed[peer] ?? make(.bypassed, about: peer, of: engine)
    bypass.extend(to: now)
    bypassed[peer] = bypass
  }

  private mutating func noteRoundTrip(_ time: Nanoseconds, to peer: NodeID, of engine: borrowing Engine) {
    let seconds = Self.seconds(time)
    if answerTimes.note(seconds: seconds) { countPing(.slowAnswers, to: peer, seconds: seconds, of: engine) }
  }

  private mutating func countPing(
    _ kind: MemberObservation.Kind, to peer: NodeID, seconds: Double? = nil, of engine: borrowing Engine
  ) {
    let (name, now) = (engine.member(peer)?.name ?? "", now)
    count(kind, of: engine) {
      let ping = MemberObservation.Loss(name: name, after: now - $0.time, seconds: seconds)
      $0.losses = Array((($0.losses ?? []) + [ping]).prefix(Self.namedLosses))
    }
  }

  private mutating func noteDirectAnswer(of peer: NodeID) {
    endBypass(of: peer)
    if let run = withoutUDP.take(), run.id == nil { add(run) }
  }

  private mutating func endMiss(of id: NodeID, isAnswered: Bool) {
    guard !missed.isEmpty, var miss = missed.removeValue(forKey: id) else { return }
    (miss.endedAfter, miss.isAnswered) = (now - miss.time, isAnswered)
    add(miss)
  }

  private mutating func endBypass(of id: NodeID) {
    guard !bypassed.isEmpty, var bypass = bypassed.removeValue(forKey: id), bypass.isRepeated else { return }
    bypass.endedAfter = now - bypass.time
    add(bypass)
  }

  private mutating func endTrouble(with id: NodeID) {
    endMiss(of: id, isAnswered: false)
    endBypass(of: id)
    heard.remove(id)
  }

  private func silence(of length: Nanoseconds, endedBy peer: NodeID?, at end: Double, of engine: borrowing Engine)
    -> MemberObservation
  {
    make(.silence, of: engine) {
      ($0.time, $0.seconds) = (end - Self.seconds(length), Self.seconds(length))
      $0.name = peer.map { engine.member($0)?.name ?? "" }
    }
  }

  // MARK: The log

  private func make(
    _ kind: MemberObservation.Kind, about id: NodeID? = nil, of engine: borrowing Engine,
    details: (inout MemberObservation) -> Void = { _ in }
  ) -> MemberObservation {
    var observation = MemberObservation(kind, at: now, roundTrip: Self.seconds(engine.roundTrip))
    if let id { (observation.name, observation.id) = (engine.member(id)?.name, id) }
    details(&observation)
    return observation
  }

  private mutating func add(_ observation: MemberObservation) {
    if observations.count == Self.limit {
      let oldest = observations.removeFirst()
      dropped = (max(dropped.time, oldest.time), oldest.kind == .coordinator ? oldest.name : dropped.coordinator)
    }
    observations.append(observation)
  }

  /// Adds one to the latest observation of a kind, or to a new one after `countingSpan`.
  private mutating func count(
    _ kind: MemberObservation.Kind, of engine: borrowing Engine, details: (inout MemberObservation) -> Void
  ) {
    let now = now
    var place = observations.lastIndex { $0.kind == kind && now < $0.time + Self.countingSpan }
    if place == nil {
      add(make(kind, of: engine))
      place = observations.count - 1
    }
    guard let place else { return }
    observations[place].count = (observations[place].count ?? 0) + 1
    details(&observations[place])
  }

  /// The observations of the last `span` seconds, and those that reach into that time.
  package func history(within span: Double, at now: Instant, of engine: borrowing Engine) -> ObservationHistory {
    let end = Self.seconds(now.nanoseconds)
    let start = end - span
    var ongoing = (Array(missed.values) + bypassed.values.filter(\.isRepeated)).sorted {
      ($0.id ?? .unknown) < ($1.id ?? .unknown)
    }
    ongoing += [withoutUDP?.id == nil ? withoutUDP : nil, withoutTCP?.lasting(until: end)].compactMap(\.self)
    if let length = engine.detector.unusualSilence(at: now, in: engine.context) {
      ongoing.append(silence(of: length, endedBy: nil, at: end, of: engine))
    }
    let repair = engine.condition.diskWorksSince.map { (engine.myself.id, Self.seconds($0.nanoseconds)) }
    ongoing += findings.all(at: end, repair: repair)
    let former = observations.last { $0.time < start && $0.kind == .coordinator }
    var history = ObservationHistory(name: engine.myself.name, id: engine.myself.id)
    (history.started, history.completeFrom) = (started ?? 0, dropped.time > 0 ? dropped.time : start)
    history.coordinator = former.map(\.name) ?? dropped.coordinator
    (history.roundTrip, history.hasProbes) = (Self.seconds(engine.roundTrip), true)
    history.observations = (observations + ongoing).filter { $0.lastTime >= start }.sorted { $0.time < $1.time }
    history.shift(by: -start, within: span)
    return history
  }
}

extension MemberObservation {
  /// Whether a detour was taken more than once in a row. A single one only shows lost packets.
  fileprivate var isRepeated: Bool { count ?? 0 > 1 }

  /// The time of the last thing that the observation tells of.
  package var lastTime: Double { kind == .stalled ? time : time + (seconds ?? 0) }

  func lasting(until end: Double) -> MemberObservation {
    var observation = self
    observation.seconds = end - time
    return observation
  }

  /// Counts one more probe.
  fileprivate mutating func extend(to end: Double) {
    (count, seconds) = ((count ?? 0) + 1, max(seconds ?? 0, end - time))
  }
}
