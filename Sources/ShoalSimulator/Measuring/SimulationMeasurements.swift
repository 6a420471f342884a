package import ShoalCore

/// Measures when members are suspected and declared dead, and how updates spread.
///
/// Times are virtual, and count from the beginning of each watch. Worlds without a measurement are not slowed down.
package struct SimulationMeasurements {
  package private(set) var members: [FailureDetectionTimings] = []
  package private(set) var updates: [GossipSpreadMeasurement] = []
  /// Members that any other member declared dead, once for each incarnation, in the order of the first verdict.
  package private(set) var deaths: [RecordedDeathVerdict] = []
  /// How often members entered or left the view of each process, by process index. A suspect is still in the view.
  package private(set) var viewChanges: [Int] = []
  /// Processes under a fault. Verdicts that they are dead are no false alarms.
  package var afflicted: Set<Int32> = []

  // Index in `members` of each watched member. Never iterated, since the order of dictionaries differs between runs.
  private var memberByID: [NodeID: Int] = [:]
  private var updateByID: [NodeID: [Int]] = [:]
  private var deathByClaim: [MembershipUpdate.Claim: Int] = [:]
  /// Members that each process saw depart and not return, by process index.
  private var absent: [Int32: Set<NodeID>] = [:]
  /// Watched members without a suspicion yet, by their places in `members`.
  private var unsuspected: [Int] = []

  package init() {}

  /// Number of members that were declared dead although they ran without a fault, once for each incarnation.
  package var falseDeaths: Int { deaths.count { $0.isFalse } }

  /// Number of healthy members that another healthy member declared dead, once for each incarnation.
  package var falseDeathsAtHealthy: Int { deaths.count { $0.isFalse && $0.isHeldByHealthy } }

  /// Watches from now on when others suspect a member or declare it dead. Returns the member's place in `members`.
  @discardableResult
  package mutating func watchMember(_ id: NodeID, at now: Duration) -> Int {
    memberByID[id] = members.count
    unsuspected.append(members.count)
    members.append(FailureDetectionTimings(id: id, since: now))
    return members.count - 1
  }

  /// Watches the spread of an update that its owner is about to publish. Returns its place in `updates`.
  @discardableResult
  package mutating func watchUpdate(about id: NodeID, incarnation: UInt64, at now: Duration) -> Int {
    updateByID[id, default: []].append(updates.count)
    updates.append(GossipSpreadMeasurement(id: id, incarnation: incarnation, since: now))
    return updates.count - 1
  }

  // MARK: Reports from the simulated world

  /// Records when a node first suspects a watched member.
  mutating func observe(_ node: SimulatedNode, at now: Duration) {
    // Ignore observers under a fault: they suspect many members, and so the right one by chance.
    guard !unsuspected.isEmpty, !afflicted.contains(node.index) else { return }
    unsuspected.removeAll { place in
      // A suspicion counts from its beginning inside the engine; the event for users comes later.
      guard members[place].id != node.id, node.engine.suspects(members[place].id) else { return false }
      members[place].firstSuspected = now - members[place].since
      return true
    }
  }

  /// Records an event that a node has published about `subject`.
  ///
  /// - Parameter step: the running step of the `CausalLog`; negative without one.
  mutating func observe(
    _ event: EngineEvent, by node: SimulatedNode, about subject: SimulatedNode?, at now: Duration, step: Int32
  ) {
    guard let member = event.member, member.id != node.id else { return }
    switch event.kind {
    case .died:
      countDeparture(of: member.id, at: node)
      died(member, by: node, subject: subject, at: now)
    case .joined, .recovered, .updated:
      if event.kind != .updated { countArrival(of: member.id, isNew: event.kind == .joined, at: node) }
      for place in updateByID[member.id] ?? [] where member.incarnation >= updates[place].incarnation {
        updates[place].learned(by: node.index, at: now, step: step)
      }
    case .left: countDeparture(of: member.id, at: node)
    case .metadataChanged, .suspected, .reaped, .admitted, .isolated, .isolationEnded, .joinFailed, .coordinatorChanged,
      .stopped:
      break
    }
  }

  /// Counts a copy of a watched update in a datagram or frame. `claim` names the update's member and incarnation.
  mutating func countCopy(of claim: MembershipUpdate.Claim) {
    for place in updateByID[claim.id] ?? [] where updates[place].incarnation == claim.incarnation {
      updates[place].copies += 1
    }
  }

  /// Whether any update is watched, so that its copies have to be counted.
  var countsCopies: Bool { !updates.isEmpty }

  private mutating func died(_ member: Member, by node: SimulatedNode, subject: SimulatedNode?, at now: Duration) {
    if let place = memberByID[member.id] {
      // A member whose port refuses connections is declared dead at once, without an earlier suspicion.
      if members[place].firstSuspected == nil, !afflicted.contains(node.index) {
        members[place].firstSuspected = now - members[place].since
        unsuspected.removeAll { $0 == place }
      }
      members[place].died(by: node.index, at: now)
    }
    guard let subject else { return }
    let isAfflicted = afflicted.contains(subject.index)
    let isHealthy = !afflicted.contains(node.index)
    let claim = MembershipUpdate.Claim(id: member.id, incarnation: member.incarnation)
    let runs = subject.state == .running || subject.state == .paused
    if let known = deathByClaim[claim] {
      // Count a later verdict only while the member runs. Once the member has gone, the verdict is right.
      if isHealthy, runs { deaths[known].isHeldByHealthy = true }
      return
    }
    deathByClaim[claim] = deaths.count
    deaths.append(
      RecordedDeathVerdict(process: subject.index, isFalse: runs && !isAfflicted, isHeldByHealthy: isHealthy))
  }

  /// Counts that a member disappeared from a node's view, once until it returns. A death that is confirmed under a
  /// newer incarnation does not change the view again.
  private mutating func countDeparture(of id: NodeID, at node: SimulatedNode) {
    if absent[node.index, default: []].insert(id).inserted { countChange(at: node) }
  }

  private mutating func countArrival(of id: NodeID, isNew: Bool, at node: SimulatedNode) {
    if absent[node.index]?.remove(id) != nil || isNew { countChange(at: node) }
  }

  private mutating func countChange(at node: SimulatedNode) {
    while viewChanges.count <= Int(node.index) { viewChanges.append(0) }
    viewChanges[Int(node.index)] += 1
  }
}
