import ShoalCore
import ShoalStore

/// All checks that run during a simulation: O(1) per event, and O(members) per node at a checkpoint.
struct SafetyChecks {
  private var shadows: [EventSourcedView] = []
  private var compared: [Compared] = []
  private var records = RecordChecker()
  private var reigns: [EventSourcedCoordinator] = []
  private var coordinators = CoordinatorChecker()
  private(set) var violations: [Violation] = []

  /// Maximum number of violations that are kept. Later ones are dropped, since the first tell the most.
  static let limit = 64

  /// What is known of the process that an event is about.
  struct Subject {
    var name: String
    /// The highest incarnation that the process itself has reached; nil for a process that never existed.
    var ownerIncarnation: UInt64?
    var fate: FailureDetectionChecker.Fate
    var isLongGone: Bool
  }

  /// The state of a node when its view was last compared with its events.
  private struct Compared {
    var events: UInt64 = .max
    var fingerprint: UInt64 = 0
    var skipped = 0
    var sent: UInt64 = 0
    var received: UInt64 = 0
    var handled: UInt64 = 0
    var members = 0
  }

  /// How many times in a row the comparison of a node's view with its events may be skipped while neither changes.
  private static let skipLimit = 8

  /// Begins to check one more node.
  ///
  /// - Parameter hasQuorum: whether a coordinator needs a quorum.
  mutating func addNode(hasQuorum: Bool) {
    shadows.append(EventSourcedView())
    compared.append(Compared())
    reigns.append(EventSourcedCoordinator(mayFollowAgain: hasQuorum))
  }

  /// Checks one event that a node has published. `expectations` are nil while faults may make healthy nodes look dead
  /// to each other.
  mutating func observe(
    _ event: EngineEvent, at node: SimulatedNode, subject: Subject,
    expectations: FailureDetectionChecker.Expectations?, now: Instant
  ) {
    if let finding = shadows[Int(node.index)].apply(event, isGone: subject.isLongGone) {
      report(finding, at: node, about: subject.name, now: now)
    }
    if let finding = records.check(event, ownerIncarnation: subject.ownerIncarnation) {
      report(finding, at: node, about: subject.name, now: now)
    }
    if let expectations,
      let finding = FailureDetectionChecker.check(event, fate: subject.fate, expectations: expectations)
    {
      report(finding, at: node, about: subject.name, now: now)
    }
  }

  /// Records that a node follows another coordinator from now on, and checks that the change breaks no rule.
  mutating func observe(_ reign: Reign?, at node: SimulatedNode, now: Instant) {
    if let finding = reigns[Int(node.index)].apply(reign) { report(finding, at: node, about: reign?.name, now: now) }
  }

  /// Checks that a node names the same coordinator as all nodes with an equal view. O(1).
  mutating func checkNamed(_ node: SimulatedNode, now: Instant) {
    guard node.isAdmitted, node.engine.candidacy == nil else { return }
    let finding = coordinators.check(
      named: node.engine.namedCoordinator, fingerprint: node.engine.coordinationFingerprint)
    if let finding { report(finding, at: node, about: nil, now: now) }
  }

  /// Checks that a node names the coordinator that the policy picks, and that it follows the one named by its latest
  /// event about coordinators. O(members).
  mutating func checkCoordinator(of node: SimulatedNode, policy: CoordinatorPolicy, now: Instant) {
    guard node.isAdmitted else { return }
    if let sentence = node.engine.brokenElectionInvariant {
      report(InvariantViolation(invariant: .legalTransitions, sentence: sentence), at: node, about: nil, now: now)
    }
    guard node.engine.followsRulingRules else { return }
    let rules = node.engine.rulingRules
    var candidates: [CoordinatorCandidate] = []
    node.engine.forEachMember { member in
      guard member.status.isLiving, member.isEligible, member.record.rules == rules else { return }
      candidates.append(CoordinatorCandidate(member.record))
    }
    let findings = [
      node.engine.candidacy != nil
        ? nil : CoordinatorChecker.check(named: node.engine.namedCoordinator, among: candidates, policy: policy),
      reigns[Int(node.index)].compare(node.engine.coordinator),
    ]
    for finding in findings.compactMap({ $0 }) { report(finding, at: node, about: nil, now: now) }
  }

  /// Checks the invariants that the state machines of a node state at their types. Takes time in proportion to the
  /// node's members, timers, waiting messages and partitions.
  mutating func checkStatedInvariants(of node: SimulatedNode, now: Instant) {
    let findings: [(Invariant, String?)] = [
      (.completeness, node.engine.brokenDetectionInvariant),
      (.convergence, node.engine.brokenDisseminationInvariant),
      (.messagesArrive, node.core.messenger.brokenInvariant),
      (.storesAgree, node.core.component(PlacementComponent.self)?.brokenInvariant),
    ]
    for case (let invariant, let sentence?) in findings {
      report(InvariantViolation(invariant: invariant, sentence: sentence), at: node, about: nil, now: now)
    }
  }

  mutating func checkSelf(_ node: SimulatedNode, now: Instant) {
    let finding = FailureDetectionChecker.checkSelf(node.engine.member(node.id), phase: node.engine.phase)
    if let finding { report(finding, at: node, about: nil, now: now) }
  }

  /// Checks that the timers, queues and tables of a node's protocol engine stay within their bounds.
  mutating func checkFootprint(_ node: SimulatedNode, tombstoneLimit: Int, now: Instant) {
    let finding = ResourceBoundsCheck.check(node.engine.footprint, tombstoneLimit: tombstoneLimit)
    if let finding { report(finding, at: node, about: nil, now: now) }
  }

  /// Checks that a node has not sent more packets since the last check than its budget allows.
  mutating func checkTraffic(_ node: SimulatedNode, at interval: Nanoseconds, probeInterval: Duration, now: Instant) {
    let place = Int(node.index)
    // Count members that the node has declared dead since the last check, too: it has sent packets about them.
    let members = node.engine.livingCount
    // Datagrams that come through a TCP tunnel are answered too, and only the engine counts them.
    let handled = node.engine.counters.datagramsReceived
    let received = max(node.packetsReceived - compared[place].received, handled - compared[place].handled)
    compared[place].handled = handled
    let finding = ResourceBoundsCheck.check(
      sent: node.traffic.packets - compared[place].sent, received: received,
      members: max(members, compared[place].members), seconds: interval / .seconds(1), probeInterval: probeInterval)
    compared[place].sent = node.traffic.packets
    compared[place].received = node.packetsReceived
    compared[place].members = members
    if let finding { report(finding, at: node, about: nil, now: now) }
  }

  /// Checks that a node's view matches the events that it published. Mostly skipped when neither seems to have changed
  /// since the last check.
  mutating func compareView(of node: SimulatedNode, now: Instant, isFinal: Bool = false) {
    let place = Int(node.index)
    let last = compared[place]
    let isQuiet = last.events == node.eventsPublished && last.fingerprint == node.engine.fingerprint
    if isQuiet, !isFinal, last.skipped < Self.skipLimit {
      compared[place].skipped += 1
      return
    }
    compared[place].events = node.eventsPublished
    compared[place].fingerprint = node.engine.fingerprint
    compared[place].skipped = 0
    compareWhole(node, now: now)
  }

  private mutating func compareWhole(_ node: SimulatedNode, now: Instant) {
    var count = 0
    var found: [(finding: InvariantViolation, name: String)] = []
    let shadow = shadows[Int(node.index)]
    node.engine.forEachMember { member in
      count += 1
      if let finding = shadow.compare(member) { found.append((finding, member.name)) }
    }
    for (finding, name) in found { report(finding, at: node, about: name, now: now) }
    if found.isEmpty, count != shadow.count {
      let finding = InvariantViolation(
        invariant: .eventsAreDifferences, sentence: "it knows \(count) members, but its events name \(shadow.count)")
      report(finding, at: node, about: nil, now: now)
    }
  }

  mutating func report(_ finding: InvariantViolation, at node: SimulatedNode, about subject: String?, now: Instant) {
    report(
      Violation(
        invariant: finding.invariant, time: SimulationClock.elapsed(at: now), observer: node.name, subject: subject,
        finding: finding.sentence))
  }

  /// Keeps a violation, unless the same rule was already broken with the same observer and subject.
  mutating func report(_ violation: Violation) {
    let isKnown = violations.contains {
      $0.invariant == violation.invariant && $0.observer == violation.observer && $0.subject == violation.subject
    }
    guard !isKnown, violations.count < Self.limit else { return }
    violations.append(violation)
  }
}
