/// Settings for leader election: how the cluster chooses its coordinator (leader).
public struct CoordinationConfiguration: Sendable, Hashable {
  /// Whether the cluster has a coordinator. Default true, in `.classic` false. Without a quorum, use the same value on
  /// all members. Otherwise they may choose a member that has coordination off, which leaves the cluster without a
  /// coordinator.
  public var isEnabled = true
  /// Rule that chooses the coordinator. Default `.oldest`. Use the same rule on all members that may coordinate.
  public var policy = CoordinatorPolicy.oldest
  /// Whether this member may coordinate. Default true. Each member has its own value. A member that may not coordinate
  /// still follows the coordinator.
  public var isEligible = true
  /// How long the list of possible coordinators must be unchanged before a member takes over. Default 200 ms, 10 ms to
  /// 1 min. A lower value speeds up failover, but members more often act on a list that is about to change.
  public var settleTime: Duration = .milliseconds(200)
  /// The longest wait of a successor for that list to stay unchanged, as a multiple of `settleTime`. Default 5, 1 to
  /// 100,000. With 1, a rolling deploy does not lengthen the wait. The first election waits without a limit.
  public var settleLimitFactor: Int = 5

  /// The voters, at most 31. A coordinator needs the votes of a majority of them. Default none. Give all servers the
  /// same quorum. A member without one learns the quorum of its cluster, and is a worker there.
  public var quorum = Quorum.none
  /// Declares this member a server or a worker. A worker ignores `quorum`, `policy` and `leaseTime`. Default nil: the
  /// member is a server if it has a quorum, is eligible, and has a state file and placement where other voters do.
  public var role: QuorumRole?
  /// Duration of the coordinator's lease: how long a vote (lease grant) is valid unless it is renewed. A coordinator
  /// that is cut off acts for at most this time. After a crash, the others wait for at most this time. Default 2 s,
  /// 200 ms to 1 min. Use the same time on all servers. Clocks may run up to 5 % fast or slow.
  public var leaseTime: Duration = .seconds(2)
  /// With `Quorum.expectedSize`: how long a voter may be dead before its vote moves to a server that has been alive for
  /// 10 s. Default 15 s, 1 s to 1 day. With a higher value, votes stay in place during reboots, but a second failure
  /// within that time can cost the quorum.
  public var voterTimeout: Duration = .seconds(15)
  /// With `Quorum.expectedSize`: declares that this server never returns after a graceful leave, as in a deployment
  /// whose servers get new names. Default false. Its vote then ends with its leave even if no server can take it over.
  /// The quorum is smaller until further servers join, and a quorum of one voter keeps one replica of each write.
  public var leavesForGood: Bool = false
  /// With `Quorum.expectedSize`: whether a vote that no spare server can take moves to any member with the quorum
  /// setting, even one without a state file or placement. Default false: the vote waits for a server. The coordinator's
  /// value applies, so give all servers the same. A voter without a state file forgets its votes at each restart.
  public var acceptsAnySpare: Bool = false

  /// Makes the default settings.
  public init() {}
}
