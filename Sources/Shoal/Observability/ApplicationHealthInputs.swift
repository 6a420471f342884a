/// The subscribers that keep publications waiting.
struct SlowSubscriberStatus: Sendable {
  /// Other members that take no more publications from this one.
  var members: [String] = []
  /// The topics whose subscribers at this member block publishers.
  var ownTopics: [String] = []
}

/// What a member knows about problems in the application's code, for the health of its cluster.
struct ApplicationHealthInputs: Sendable {
  var backpressure = SlowSubscriberStatus()
  /// The coordinator, if one of its jobs has failed. Only the coordinator itself knows the error.
  var failedJob: (coordinator: String, error: String?)?
  /// If this member has won its election with too low an epoch: that epoch, and the lowest usable one.
  var lowEpoch: (epoch: UInt64, lowest: UInt64)?

  func findings(at name: String) -> [ClusterHealth.Finding] {
    var findings: [ClusterHealth.Finding] = []
    if let (epoch, lowest) = lowEpoch {
      findings.append(
        .init(
          level: .failing,
          cause: "\(name) has won the election with epoch \(epoch), but the lowest usable epoch is \(lowest).",
          effect: "It cannot act as coordinator.",
          remedy: "Make the election strategy grant an epoch of at least Candidacy.lowestEpoch."))
    }
    if let (coordinator, error) = failedJob {
      findings.append(
        .init(
          level: .degraded,
          cause: "A job of the coordinator \(coordinator) has failed\(error.map { ": \($0)" } ?? "").",
          effect: "The job is not running anywhere.",
          remedy: "Read the log of \(coordinator). With whileCoordinating(retryAfter:), a failed job runs again."))
    }
    let remedy = "Speed the subscriber up, or use Topic.skippingSlowSubscribers()."
    if !backpressure.ownTopics.isEmpty {
      findings.append(
        .init(
          level: .degraded,
          cause:
            "A slow subscriber at \(name) blocks \(ClusterHealthInputs.list(backpressure.ownTopics.map { "\"\($0)\"" })).",
          effect: "Publishers wait, and other subscribers with them.", remedy: remedy))
    }
    if !backpressure.members.isEmpty {
      findings.append(
        .init(
          level: .degraded,
          cause:
            "A slow subscriber at \(ClusterHealthInputs.list(backpressure.members)) blocks the publications of \(name).",
          effect: "They wait, or fail at their timeouts.",
          remedy: "The health report of that member names the topic. \(remedy)")
      )
    }
    return findings
  }
}
