#if Tools
package import Shoal

/// `GET /v1/coordinator`: the coordinator that the reporting member follows, and the member's own part in coordination.
package struct CoordinatorReport: Codable, Sendable, Hashable {
  /// Nil while the reporting member knows of no coordinator; JSON has null then.
  package var coordinator: TermReport?
  /// Whether the reporting member coordinates. `self` in JSON.
  package var isSelf: Bool
  /// The member's part in coordination: inactive, isolated, noneEligible, noQuorum, following, settling, confirming or
  /// coordinating.
  package var state: String
  /// The policy that chooses the coordinator, with its key or version.
  package var policy: String
  /// The voters of which a coordinator needs a majority; nil without a quorum. JSON has null then.
  package var quorum: QuorumReport?
  /// The name of the reporting member.
  package var node: String

  package enum CodingKeys: String, CodingKey {
    case coordinator, state, policy, quorum, node
    case isSelf = "self"
  }

  package init(_ mesh: Mesh) {
    coordinator = mesh.coordinator.map { TermReport($0) }
    isSelf = mesh.isCoordinator
    state = mesh.coordinationState.rawValue
    policy = mesh.coordinatorPolicy.name
    quorum = QuorumReport(mesh)
    node = mesh.myself.name
  }

  package func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: CodingKeys.self)
    try container.encode(coordinator, forKey: .coordinator)
    try container.encode(isSelf, forKey: .isSelf)
    try container.encode(state, forKey: .state)
    try container.encode(policy, forKey: .policy)
    try container.encode(quorum, forKey: .quorum)
    try container.encode(node, forKey: .node)
  }
}

/// The voters of the quorum, and how many support the reporting member.
package struct QuorumReport: Codable, Sendable, Hashable {
  /// Number of voters.
  package var seats: Int
  /// Number of votes that a coordinator needs.
  package var majority: Int
  /// Number of votes that the reporting member has as coordinator; nil while it neither coordinates nor tries to.
  package var granted: Int?
  /// How long the reporting member may still act as coordinator without new votes, in seconds; nil when `granted` is
  /// nil.
  package var leaseSeconds: Double?
  /// Names of the voters that are present.
  package var present: [String]?
  /// Voters that are missing, described for operators.
  package var missing: [String]?

  init?(_ mesh: Mesh) {
    let quorum = mesh.quorum
    guard quorum != .none else { return nil }
    let lease = mesh.lease
    // While the list of voters changes, the list under which the coordinator was elected gives the majority.
    seats = lease?.seats ?? quorum.seatCount
    majority = seats / 2 + 1
    granted = lease?.granted
    leaseSeconds = lease.map { $0.remainingTime / .seconds(1) }
    present = mesh.seats.filter(\.isPresent).compactMap(\.name)
    missing = mesh.seats.filter { !$0.isPresent }.map(\.description)
  }

  var sentences: [String] {
    let promises = granted.map { "; \($0) granted this agent the lease" } ?? ""
    let needs = "Quorum: needs \(majority) of \(seats) voters\(promises)."
    guard let missing, !missing.isEmpty else { return [needs] }
    return [needs, "Missing voters: \(missing.joined(separator: ", "))."]
  }
}

/// One coordinator term (reign), as the HTTP API shows it.
package struct TermReport: Codable, Sendable, Hashable {
  package var epoch: UInt64
  /// The coordinator's NodeID: 32 hexadecimal digits.
  package var id: String
  package var name: String
  /// Why the coordinator was elected: first, left, died, superseded, isolated, merged, leaseLost, drained, abdicated,
  /// forced or other.
  package var reason: String

  package init(_ reign: Reign) {
    epoch = reign.epoch
    id = reign.coordinator.description
    name = reign.name
    reason = reign.reason.name
  }
}

/// `GET /v1/coordinator/history`: the latest coordinators that the reporting member has followed, oldest first.
package struct CoordinatorHistoryReport: Codable, Sendable, Hashable {
  /// A coordinator's term as the reporting member has seen it. Times are milliseconds since 1970 by that member's
  /// clock.
  package struct Entry: Codable, Sendable, Hashable {
    package var reign: TermReport
    package var from: UInt64
    /// When the coordinator's term ended; nil while it lasts.
    package var until: UInt64?
    /// Why the coordinator's term ended; nil while it lasts.
    package var end: String?
  }

  package var reigns: [Entry]

  package init(_ mesh: Mesh) {
    reigns = mesh.reignHistory.map { past in
      Entry(reign: TermReport(past.reign), from: past.from, until: past.until, end: past.end?.name)
    }
  }
}

extension CoordinatorReport {
  /// The report in plain sentences, for operators.
  package var sentences: [String] {
    var sentences: [String] = []
    if let coordinator {
      sentences.append(
        "\(coordinator.name) (\(coordinator.id.prefix(8))) is the coordinator (leader), epoch \(coordinator.epoch): "
          + "\(Self.beginning(coordinator.reason)).")
    } else {
      sentences.append("\(node) sees no coordinator (leader).")
    }
    sentences.append("This agent, \(node), \(standing). Election policy: \(policy).")
    if let quorum { sentences += quorum.sentences }
    return sentences
  }

  private static func beginning(_ reason: String) -> String {
    switch reason {
    case "first": "first election"
    case "left": "the previous coordinator left"
    case "died": "the previous coordinator died"
    case "superseded": "the election policy prefers it to the previous coordinator"
    case "isolated": "the previous coordinator was isolated"
    case "leaseLost": "the previous coordinator lost its quorum"
    case "merged": "a network partition healed"
    case "drained": "the previous coordinator was drained or impaired"
    case "abdicated": "the previous coordinator stepped down"
    case "forced": "an operator forced an election, or restored a backup"
    default: "this agent did not see the previous term end"
    }
  }

  private var standing: String {
    switch state {
    case "coordinating": "is the leader"
    case "following": "is a follower"
    case "settling": "is a candidate, and waits for a stable member list"
    case "confirming": "is a candidate, and checks that its peers have the same member list"
    case "isolated": "is isolated, and cannot lead"
    case "noQuorum": "is a candidate, but has no quorum"
    case "noneEligible": "sees no eligible member"
    default: "takes no part in elections"
    }
  }
}
#endif
