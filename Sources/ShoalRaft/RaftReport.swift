import Shoal

/// What a replica knew after its last step, for health, metrics, restarts and leave.
struct RaftReport: Sendable {
  let group: String
  var failure: String?
  /// False for a member of an election group that has no vote, and does not follow the leader.
  var isActive = true
  var hasLeader = false
  var isLeader = false
  /// What an election needs; nil while there is a leader, and in the first moments without one.
  var advice: String?
  var list = VoterList()
  /// This replica's name, if it is a voter whose vote does not count yet.
  var returning: String?
  var checks = StateChecks()
  var term = 0
  var commit = 0
  var applied = 0

  /// The voters that are away, lag behind, or have lost their vote or their state.
  private func lagging(in mesh: Mesh) -> [String] {
    list.names.filter {
      $0 == returning || list.returning.contains($0) || checks.group.lagging.contains($0)
        || mesh.member(named: $0) == nil
    }.sorted()
  }

  /// The number of further voters that can fail; negative without a majority.
  private func margin(without lagging: [String]) -> Int { (list.names.count - 1) / 2 - lagging.count }

  func findings(in mesh: Mesh) -> [ClusterHealth.Finding] {
    var findings: [ClusterHealth.Finding] = []
    func add(_ level: ClusterHealth.Level, _ cause: String, _ effect: String, _ remedy: String) {
      findings.append(.init(level: level, cause: cause, effect: effect, remedy: remedy))
    }
    let lagging = lagging(in: mesh)
    if failure != nil {
      add(
        .failing, "This replica of the Raft group \(group) has halted at data of a newer release.",
        "It serves no calls, and does not vote.", "Upgrade this member; its log has the details.")
    } else if isActive, !hasLeader {
      let remedy = advice.map { $0.prefix(1).uppercased() + $0.dropFirst() + "." } ?? "Wait for the election."
      add(
        advice == nil ? .degraded : .failing, "The Raft group \(group) has no leader.", "Its calls are blocked.", remedy
      )
    } else if isActive, !lagging.isEmpty {
      add(
        .degraded, "Voters of the Raft group \(group) are not in sync: \(lagging.joined(separator: ", ")).",
        margin(without: lagging) > 0 ? "The group tolerates fewer failures." : "One more failure stops the group.",
        "Start them and wait until they have caught up, or remove them with removeVoter.")
    }
    let remedy = "Check that apply is deterministic, and that a release which changes it raises machineVersion."
    if checks.hasDiverged {
      add(
        .degraded, "This replica of the Raft group \(group) differs from the majority.",
        "Its calls wait until the leader's snapshot replaces its state.",
        remedy)
    } else if !checks.isComparable {
      add(
        .degraded, "This replica of the Raft group \(group) differs from the majority, and cannot read its snapshot.",
        "It answers from its own state.", "Run one release on all members, and restart this one.")
    } else if checks.group.isDisputed {
      add(
        .degraded, "The replicas of the Raft group \(group) differ, and no state has a majority.",
        "Different members may return different results.", remedy)
    }
    return findings
  }

  func restartRisks(in mesh: Mesh) -> [NodeID: String] {
    let lagging = lagging(in: mesh)
    guard isActive, failure == nil, !hasLeader || !lagging.isEmpty && margin(without: lagging) <= 0 else { return [:] }
    let reason =
      "it votes in the Raft group \(group), "
      + (hasLeader ? "and these voters are not in sync: \(lagging.joined(separator: ", "))" : "which has no leader")
    // A replica with an empty log does not know which voters are in sync.
    let needed = list.names.filter { !hasLeader || list.voters.isEmpty || !lagging.contains($0) }
    return needed.compactMap(mesh.member(named:)).reduce(into: [:]) { $0[$1.id] = reason }
  }

  /// Whether a leaving member should wait: for a successor as leader, or for a running voter that the group will need.
  func delaysLeave(in mesh: Mesh) -> Bool {
    let (lagging, name) = (lagging(in: mesh), mesh.myself.name)
    let staying = list.names.compactMap(mesh.member(named:)).filter { $0.name != name && !$0.flags.contains(.leaving) }
    guard hasLeader, list.names.contains(name), !lagging.contains(name) else { return false }
    let successors = staying.filter { $0.status == .alive && $0.isResponsive && !$0.flags.contains(.draining) }
    return isLeader && successors.contains { !lagging.contains($0.name) }
      || margin(without: lagging) <= 0 && staying.contains { lagging.contains($0.name) }
  }

  func metrics(in mesh: Mesh) -> [MeshMetric] {
    let inSync = hasLeader ? list.names.count - lagging(in: mesh).count : 0
    let gauges = [
      ("has_leader", "1 while this replica knows a leader.", hasLeader ? 1 : 0),
      ("is_leader", "1 while this replica is the leader.", isLeader ? 1 : 0),
      ("halted", "1 if this replica cannot read the log.", failure == nil ? 0 : 1),
      ("term", "Raft's term.", term), ("commit_index", "The last committed entry.", commit),
      ("applied_index", "The last applied entry.", applied), ("voters", "Voters of the group.", list.names.count),
      ("voters_in_sync", "Raft voters that are up and have caught up.", inSync),
    ]
    let help = "Times that this replica differed from the majority."
    return gauges.map { MeshMetric(name: "shoal_raft_\($0)", kind: .gauge, help: $1, value: Double($2)) }
      + [MeshMetric(name: "shoal_raft_divergences", kind: .counter, help: help, value: Double(checks.divergences))]
  }
}

extension RaftGroup {
  func report(in context: ComponentContext) -> RaftReport {
    var report = RaftReport(group: Machine.name, failure: failure, isActive: isActive || consensus.name.isEmpty)
    (report.hasLeader, report.isLeader) = (consensus.leader != nil, consensus.leadership != nil)
    let settings = consensus.configuration
    if !report.hasLeader, settings.heartbeatInterval * consensus.search.rounds > settings.electionTimeout * 5 {
      report.advice = consensus.leaderAdvice(in: context)
    }
    (report.list, report.checks) = (consensus.log.list, consensus.checks)
    if !consensus.log.list(at: consensus.commit).voters.contains(consensus.me) { report.returning = consensus.name }
    // A leader's first message can arrive long before the log does.
    if consensus.log.lastIndex == 0 { report.list.returning = consensus.voterNames }
    (report.term, report.commit, report.applied) = (consensus.log.term, consensus.commit, applied.index)
    return report
  }
}
