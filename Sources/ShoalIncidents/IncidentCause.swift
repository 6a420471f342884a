/// One likely cause of what members have seen.
package struct IncidentCause: Codable, Sendable, Hashable {
  /// Commands of release 0.5 refuse further kinds, so a `Detail` says more.
  package enum Kind: String, Codable, Sendable { case crash, pause, freeze, partition, loss, leave, restart, unknown }

  /// What narrows a kind down. Most are words of a scenario's `cut`.
  package enum Detail: String, Codable, Sendable {
    /// Only packets to the members, or only packets from them, were dropped.
    case inbound, outbound
    /// Connections were refused, although the process ran.
    case rejecting
    /// The members did not reach each other either.
    case separately
    /// Only the link between the two members was affected.
    case link
    case udp, tcp
    /// The process ran late all the time, as under a CPU limit.
    case slow
    /// With the kind `loss`: packets were late, and not lost.
    case delay
    /// With the kind `unknown`: the members could not write to their disks, or their health checks failed.
    case disk, check
    /// With the kind `unknown`: no member of a pool could serve.
    case pool
    /// With the kind `unknown`: the members had another key, cluster name or protocol version than the others.
    case mismatch
    /// A detail of a later release.
    case other

    package init(from decoder: any Decoder) throws { self = Self(rawValue: try String(from: decoder)) ?? .other }
  }

  package var kind: Kind
  /// The affected members. For a partition they are its smaller side, and for a fault of all links there are none.
  package var members: [String]
  package var start: Double
  /// Nil for an event of one moment, and for a fault that goes on.
  package var end: Double?
  package var evidence: String
  /// The fault of `shoal-bench run` that comes nearest; empty if there is none.
  package var fault: String
  package var details: [Detail]?
  /// The zone whose members are exactly the affected ones.
  package var zone: String?
  /// For an empty pool: the value of its members' tag `role`.
  package var pool: String?
  /// Whether the cause was in effect while users could notice an outage; nil if the outage is not known.
  package var overlapsOutage: Bool?

  init(
    _ kind: Kind, _ members: [String], _ start: Double, _ end: Double? = nil, as fault: String,
    _ details: [Detail] = [],
    evidence: String
  ) {
    (self.kind, self.members, self.fault, self.evidence) = (kind, members, fault, evidence)
    (self.start, self.end) = (max(0, start), end.flatMap { $0.isFinite ? max(0, start, $0) : nil })
    self.details = details.isEmpty ? nil : details
  }

  package func has(_ detail: Detail) -> Bool { details?.contains(detail) == true }

  /// Whether the cause is the end of a process.
  package var endsProcess: Bool { ["kill", "crash", "leave"].contains(fault) }

  /// Whether the cause is a graceful leave, or the start of a new process.
  package var isPlanned: Bool { kind == .leave || kind == .restart }

  /// Whether members have reported the cause themselves, so that it is no estimate.
  package var isFinding: Bool { [.disk, .check, .mismatch].contains(where: has) }

  /// Whether the cause happens in a moment.
  package var isMoment: Bool { endsProcess || kind == .restart }

  /// Whether the other members could not reach the affected ones meanwhile.
  package var isAbsence: Bool {
    ["pause", "freeze", "cut"].contains(fault) && ![.link, .udp, .tcp].contains(where: has)
  }

  /// This cause for JSON, from which a command of release 0.5 writes scenarios. It ignores `details`, so a fault that is
  /// harmless only because of them becomes one without an effect.
  var withPlainFault: IncidentCause {
    var cause = self
    if fault.isEmpty || [.link, .udp, .tcp, .slow, .disk].contains(where: has) {
      cause.fault = "lose 0%"
    } else if fault == "cut", members.isEmpty {
      cause.fault = "cut all"
    }
    return cause
  }

  /// Whether the cause affects a member at some time from `from` to `to`.
  func touches(_ name: String, from: Double, to: Double) -> Bool {
    start <= to && from <= end ?? (isMoment ? start : .infinity) && (members.isEmpty || members.contains(name))
  }
}
