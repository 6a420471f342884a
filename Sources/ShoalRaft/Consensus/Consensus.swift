import Shoal

/// The Raft protocol of one replica, for commands that are bytes. Sections (§) are those of Diego Ongaro's dissertation,
/// "Consensus: Bridging Theory and Practice" (2014).
///
/// ```
/// follower ── timeout, or the leader is dead ─▶ pre-vote ── majority ─▶ candidate ── majority ─▶ leader
///    ▲                                                                                              │
///    └───────────────────────── a higher term, or no majority answers ──────────────────────────────┘
/// ```
/// The mesh names the process behind each voter, and reports a dead leader. A wrong report can start an election early,
/// but never changes which votes count.
///
/// Votes and acks wait for the disk. All other messages leave at once, so a leader writes in parallel with its followers
/// (§10.2.1).
struct Consensus: Sendable {
  let configuration: RaftConfiguration
  /// This program's `machineVersion`, and the highest one of any applied command.
  let version: Int
  var appliedVersion = 0
  var log = RaftLog()
  /// Whether the log has a snapshot from which the state has yet to be restored.
  var hasNewSnapshot = false
  var founding = Founding()
  var checks = StateChecks()
  var commit = 0
  /// The highest commit index of any leader that this replica has heard. It may be beyond this replica's log.
  var heardCommit = 0
  /// The leader of the present term, which may be this process, and when it was last heard.
  var leader: (id: NodeID, heardAt: Duration)?
  var campaign: Campaign?
  var leadership: Leadership?
  /// The part of a snapshot that has arrived.
  var incoming: Snapshot?
  var search = LeaderSearch()
  var electionDue = Duration.zero
  /// When to send heartbeats, or without a leader to ask again.
  var tickDue = Duration.zero
  /// Answers for the calls of this replica.
  var answers: [Message.Answer] = []
  /// For a group that elects the coordinator: whether this member would coordinate. Nil for other groups.
  var isWilling: Bool?
  /// This member's name; empty until it has joined the mesh.
  private(set) var name = ""
  /// The version that was on disk when a write last made progress; nil while nothing waits for the disk.
  private var diskWait: (version: UInt64, since: Duration)?
  private var commitRecordDue = Duration.zero

  /// A replica whose disk has finished no write for this time acts as if it had crashed, so that nothing piles up.
  private static let diskPatience = Duration.seconds(5)

  init(_ configuration: RaftConfiguration, version: Int) {
    (self.configuration, self.version) = (configuration, version)
  }

  var me: Voter { Voter(name: name, disk: log.disk) }
  var voterNames: [String] { log.lastIndex == 0 ? configuration.initialVoters.sorted() : log.list.voters.map(\.name) }
  var nextDeadline: Duration { leadership == nil ? min(tickDue, electionDue) : tickDue }

  func batchSize(in context: ComponentContext) -> Int { min(configuration.batchSize, context.messageLimit / 2) }

  func isDiskStalled(at now: Duration) -> Bool { diskWait.map { now - $0.since > Self.diskPatience } ?? false }

  // MARK: Input

  mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) {
    guard let member = event.member else { return }
    if name.isEmpty, member.id == context.nodeID {
      name = member.name
      log.begin(as: name, in: &context)
      electionDue = context.now + configuration.heartbeatInterval * Double.random(in: 0...2, using: &context)
    }
    guard !member.status.isLiving else { return }
    leadership?.followers.removeAll { $0.id == member.id }
    guard member.id == leader?.id else { return }
    stepDown(in: &context)
    // All voters hear of the death at the same moment. They stand one after the other, to avoid a split vote.
    let rank = voterNames.count { $0 < name && $0 != member.name && context.member(named: $0) != nil }
    electionDue = context.now + configuration.heartbeatInterval * rank / 2
  }

  mutating func receive(_ message: Message, from sender: NodeID, in context: inout ComponentContext) {
    guard !name.isEmpty, !isDiskStalled(at: context.now), let member = context.member(sender) else { return }
    guard message.group == log.list.group || message.group == 0 || log.lastIndex == 0 else {
      return context.warn(
        "\(member.name) belongs to another Raft group of this name, and is ignored; give all members the same initial voters"
      )
    }
    if log.lastIndex == 0 { founding.heard(member, hasLog: message.group != 0) }
    if message.term > log.term {
      stepDown(in: &context)
      log.set(term: message.term, vote: 0, in: &context)
    }
    let voter = Voter(name: member.name, disk: message.disk)
    switch message.body {
    case .hello: greet(member, in: &context)
    case .hint(let id): if search.take(id, from: sender, at: context.now) { send(.hello, to: id, in: &context) }
    // A hint carries this replica's term, which makes an outdated sender step down.
    case _ where message.term < log.term: send(.hint(leader?.id ?? context.nodeID), to: sender, in: &context)
    case .voteRequest(let isPreVote, let lastIndex, let lastTerm):
      let isGranted = vote(for: voter, isPreVote: isPreVote, last: (lastTerm, lastIndex), in: &context)
      sendWhenWritten(.vote(isPreVote: isPreVote, isGranted: isGranted), to: sender, in: &context)
    case .vote(let isPreVote, let isGranted): count(voter, isPreVote: isPreVote, isGranted: isGranted, in: &context)
    case .append(let stamp, let after, let afterTerm, let commit, let entries):
      guard heard(leader: sender, in: &context) else { return }
      checks.group = message.status
      // Nested in the next call, this would copy the whole log.
      let verdict = append(entries, after: (after, afterTerm), commit: commit, in: &context)
      acknowledge(verdict, stamp, in: &context)
    case .snapshot(let stamp, let offset, let length, let part):
      guard heard(leader: sender, in: &context) else { return }
      let verdict = install(part, at: offset, of: length, in: &context)
      acknowledge(verdict, stamp, in: &context)
    case .ack(let stamp, let index, let isAccepted):
      let index = min(index, log.lastIndex)
      leadership?.update(sender) {
        $0.acknowledge(stamp, index: index, isAccepted: isAccepted, disk: message.disk)
        $0.status = message.status
      }
    case .timeoutNow: if leadership == nil, mayStand { stand(isPreVote: false, in: &context) }
    case .propose, .read, .change: serve(message.body, from: sender, in: &context)
    case .answer(let answer): answers.append(answer)
    }
  }

  /// Passes a request of this replica's own calls to the leader.
  mutating func ask(_ request: Message.Body, in context: inout ComponentContext) {
    if leadership != nil { return serve(request, from: context.nodeID, in: &context) }
    if let leader { send(request, to: leader.id, in: &context) }
  }

  /// Does what is due, and sends what the input of this step has caused.
  mutating func finishStep(in context: inout ComponentContext) {
    guard !name.isEmpty else { return }
    tally(in: &context)
    if var leading = leadership.take() {
      lead(&leading, in: &context)
      leadership = leading
    }
    compareChecksum(in: &context)
    if commit > log.commit, context.now >= commitRecordDue {
      log.set(commit: commit, in: &context)
      commitRecordDue = context.now + .seconds(1)
    }
    if context.writtenVersion == context.stateVersion {
      diskWait = nil
    } else if diskWait?.version != context.writtenVersion {
      diskWait = (context.writtenVersion, context.now)
    }
  }

  /// Handles timeouts.
  mutating func wake(in context: inout ComponentContext) {
    let (now, isStalled) = (context.now, isDiskStalled(at: context.now))
    if let leadership {
      // Check-quorum (§6.2). Without it, a leader that can send but not receive would prevent elections.
      let silence = now - max(leadership.electedAt, leadership.confirmedAt)
      if isStalled || silence > configuration.electionTimeout * 2 { stepDown(in: &context) }
      return
    }
    if now >= electionDue {
      stepDown(in: &context)
      postponeElection(in: &context)
      if mayStand, !isStalled { stand(isPreVote: true, in: &context) }
    }
    guard now >= tickDue else { return }
    tickDue = now + configuration.heartbeatInterval
    guard !isStalled else { return }
    requestVotes(in: &context)
    seekLeader(in: &context)
  }

  private mutating func stepDown(in context: inout ComponentContext) {
    if leadership != nil { postponeElection(in: &context) }
    (leader, campaign, leadership, incoming) = (nil, nil, nil, nil)
  }

  // MARK: Output

  func send(_ body: Message.Body, to receiver: NodeID, in context: inout ComponentContext) {
    context.sendAhead(encoded(body), to: receiver)
  }

  func sendWhenWritten(_ body: Message.Body, to receiver: NodeID, in context: inout ComponentContext) {
    context.send(encoded(body), to: receiver)
  }

  private func encoded(_ body: Message.Body) -> [UInt8] {
    let status = if case .append = body { checks.group } else { status }
    return Message(group: log.list.group, disk: log.disk, term: log.term, body: body, status: status).bytes
  }
}
