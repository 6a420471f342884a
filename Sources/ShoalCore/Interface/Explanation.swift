/// Reasons for a member's status, as far as this node knows them. Times are by the local clock.
public struct Explanation: Hashable, Sendable {
  /// The member whose status is explained.
  public let member: Member
  /// Evidence for the latest suspicion of the member; nil if no member has suspected it.
  public let evidence: Evidence?
  /// When the member's status last changed in this node's view, in milliseconds since 1970.
  public let statusSince: UInt64
  /// When the latest suspicion of the member began in this node's view, in milliseconds since 1970; nil if there was
  /// none.
  public let suspectedAt: UInt64?
  /// Whether this node itself declared the member dead (true), or learned of the death from another member (false). Nil
  /// unless the member is dead.
  public let decidedHere: Bool?
  /// Whether this node suspects the member now. While `member.status` is alive, this node has not told others of the
  /// suspicion yet.
  public let isSuspectedHere: Bool
  /// The cut that keeps the local member from reaching this one, or for which this one was declared dead.
  package let cut: UnreachableRegion?
  /// Indirect route by which the member answers this node while direct pings fail. Nil while the member answers
  /// directly.
  public let detour: Detour?
  /// Since when this node cannot open connections to the member, in milliseconds since 1970. Meanwhile, the member
  /// opens them on request. Nil while this node can connect to the member.
  public let connectsItselfSince: UInt64?

  /// Indirect route by which a member answered after it had not answered a direct ping.
  public struct Detour: Hashable, Sendable {
    /// Member through which the answer came; nil when it came over TCP.
    public let helper: NodeID?
    /// When direct pings began to fail, in milliseconds since 1970.
    public let since: UInt64
  }
}
