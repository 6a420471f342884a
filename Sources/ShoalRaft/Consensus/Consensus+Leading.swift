import Shoal

/// The state of a leader, which ends with its term.
struct Leadership: Sendable {
  /// The index of the term's first entry.
  let firstIndex: Int
  let electedAt: Duration
  /// The other voters, and the learners.
  var followers: [Progress] = []
  /// The last entry on the leader's own disk, and later ones with the versions that will have them.
  var written = 0
  var writing: [(version: UInt64, index: Int)] = []
  /// The latest stamp that was used, and the latest that a majority has acknowledged; see `Progress`.
  var stamp = 0
  var confirmed = 0
  /// Calls that wait until a majority has acknowledged a stamp (§6.4).
  var reads: [(stamp: Int, caller: NodeID, call: Int)] = []
  /// The size of this term's commands that are not committed, in bytes.
  var backlog = 0
  /// When the last blank entry was appended for a checksum.
  var checkedAt: Duration?
  /// The latest leadership transfer. Until its end, no entry is appended (§3.10).
  var transfer: (target: NodeID, end: Duration, isOffered: Bool)?

  var confirmedAt: Duration { .microseconds(confirmed) }

  func isTransferring(at now: Duration) -> Bool { transfer.map { now < $0.end } ?? false }

  func progress(of voter: Voter) -> Progress? { followers.last { $0.voter == voter } }

  mutating func update(_ id: NodeID, _ change: (inout Progress) -> Void) {
    if let place = followers.firstIndex(where: { $0.id == id }) { change(&followers[place]) }
  }

  mutating func enroll(_ member: Member, lastIndex: Int, in context: ComponentContext) {
    guard member.id != context.nodeID, !followers.contains(where: { $0.id == member.id }) else { return }
    followers.append(Progress(member, next: lastIndex, at: context.now))
  }

  mutating func confirm(_ call: Int, of caller: NodeID) {
    if reads.count < 65_536 { reads.append((stamp + 1, caller, call)) }
  }
}

/// Log replication and reads at the leader (§3.5, §6.4).
extension Consensus {
  /// The most bytes of uncommitted commands. Further proposals are dropped, and their senders repeat them.
  private static let backlogLimit = 32 << 20

  /// Answers a replica that looks for the leader.
  mutating func greet(_ member: Member, in context: inout ComponentContext) {
    // A learner must not adopt the group's ID before that is committed.
    if commit > 1 || commit == leadership?.firstIndex {
      leadership?.enroll(member, lastIndex: log.lastIndex, in: context)
    }
    send(.hint(leader?.id ?? context.nodeID), to: member.id, in: &context)
  }

  /// Takes a request of a replica's calls, if this replica leads.
  mutating func serve(_ request: Message.Body, from caller: NodeID, in context: inout ComponentContext) {
    guard var leading = leadership.take() else { return }
    if case .read(let call) = request { leading.confirm(call, of: caller) }
    if case .change(let call, let known, let change) = request {
      switch pursue(change, of: CallKey(session: caller, sequence: call), known: known, &leading, in: &context) {
      case .done: leading.confirm(call, of: caller)
      case .refused(let reason): reply(Message.Answer(call: call, refusal: reason), to: caller, in: &context)
      case .pending: break
      }
    }
    if case .propose(let commands) = request, !leading.isTransferring(at: context.now) {
      for command in commands where leading.backlog < Self.backlogLimit {
        guard isSafe(command, of: caller, leading, in: &context) else { continue }
        log.put(Entry(term: log.term, content: .command(command)), at: log.lastIndex + 1, in: &context)
        leading.backlog += command.count
      }
      leading.update(caller) { $0.awaited = log.lastIndex }
    }
    leadership = leading
  }

  /// Does the leader's work at the end of a step.
  mutating func lead(_ leading: inout Leadership, in context: inout ComponentContext) {
    let (seconds, attoseconds) = context.now.components
    leading.stamp = max(leading.stamp + 1, Int(seconds) * 1_000_000 + Int(attoseconds / 1_000_000_000_000))
    let heartbeat = context.now >= tickDue ? leading.stamp : 0
    if heartbeat > 0 {
      tickDue = context.now + configuration.heartbeatInterval
      tendFollowers(&leading, in: &context)
      review(&leading, in: &context)
    }
    advanceCommit(&leading, in: context)
    answerReads(&leading, in: &context)
    let (size, list) = (batchSize(in: context), log.list)
    for place in leading.followers.indices {
      let read = list.voters.contains(leading.followers[place].voter) ? leading.reads.last?.stamp : nil
      while let message = leading.followers[place].nextMessage(
        of: log, commit: commit, round: max(heartbeat, read ?? 0), stamp: leading.stamp + 1, batchSize: size)
      {
        leading.stamp += 1
        send(message, to: leading.followers[place].id, in: &context)
      }
    }
    continueTransfer(&leading, in: &context)
  }

  private mutating func advanceCommit(_ leading: inout Leadership, in context: ComponentContext) {
    if log.lastIndex > leading.writing.last?.index ?? leading.written {
      leading.writing.append((context.stateVersion, log.lastIndex))
    }
    let done = leading.writing.firstIndex { $0.version > context.writtenVersion } ?? leading.writing.count
    leading.written = leading.writing[..<done].last?.index ?? leading.written
    leading.writing.removeFirst(done)
    let stored = log.list.majorityValue { $0 == me ? leading.written : leading.progress(of: $0)?.match ?? 0 }
    // An entry of an earlier term can be overwritten although a majority has it (§3.6.2, figure 3.7).
    guard stored > commit, stored >= leading.firstIndex else {
      return
    }
    for index in commit + 1...stored where index > leading.firstIndex {
      if case .command(let bytes) = log[index].content { leading.backlog -= bytes.count }
    }
    commit = stored
  }

  private mutating func answerReads(_ leading: inout Leadership, in context: inout ComponentContext) {
    let stamp = log.list.majorityValue { $0 == me ? leading.stamp : leading.progress(of: $0)?.acknowledgedStamp ?? 0 }
    leading.confirmed = max(leading.confirmed, stamp)
    guard commit >= leading.firstIndex else { return }
    let done = leading.reads.firstIndex { $0.stamp > leading.confirmed } ?? leading.reads.count
    for read in leading.reads[..<done] {
      leading.update(read.caller) { $0.awaited = max($0.awaited, commit) }
      reply(Message.Answer(call: read.call, index: commit), to: read.caller, in: &context)
    }
    leading.reads.removeFirst(done)
  }

  mutating func reply(_ answer: Message.Answer, to caller: NodeID, in context: inout ComponentContext) {
    if caller == context.nodeID { answers.append(answer) } else { send(.answer(answer), to: caller, in: &context) }
  }
}
