#if Tools
package import Shoal

/// `GET /v1/members/{name}`: the records of all members with one name, newest first, with what led to their status.
package struct MemberStatusExplanation: Codable, Sendable, Hashable {
  package var records: [MemberRecordReport]
  /// The agent's wall clock in milliseconds since 1970, to compare with the times in the records.
  package var now: UInt64
}

/// A member's record, and how the member came to its status. Times are milliseconds since 1970 by the reporting
/// member's clock.
package struct MemberRecordReport: Codable, Sendable, Hashable {
  /// A member's id and name. The name is nil when the reporting member has forgotten it.
  package struct Node: Codable, Sendable, Hashable {
    package var id: String
    package var name: String?

    package init(id: String, name: String?) {
      self.id = id
      self.name = name
    }
  }

  /// The member that raised a suspicion, the members that confirmed it, and the ways in which they tried to reach the
  /// suspect.
  package struct Accusation: Codable, Sendable, Hashable {
    package var accuser: Node
    package var witnesses: [Node]
    /// How the suspect failed to answer: `direct` and `indirect` (pings over UDP, the latter through other members),
    /// `stream`, `refused` and `stalled` (TCP connections), `alone` (the accuser heard no member at all), or `region`
    /// (no member of the suspect's region answered).
    package var paths: [String]
  }

  package var member: MemberReport
  package var statusSince: UInt64
  /// When the reporting member first heard of the latest suspicion, or raised it; nil without a suspicion.
  package var suspectedAt: UInt64?
  /// How long the latest suspicion has lasted, or lasted until the present status; nil without a suspicion.
  package var suspicionMilliseconds: UInt64?
  /// For dead members: true when the reporting member's own suspicion ran out, false when it took over another member's
  /// verdict.
  package var decidedHere: Bool?
  package var evidence: Accusation?
  /// Whether the reporting member suspects this member now. While the member's status is alive, other members have not
  /// been told of the suspicion.
  package var suspectedHere: Bool
  /// The way by which the member's answers arrive while its direct link to the reporting member is broken; nil while
  /// the member answers direct pings.
  package var detour: Detour?
  /// Since when the member takes no TCP connections from the reporting member, and connects to it instead. Nil while it
  /// takes them.
  package var connectsItselfSince: UInt64?
  /// The cut between regions that hides the member, or for which it was declared dead, as `OURS cannot reach THEIRS`.
  package var cut: String?
  /// The results of the member's health check; nil without one, and if the member has not answered.
  package var check: HealthCheckFacts?
  /// What the operator who drained the member has said; nil if it is not drained, or has not answered.
  package var drain: DrainNote?

  /// A way around a broken link between two living members.
  package struct Detour: Codable, Sendable, Hashable {
    /// The member that passed the answer on; nil when the answer came over TCP.
    package var helper: Node?
    package var since: UInt64
  }
}

extension MemberStatusExplanation {
  /// Reports how all members with one name came to their status.
  ///
  /// - Parameter names: the names of all known members.
  package init(_ explanations: [Explanation], names: [NodeID: String], myself: NodeID, now: UInt64) {
    records = explanations.map { MemberRecordReport($0, names: names, myself: myself, now: now) }
    self.now = now
  }
}

extension MemberRecordReport {
  package init(_ explanation: Explanation, names: [NodeID: String], myself: NodeID, now: UInt64) {
    let status = explanation.member.status
    member = MemberReport(explanation.member, myself: myself)
    statusSince = explanation.statusSince
    suspectedAt = explanation.suspectedAt
    suspicionMilliseconds = explanation.suspectedAt.map { start in
      let end = status == .suspect ? now : explanation.statusSince
      return end > start ? end - start : 0
    }
    decidedHere = explanation.decidedHere
    evidence = explanation.evidence.map { Accusation($0, names: names) }
    cut = explanation.cut?.description
    suspectedHere = explanation.isSuspectedHere
    connectsItselfSince = explanation.connectsItselfSince
    detour = explanation.detour.map { detour in
      Detour(helper: detour.helper.map { Node(id: $0.description, name: names[$0]) }, since: detour.since)
    }
  }
}

extension MemberRecordReport.Accusation {
  init(_ evidence: Evidence, names: [NodeID: String]) {
    func node(_ id: NodeID) -> MemberRecordReport.Node { MemberRecordReport.Node(id: id.description, name: names[id]) }
    accuser = node(evidence.accuser)
    witnesses = evidence.witnesses.map(node)
    paths = evidence.paths.names
  }
}
#endif
