#if Tools
package import Shoal
import ShoalCore

/// `GET /v1/self`: the member that was asked, its versions, and all its counters.
package struct SelfReport: Codable, Sendable, Hashable {
  package struct Versions: Codable, Sendable, Hashable {
    package var shoal: String
    /// The range of wire protocol versions that this build speaks, both ends included.
    package var protocolLowest: UInt8
    package var protocolHighest: UInt8
  }

  package var member: MemberReport
  package var versions: Versions
  /// What the member does: idle, joining, admitted, leaving or stopped.
  package var state: String
  package var cluster: String
  /// The unique ID of a cluster with a quorum; absent before its first election.
  package var clusterUID: String?
  /// The address that this member listens at. Other members reach it at `member.address`.
  package var bound: String
  package var fingerprint: String
  package var converged: Bool
  /// Whether this member hears no other member, and takes itself for cut off.
  package var isolated: Bool
  /// Every counter since the start of the process, by name.
  package var counters: [String: UInt64]

  package init(_ mesh: Mesh) {
    let myself = mesh.myself
    member = MemberReport(myself, myself: myself.id)
    versions = Versions(
      shoal: ShoalVersion.current, protocolLowest: myself.versions.lowest, protocolHighest: myself.versions.highest)
    state = "\(mesh.phase)"
    (cluster, clusterUID) = (mesh.clusterID, mesh.clusterUID)
    bound = mesh.boundEndpoint.description
    fingerprint = Hexadecimal.digits(mesh.fingerprint)
    converged = mesh.isConverged
    isolated = mesh.isIsolated
    counters = Dictionary(mesh.counters.map { ($0.name, $0.value) }, uniquingKeysWith: { $0 &+ $1 })
  }
}
#endif
