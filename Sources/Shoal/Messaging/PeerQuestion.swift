#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif
package import ShoalCore

/// A question from one member to another, asked by an operator. Question and answer are JSON.
///
/// ```
/// operator ── GET /v1/details ───────▶ member ── facts ──▶ each other member
/// operator ── POST …/db-2/drain ─────▶ member ── drain ──▶ db-2
/// operator ── POST …/db-3/evict ─────▶ member ── evict ──▶ another member, when the first does not know db-3
/// operator ── POST /v1/trace ────────▶ member ── marker ─▶ each other member
/// operator ── GET /v1/rtt ───────────▶ member ── roundTrips ▶ one member of each zone
/// operator ── POST …/accept-data-loss ▶ member ── formQuorum ▶ the member that should coordinate
///                                       member ── writeBack ─▶ each member that has set entries aside
/// operator ── GET /v1/identities ────▶ member ── identities ▶ each other member
/// operator ── GET /v1/health, /safe ─▶ member ── partitions ▶ a member with placement, when the first has none
/// operator ── GET /v1/incident ──────▶ member ── observations ▶ each other member
/// operator ── GET /safe ─────────────▶ member ── roster ─▶ some members, while fingerprints differ
/// operator ── GET /safe?member= ─────▶ member ── restartRisk ▶ a member with placement, when the first has none
/// a member with a job for the coordinator ──── hasJob ───▶ the coordinator
/// a member that has just started ───────────── history ──▶ another member
/// ```
package enum PeerQuestion: Codable {
  case facts
  case history
  case drain(seconds: Double, reason: String?, persists: Bool?)
  case undrain
  case evict(name: String)
  case marker(UInt64, origin: NodeID)
  case roundTrips([[NodeID]])
  case formQuorum
  case writeBack
  case identities
  case partitions
  case observations(seconds: Double)
  case roster
  case hasJob
  case restartRisk(NodeID)
}

/// The outcome of an operation that an operator has requested, and that another member was to carry out.
struct PeerOutcome: Codable {
  /// Why the operation was refused; nil when it was carried out.
  var refusal: String?
  /// The member that was evicted, as it was before; nil when the asked member does not know it.
  var evicted: Member?
}

extension PeerQuestion {
  static func encoded(_ answer: some Encodable) -> [UInt8]? { (try? JSONEncoder().encode(answer)).map { Array($0) } }
}
