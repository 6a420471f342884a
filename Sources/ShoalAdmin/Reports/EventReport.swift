#if Tools
import Foundation
package import Shoal
import ShoalCore

/// One event of `GET /v1/events`.
package struct EventReport: Codable, Sendable, Hashable {
  /// Milliseconds since 1970, by the reporting member's clock.
  package var time: UInt64
  /// The kind of the event: `members` comes first and `status` every second; all others tell what has happened.
  package var kind: String
  package var member: MemberReport?
  /// The member's address in its previous event, if the address has changed since then.
  package var formerAddress: String?
  /// The evidence for a suspicion or a death, why an attempt to join has failed, how many partitions move and why, or
  /// the new level of health with its summary.
  package var why: String?
  /// The raw value of `Evidence.Paths`, for a suspicion or a death.
  package var paths: UInt8?
  package var coordinator: TermReport?
  package var rebalancing: RebalancingReport?

  /// All known members. Comes with the event `members`, together with the latest events in `history`.
  package var members: [MemberReport]?
  package var history: [EventReport]?
  /// True when another event `members` follows with further members, and with the history.
  package var more: Bool?

  /// A hash of the living members. Comes with the event `status`, like all fields below.
  package var fingerprint: String?
  package var converged: Bool?
  package var isolated: Bool?
  /// In a status: true while the member list is doubtful. Otherwise absent.
  package var doubtful: Bool?
  package var health: HealthReport?
  package var packetsPerSecond: UInt64?
  package var bytesPerSecond: UInt64?
  /// The names of the reporting member and of its cluster.
  package var node: String?
  package var cluster: String?
  package var seats: [VoterReport]?
  package var partitions: PartitionsReport?
  package var stores: StoresReport?
  package var risks: RestartRisks?

  /// One voter of the quorum (a seat), and whether that voter is present.
  package struct VoterReport: Codable, Sendable, Hashable {
    /// The voter's name; nil while no known member has this vote.
    package var name: String?
    package var present: Bool
  }

  /// The number of partitions in the cluster, by their replicas on living members.
  package struct PartitionsReport: Codable, Sendable, Hashable {
    package var count: Int
    package var copies: Int
    /// The configured number of replicas. `copies` is lower while too few members have placement.
    package var wantedCopies: Int?
    /// Partitions with too few replicas, including those without any.
    package var incomplete: Int
    /// Partitions with too few live replicas to be read or written.
    package var lost: Int
  }

  /// Memory of the reporting member's entries of stores, in bytes.
  package struct StoresReport: Codable, Sendable, Hashable {
    package var bytes: Int
    package var limit: Int
  }

  init(_ kind: String) {
    self.kind = kind
    time = UInt64(max(0, Date().timeIntervalSince1970 * 1_000))
  }
}

extension EventReport {
  /// Adds the health of the cluster, and the risk of restarting each member.
  mutating func judge(_ mesh: Mesh) async {
    risks = await RestartRisks(in: mesh)
    health = HealthReport(mesh.health, pools: mesh.rolePools)
    (node, cluster) = (mesh.myself.name, mesh.clusterID)
    let seats = mesh.seats.map { VoterReport(name: $0.name, present: $0.isPresent) }
    if !seats.isEmpty { self.seats = seats }
    guard let keys = mesh.placement.keyFacts else { return }
    partitions = PartitionsReport(
      count: keys.partitions, copies: keys.copies, wantedCopies: keys.wantedCopies,
      incomplete: keys.incomplete + keys.lost, lost: keys.lost)
    if keys.byteLimit > 0 { stores = StoresReport(bytes: keys.usedBytes, limit: keys.byteLimit) }
  }
}
#endif
