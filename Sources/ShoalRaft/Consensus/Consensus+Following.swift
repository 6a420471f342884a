import Shoal

/// What a replica without a leader has heard from other replicas.
struct LeaderSearch: Sendable {
  /// The number of times in a row that the replica has asked for the leader.
  private(set) var rounds = 0
  private(set) var answeredAt: Duration?
  private var hasFollowedHint = false

  mutating func beginRound() { (rounds, hasFollowedHint) = (rounds + 1, false) }

  /// Returns whether to follow a hint. Only one is followed in each round, since outdated hints can form a circle.
  mutating func take(_ hint: NodeID, from sender: NodeID, at now: Duration) -> Bool {
    answeredAt = now
    guard hint != sender, rounds > 0, !hasFollowedHint else { return false }
    hasFollowedHint = true
    return true
  }
}

/// The work of followers and learners (§3.5, §5.1).
extension Consensus {
  typealias Verdict = (index: Int, isAccepted: Bool)

  /// Notes a message of the present term's leader. Returns false if this replica leads that term itself.
  mutating func heard(leader id: NodeID, in context: inout ComponentContext) -> Bool {
    guard leadership == nil else { return false }
    (leader, campaign, search) = ((id, context.now), nil, LeaderSearch())
    tickDue = context.now + configuration.heartbeatInterval * 3 / 2
    postponeElection(in: &context)
    return true
  }

  func acknowledge(_ verdict: Verdict, _ stamp: Int, in context: inout ComponentContext) {
    guard stamp != 0, let leader else { return }
    sendWhenWritten(
      .ack(stamp: stamp, index: verdict.index, isAccepted: verdict.isAccepted), to: leader.id, in: &context)
  }

  mutating func append(
    _ entries: [Entry], after previous: (index: Int, term: Int), commit leaderCommit: Int,
    in context: inout ComponentContext
  ) -> Verdict {
    heardCommit = max(heardCommit, leaderCommit)
    guard previous.index <= log.lastIndex else { return (log.lastIndex, false) }
    let ownTerm = log.term(at: previous.index)
    guard previous.index <= commit || ownTerm == previous.term else {
      return ((commit..<previous.index).last { log.term(at: $0) != ownTerm } ?? commit, false)
    }
    for (index, entry) in zip((previous.index + 1)..., entries)
    where index > commit && log.term(at: index) != entry.term {
      log.put(entry, at: index, in: &context)
    }
    let matched = previous.index + entries.count
    commit = max(commit, min(leaderCommit, matched))
    return (matched, true)
  }

  mutating func install(_ part: Snapshot, at offset: Int, of length: Int, in context: inout ComponentContext) -> Verdict
  {
    if offset == 0 {
      incoming = part
    } else if incoming?.index == part.index, incoming?.state.count == offset {
      incoming?.state += part.state
    } else {
      return (commit, false)
    }
    guard offset + part.state.count >= length, let snapshot = incoming.take() else { return (0, true) }
    if snapshot.index > commit {
      log.compact(to: snapshot, in: &context)
      (commit, hasNewSnapshot, founding, checks.repair) = (snapshot.index, true, Founding(), nil)
    } else if snapshot.index >= repairIndex ?? .max, log.term(at: snapshot.index) == snapshot.term {
      checks.repair = snapshot
    }
    return (snapshot.index, true)
  }

  /// Looks for the leader, once a heartbeat is overdue. A leader that hears of this replica sends it the log.
  mutating func seekLeader(in context: inout ComponentContext) {
    search.beginRound()
    var asked = voterNames.compactMap { $0 == name ? nil : context.member(named: $0)?.id }
    let silence = configuration.heartbeatInterval * search.rounds
    if mayStand {
      if let leader { context.probe(leader.id) }
      if log.lastIndex == 0 || asked.count <= voterNames.count / 2 { context.rejoin() }
    }
    if silence > configuration.electionTimeout * 10, search.rounds.isMultiple(of: 100) {
      context.warn("the Raft group has no leader; \(leaderAdvice(in: context))")
    }
    // All voters that this replica knows may have been replaced.
    let isAnswered = search.answeredAt.map { context.now - $0 < configuration.electionTimeout } ?? false
    if silence > configuration.electionTimeout, !isAnswered || search.rounds.isMultiple(of: 10) {
      let peers = context.peers
      asked += [context.coordinator?.coordinator, peers.randomElement(using: &context)].compactMap(\.self)
    }
    for id in asked where id != context.nodeID { send(.hello, to: id, in: &context) }
  }

  /// Says what an election needs, and which voters are missing.
  func leaderAdvice(in context: ComponentContext) -> String {
    if log.lastIndex == 0, let holder = founding.holders.min() {
      return
        "this member's log is empty, and \(holder) has the log of an existing group, which needs a majority of its "
        + "logs; to found a new group instead, delete all logs, and restart the members"
    }
    let missing = voterNames.filter { context.member(named: $0) == nil }
    let needed =
      log.lastIndex == 0
      ? "this member's log is empty; an existing group needs a majority of its logs, and a new group needs all of"
      : "an election needs the logs of a majority of"
    return "\(needed) \(voterNames.joined(separator: ", "))"
      + (missing.isEmpty ? "" : " (not in the mesh: \(missing.joined(separator: ", ")))")
  }
}
