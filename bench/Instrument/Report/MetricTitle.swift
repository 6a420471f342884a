#if Tools
/// What the names of metrics mean, for people. JSON and `--expect` use the names.
enum MetricTitle {
  /// The title of a metric, or its name where there is none.
  static func of(_ name: String) -> String {
    if let title = titles[name] { return title }
    if let match = name.wholeMatch(of: /(.+)_over_(\w+)/) {
      return "\(of(String(match.1))), as a multiple of \(rival(String(match.2)))"
    }
    guard let match = name.wholeMatch(of: /([a-z]+)_(.+)/) else { return name }
    if let scenario = scenarios[String(match.1)], let title = titles[String(match.2)] { return "\(scenario): \(title)" }
    return ofMessages(name) ?? ofMicro(name) ?? name
  }

  /// The name of a program that Shoal is compared with.
  static func rival(_ name: String) -> String { ["tls": "SwiftNIO with TLS", "grpc": "gRPC Swift"][name] ?? name }

  /// The name of a figure, such as `p50`, in prose.
  static func figure(_ name: String) -> String { name == "p50" ? "median" : name }

  private static let titles: [String: String] = Dictionary(
    uniqueKeysWithValues: [
      (Metric.firstSuspect, "time to the first suspicion"),
      (.firstDead, "time until the first member declares it dead"),
      (.deadEverywhere, "time until all members declare it dead"),
      (.falseDeaths, "healthy members declared dead"),
      (.falseDeathsAtHealthyPerNodeHour, "false deaths among healthy members, per member"),
      (.timeToNextReign, "time until a new coordinator is elected"),
      (.timeToOneCoordinator, "failover time: until all members follow the next coordinator"),
      (.overlap, "time with several coordinators"),
      (.takeover, "failover time after the death is known"),
      (.coordinatorShare, "share of time with a coordinator"),
      (.leftEverywhere, "time until all members know"),
      (.t100, "time to reach all members"),
      (.transmissionsPerMember, "transmissions per member"),
      (.packetsPerNodeSecond, "packets sent per member"),
      (.bytesPerNodeSecond, "bytes sent per member"),
      (.crossRegionShare, "share of bytes between regions"),
      (.timeToOneView, "time to converge"),
      (.meanTraffic, "mean traffic that a member sends"),
      (.busiestBytes, "bytes sent by the busiest member"),
      (.seedBytes, "bytes sent by the seed node"),
      (.connectionsPerJoiner, "connections per joiner"),
      (.datagramsPerJoiner, "datagrams per joiner"),
      (.repairsPerJoiner, "anti-entropy exchanges per joiner"),
      (.copiesPerRecord, "copies of each record that a member receives"),
      (.totalBytes, "bytes sent by all members"),
      (.removed, "faulty members removed"),
      (.wronglyRemoved, "healthy members removed"),
      (.timeToUnavailable, "time until all members avoid the faulty ones"),
      (.wronglyUnavailable, "healthy members that drained themselves"),
      (.viewChanges, "view changes"),
      (.survived, "share of affected members that are never declared dead"),
      (.noCoordinator, "time without an acting coordinator"),
      (.wrongViews, "time in which most member lists are wrong"),
      (.deaths, "members that most others declared dead"),
      (.failovers, "changes of the coordinator"),
      (.cpuSeconds, "CPU time of all members"),
      (.cpuSecondsPerNodeSecond, "CPU cores used per member"),
      (.rssBytesPerNode, "memory per member"),
      (.allocationsPerNodeSecond, "allocations per member"),
      (.guardedShare, "share of probe periods with late timers"),
      (.othersCPUShare, "CPU share of other programs"),
    ].map { ($0.0.name, $0.1) } + ScaleCommand.figures.map { ($0.metric.name, $0.title) } + [
      ("stalled_sender_bytes", "memory at the sender while a receiver stalls"),
      ("stalled_receiver_bytes", "memory at a stalled receiver"),
      ("plain_call", "call of a plain Swift actor"),
      ("local_call", "local call"),
      ("added", "local call: time beyond a plain actor's"),
      ("request", "plain request of 100 bytes"),
      ("remote_call", "remote call with 100 bytes"),
      ("remote_call_per_request", "remote call, as a multiple of a plain request"),
      ("actor_bytes", "memory per idle actor"),
      ("wake", "first call to a stopped actor"),
      ("longest_call_in_leave", "longest call while the member of the actor leaves"),
    ])

  /// The scenarios of `compare`, with which its metrics begin.
  private static let scenarios = [
    "converge": "join", "steady": "idle", "mute": "silent crash", "killed": "killed process",
    "leave": "graceful leave", "disseminate": "one update", "isolate": "ten members cut off for 1 to 10 s",
    "busy": "50 updates a second",
    "shortmute": "both with Shoal's timeout, silent crash",
    "shortisolate": "both with Shoal's timeout, ten members cut off for 1 to 10 s",
    "longmute": "both with memberlist's timeout, silent crash",
    "longisolate": "both with memberlist's timeout, ten members cut off for 1 to 10 s",
  ]

  private static func ofMessages(_ name: String) -> String? {
    guard let match = name.wholeMatch(of: /(\w+)_(\d+)/) else { return nil }
    return [
      "messages_per_second": "throughput of \(match.2)-byte messages",
      "cpu_seconds_per_message": "CPU time per \(match.2)-byte message",
      "task_request_p50": "median request latency, \(match.2) in flight",
      "request_p50": "median request latency with a synchronous handler, \(match.2) in flight",
      "request_p99": "p99 request latency with a synchronous handler, \(match.2) in flight",
      "broadcast": "time of an acknowledged broadcast to \(match.2) members",
    ][match.1]
  }

  private static func ofMicro(_ name: String) -> String? {
    guard let match = name.wholeMatch(of: /(\w+)_(time|allocations|instructions)/) else { return nil }
    let size = match.1.wholeMatch(of: /engine_step_(\d+)/)?.1
    let operation = size.map { "one protocol step among \($0) members" } ?? operations[String(match.1)]
    return operation.map { "\($0): \(match.2)" }
  }

  private static let operations = [
    "decode_news": "decode a packet of updates", "encode_news": "encode a packet of updates",
    "decode_ping": "decode a ping", "encode_ping": "encode a ping",
    "pick_100": "pick among 100 members", "pick_100000": "pick among 100,000 members",
    "pick_in_churn": "pick among 100,000 members, with a change after each 1,000 picks",
    "seal": "encrypt a datagram", "open": "decrypt a datagram", "reject_forgery": "reject a forged datagram",
  ]
}
#endif
