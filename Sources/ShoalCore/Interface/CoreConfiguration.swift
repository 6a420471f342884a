/// Settings of the cluster protocol. A node reads them once, when it starts.
public struct CoreConfiguration: Sendable, Hashable {
  /// Timing of probes and suspicion.
  public var detection = FailureDetectionConfiguration()
  /// Gossip: how updates about members spread.
  public var gossip = GossipConfiguration()
  /// Joining, and anti-entropy between members whose views differ.
  public var membership = MembershipConfiguration()
  /// Messages between members.
  public var messaging = MessagingConfiguration()
  /// Leader election: how the coordinator is chosen.
  public var coordination = CoordinationConfiguration()
  /// Parts of the protocol that are on. Default all.
  public var features = Features.all

  /// Makes the default settings.
  public init() {}

  /// Settings for a cluster on one machine: probes four times a second, short timeouts.
  public static var local: CoreConfiguration {
    var configuration = CoreConfiguration()
    configuration.detection.probeInterval = .milliseconds(250)
    configuration.detection.probeTimeout = .milliseconds(100)
    configuration.detection.toleratedFreeze = .milliseconds(500)
    configuration.detection.toleratedPause = .seconds(5)
    configuration.messaging.silenceTimeout = .milliseconds(250)
    return configuration
  }

  /// Settings for a cluster in one data centre. The default.
  public static var lan: CoreConfiguration { CoreConfiguration() }

  /// Plain SWIM as the baseline for comparisons: memberlist's LAN defaults, without any of the features and without a
  /// coordinator.
  public static var classic: CoreConfiguration {
    var configuration = CoreConfiguration()
    configuration.features = []
    configuration.coordination.isEnabled = false
    return configuration
  }

  /// Settings for a cluster across data centres: slower probes, longer timeouts.
  public static var wan: CoreConfiguration {
    var configuration = CoreConfiguration()
    configuration.detection.probeInterval = .seconds(2)
    configuration.detection.probeTimeout = .seconds(1)
    configuration.detection.toleratedFreeze = .seconds(6)
    configuration.detection.toleratedPause = .seconds(20)
    configuration.gossip.interval = .milliseconds(500)
    configuration.messaging.silenceTimeout = .seconds(2)
    return configuration
  }

  /// Throws an error for the first invalid setting, with its value and the rule.
  public func validate() throws(ConfigurationError) {
    for setting in ProtocolSetting.all { try setting.validate(self) }
    if coordination.role == .server {
      try ConfigurationError.require(
        coordination.quorum != .none && coordination.isEnabled, "coordination.role", "server",
        "set together with a quorum, and with coordination enabled")
    }
    if let wait = membership.foundsAloneAfter {
      try ConfigurationError.require(
        !membership.joinsOnly && coordination.role != .worker, "membership.foundsAloneAfter", wait,
        "nil for a worker, and for a member that only joins")
    }
  }
}

/// Settings of failure detection: SWIM probing with Lifeguard's local health.
public struct FailureDetectionConfiguration: Sendable, Hashable {
  /// Time from one probe to the next. Default 1 s, 10 ms to 1 h. A lower value detects failures sooner, but sends more
  /// datagrams.
  public var probeInterval: Duration = .seconds(1)
  /// How long a ping outside of a probe waits for its ack, as when a member checks a dead one. Probes follow the
  /// measured round trips, and use this time only in `.classic`. Default 500 ms; must be below `probeInterval`.
  public var probeTimeout: Duration = .milliseconds(500)
  /// Number of other members that are asked to ping a silent member. Default 3, range 0 to 16.
  public var indirectProbeCount: Int = 3
  /// How long a member may be silent (a frozen machine, a broken link) without being declared dead. Default 2 s, 100 ms
  /// to 1 min.
  ///
  /// This is the shortest time from a suspicion to a declared death. It is three times as long while no other member
  /// confirms the suspicion. A higher value delays the detection of every failure by the same amount.
  public var toleratedFreeze: Duration = .seconds(2)
  /// How long a process may be paused (SIGSTOP, a garbage collector, a debugger) while its kernel still accepts
  /// connections. Default 10 s, not below `toleratedFreeze`, at most 10 min.
  public var toleratedPause: Duration = .seconds(10)
  /// How long a flapping member must hear others without a gap before it counts as alive again. Default 25 s, 0 to 5 min.
  ///
  /// The first return after a cut is immediate. This time applies if the member is cut off again within a minute, and
  /// doubles with each further return, up to 5 min. Each minute without a gap takes one doubling back. After a stall or
  /// a network partition, or when the quorum needs its vote, the member returns at once.
  public var returnProof: Duration = .seconds(25)
  /// How long a member that hears no other member accuses none. It then pings all others, and declares them dead if none
  /// answers within three times `toleratedFreeze`. Default 30 s, 1 s to 1 h.
  public var isolationPatience: Duration = .seconds(30)
  /// How long a whole other region may be silent before its members are declared dead. Until then they are not
  /// available for new work. Needs the tag `region`. Default 10 s, 100 ms to 1 h; a value below `toleratedFreeze` acts
  /// as that.
  public var crossRegionTimeout: Duration = .seconds(10)
  /// Former factor for suspicion timeouts. Has no effect.
  @available(
    *, deprecated,
    message: "It has no effect; see toleratedFreeze and toleratedPause."
  )
  public var suspicionMultiplier: Int = 4
  /// Former limit for suspicion timeouts. Has no effect.
  @available(
    *, deprecated,
    message: "It has no effect; see toleratedFreeze and toleratedPause."
  )
  public var suspicionMaxTimeoutMultiplier: Int = 6
  /// Highest value of Lifeguard's awareness score, which lengthens the timeouts of a slow member. Default 8, range 0 to
  /// 32; 0 switches local health off.
  public var localHealthLimit: Int = 8
  /// The rule for how long a suspect may stay silent. Default `LifeguardPolicy()`. Give all members the same policy,
  /// because the first verdict of any member counts.
  public var suspicionPolicy: any SuspicionPolicy {
    get { storedPolicy.base }
    set { storedPolicy.base = newValue }
  }
  var storedPolicy = AnySuspicionPolicy()

  /// Makes the default settings.
  public init() {}
}

/// Settings for gossip, which spreads updates about members.
public struct GossipConfiguration: Sendable, Hashable {
  /// Time between rounds of random gossip, which takes over when broadcast trees are overloaded. Default 200 ms, 10 ms
  /// to 1 h.
  public var interval: Duration = .milliseconds(200)
  /// Number of random members that get fresh updates in a round of random gossip. It rarely matters. Default 3, range 0
  /// to 16. With 0, only broadcast trees and piggybacking remain.
  public var fanout: Int = 3
  /// Factor for repeated updates: each member sends an update `retransmitMultiplier` × ⌈log10(members + 1)⌉ times.
  /// Default 4, range 1 to 100.
  public var retransmitMultiplier: Int = 4
  /// Longest datagram before encryption, in bytes. Default 1,184, range 1,100 to 4,000. The largest update must fit,
  /// and the datagram must not exceed the path's MTU minus 73 bytes, or 93 with IPv6. The default passes every IPv6
  /// path, which carries at least 1,280 bytes.
  public var datagramBytes: Int = 1_184

  /// Makes the default settings.
  public init() {}
}

/// Settings for joining, anti-entropy (repair of views that differ), and tombstones of dead members.
public struct MembershipConfiguration: Sendable, Hashable {
  /// How long one attempt to join may take, from the connection to the whole member list. Later attempts get up to four
  /// times as long. Default 5 s, 100 ms to 1 h.
  public var joinTimeout: Duration = .seconds(5)
  /// The wait after a failed attempt to join; doubles up to `joinRetryLimit`, with jitter. Default 500 ms, at least 10
  /// ms.
  public var joinRetryInterval: Duration = .milliseconds(500)
  /// The longest wait between attempts to join or to reach a seed node that is not among the members. Default 30 s, not
  /// below `joinRetryInterval`, at most 1 day.
  public var joinRetryLimit: Duration = .seconds(30)
  /// How long a joiner looks for seed nodes that do not answer before it founds a cluster alone. Default nil, which
  /// means for ever. At least 1 s, at most 1 day.
  ///
  /// Set this when seed nodes list each other and one of them may have to start alone. Nodes that cannot reach each
  /// other at the start then each found a cluster, and these clusters merge when they meet. A node does not found a
  /// cluster while a seed node's name fails to resolve.
  public var foundsAloneAfter: Duration?
  /// How long new servers of a quorum wait for further seed nodes before they found a cluster, if they are at most half
  /// of their seed nodes. The others may be a running cluster behind a firewall. Default 30 s, 0 to 1 day.
  public var foundingPatience: Duration = .seconds(30)
  /// Whether this member only joins, and never founds a new cluster, whatever its seeds are. Default false. Set it on
  /// all servers once the cluster exists. With its state file, the member can still restart the cluster that it was in.
  public var joinsOnly: Bool = false
  /// How long two differing member lists must stay unchanged before anti-entropy reconciles them. Default 300 ms.
  public var repairQuietTime: Duration = .milliseconds(300)
  /// How long the views of two members may differ before anti-entropy reconciles them, even while updates still arrive.
  /// Default 2 s, not below `repairQuietTime`. With more than 1,000 members, it is 2 ms for each member while newcomers
  /// arrive, at most 10 s.
  public var repairPatience: Duration = .seconds(2)
  /// TTL of a tombstone: how long a dead or left member is remembered. Default 24 h, at least 1 s.
  public var tombstoneLifetime: Duration = .seconds(86_400)
  /// Number of dead and left members that are remembered. Beyond it, the oldest is forgotten. Default 16,384, range 16
  /// to 1,048,576.
  public var tombstoneLimit: Int = 16_384
  /// Limit for the number of living members that this member knows. Further members are refused and counted. Default
  /// 262,144, range 2 to 1,048,576.
  public var memberLimit: Int = 262_144
  /// Memory for the metadata of other members, in bytes, including metadata that is being fetched. When it is full,
  /// metadata of dead members is dropped first. Then further metadata is not fetched, but counted, and tried again
  /// every 30 s. Default 64 MiB, range 64 KiB to 4 GiB.
  public var metadataByteLimit: Int = 67_108_864

  /// Makes the default settings.
  public init() {}
}
