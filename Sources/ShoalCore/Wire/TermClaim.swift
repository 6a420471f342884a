/// The part of a member's record that says that it coordinates, and under which epoch.
///
/// | bytes | field |
/// |---|---|
/// | varint | epoch, at least 1 |
/// | 1 | `ReignReason`; an unknown value is read as `other` |
/// | 1 | 1 where a quorum is configured, and voters follow; otherwise 0 or missing |
/// | 14 + 8 each | the voters, a `VoterSet` |
///
/// Bytes behind these are fields of later versions and are skipped.
package struct TermClaim: Hashable, Sendable {
  package let epoch: UInt64
  package let reason: ReignReason
  /// The voters of which a majority has granted the epoch; nil without a quorum.
  let seats: VoterSet?

  package init(epoch: UInt64, reason: ReignReason, seats: VoterSet? = nil) {
    self.epoch = epoch
    self.reason = reason
    self.seats = seats
  }

  init(from reader: inout ByteReader) throws(WireError) {
    epoch = try reader.readVarint()
    guard epoch >= 1 else { throw .malformed }
    reason = ReignReason(rawValue: try reader.readUInt8()) ?? .other
    let hasSeats = reader.remaining > 0 ? try reader.readUInt8() == 1 : false
    seats = hasSeats ? try VoterSet(from: &reader) : nil
  }

  func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(epoch)
    bytes.write(reason.rawValue)
    guard let seats else { return }
    bytes.write(UInt8(1))
    seats.write(to: &bytes)
  }
}

/// The reason why a coordinator's term ended and the next one began.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum ReignReason: UInt8, Sendable, Hashable, BitwiseCopyable, CaseIterable {
  /// There was no coordinator before.
  case first = 0
  /// The coordinator left gracefully, or was replaced by a newer process of its name.
  case left = 1
  /// The coordinator was declared dead.
  case died = 2
  /// The coordinator policy now chooses another member.
  case superseded = 3
  /// The coordinator heard no other member, or the others considered it dead.
  case isolated = 4
  /// A network partition healed, and the coordinators of its two sides met.
  case merged = 5
  /// Too few voters renewed the coordinator's lease.
  case leaseLost = 6
  /// An operator told the coordinator to stop (drain).
  case drained = 7
  /// An operator told the coordinator to step down and hand over to another member.
  case abdicated = 8
  /// An operator forced a new election, or restored a backup.
  case forced = 9
  /// The new coordinator did not see why the previous one stopped, or the reason comes from a later version.
  case other = 255

  package init?(name: String) {
    guard let reason = Self.allCases.first(where: { $0.name == name }) else { return nil }
    self = reason
  }

  /// The reason why the coordinator has changed, as the API, the CLI and the logs show it.
  public var name: String {
    switch self {
    case .first: "first"
    case .left: "left"
    case .died: "died"
    case .superseded: "superseded"
    case .isolated: "isolated"
    case .merged: "merged"
    case .leaseLost: "leaseLost"
    case .drained: "drained"
    case .abdicated: "abdicated"
    case .forced: "forced"
    case .other: "other"
    }
  }
}
