#if Tools
extension MetricTitle {
  /// The title of a metric that only Shoal's own benchmark measures; nil where there is none.
  static func ofSuite(_ name: String) -> String? {
    if let title = suiteTitles[name] { return title }
    if let match = name.wholeMatch(of: /(.+)_over_(\w+)/) {
      return "\(of(String(match.1))), as a multiple of \(rival(String(match.2)))"
    }
    guard let match = name.wholeMatch(of: /([a-z]+)_(.+)/) else { return nil }
    if let scenario = scenarios[String(match.1)], let title = titles[String(match.2)] { return "\(scenario): \(title)" }
    return ofMessages(name) ?? ofMicro(name)
  }

  private static let suiteTitles: [String: String] = Dictionary(
    uniqueKeysWithValues: ScaleCommand.figures.map { ($0.metric.name, $0.title) } + [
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
