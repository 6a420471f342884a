/// Fixed number of voters, of which a coordinator needs a majority. This prevents split brain: there are never two
/// coordinators.
///
/// Each voter has one vote (a `Seat`), which belongs to the member's name and survives restarts of its process. All
/// voters count, whether they run or not, so the smaller side of a network partition never has a majority. See
/// `docs/guides/COORDINATION.md` for the guarantees.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum Quorum: Sendable, Hashable {
  /// No quorum: each side of a network partition may have a coordinator. The default.
  case none
  /// Names of the members that vote: 1 to 31 names, of up to 64 bytes. To change them, restart one member after the
  /// other.
  case voters(Set<String>)
  /// Number of voters, 1 to 31. The first servers to join become the voters, once there are enough. Any number of
  /// members can start at once from one seed node.
  case expectedSize(Int)

  /// Maximum number of voters (seats) in a quorum: 31.
  public static let seatLimit = VoterSet.sizeLimit

  /// Number of voters (seats) in the quorum; 0 without a quorum.
  public var seatCount: Int {
    switch self {
    case .none: 0
    case .voters(let names): names.count
    case .expectedSize(let size): size
    }
  }

  /// Number of votes that a coordinator needs: more than half of all.
  public var majority: Int { seatCount / 2 + 1 }

  func validate() throws(ConfigurationError) {
    switch self {
    case .none: break
    case .voters(let names):
      try ConfigurationError.require(
        (1...Self.seatLimit).contains(names.count), "coordination.quorum.voters", "\(names.count) names",
        "1 to 31 names")
      for name in names.sorted() {
        try ConfigurationError.require(
          (1...RecordLimits.nameBytes).contains(name.utf8.count), "coordination.quorum.voters", "\"\(name)\"",
          "names of 1 to \(RecordLimits.nameBytes) bytes")
      }
    case .expectedSize(let size):
      try ConfigurationError.require(
        (1...Self.seatLimit).contains(size), "coordination.quorum.expectedSize", size, "1 to 31")
    }
  }

  /// Hash by which members compare their quorums; 0 without a quorum.
  var fingerprint: UInt64 {
    switch self {
    case .none: 0
    case .voters(let names):
      VoterSet.hashes(of: names).reduce(1) { StableHash.combine($0, $1) }
    case .expectedSize(let size): StableHash.combine(2, UInt64(size))
    }
  }
}
