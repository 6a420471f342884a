import Shoal

/// Changes of the voters, one at a time (§4.1), and leadership transfer (§3.10).
extension Consensus {
  enum ChangeState {
    case done, pending
    case refused(String)
  }

  /// Takes the next step towards a change. The caller asks again until it is done, so the leader remembers nothing.
  mutating func pursue(
    _ change: RaftChange, of call: CallKey, known: Int, _ leading: inout Leadership, in context: inout ComponentContext
  ) -> ChangeState {
    guard mayChangeVoters(leading, at: context.now), known >= log.listIndex else { return .pending }
    let isVoter = log.list.voters.contains { $0.name == change.name }
    let follower = current(leading, at: context.now).last { $0.voter.name == change.name }
    var list = log.list.removing(change.name)
    list.request = call
    switch change.kind {
    case .addVoter:
      guard !isVoter else { return .done }
      guard list.names.count < VoterList.limit else { return .refused("a group has at most \(VoterList.limit) voters") }
      if let member = context.member(named: change.name) {
        leading.enroll(member, lastIndex: log.lastIndex, in: context)
      }
      guard let voter = change.name == name ? me : follower?.voter else { return .pending }
      list.voters.append(voter)
    case .removeVoter:
      guard log.list.names.contains(change.name) else { return .done }
      guard list.hasMajority({ context.member(named: $0.name) != nil }) else {
        return .refused(
          "without \(change.name), no majority of the voters would be running; add or start a voter first")
      }
    case .transferLeadership:
      guard isVoter else { return .refused("\(change.name) is not a voter; add it first") }
      guard change.name != name else { return .done }
      guard let follower, log.list.voters.contains(follower.voter) else { return .pending }
      guard isFit(follower.id, in: context) else {
        return .refused("\(change.name) is drained, leaving or not eligible; choose another voter")
      }
      beginTransfer(to: follower.id, &leading, at: context.now)
      return .pending
    }
    adopt(list, leading, in: &context)
    return .pending
  }

  /// Once a heartbeat: finds the voters' processes, drops silent learners, and replaces the votes of lost disks.
  mutating func tendFollowers(_ leading: inout Leadership, in context: inout ComponentContext) {
    let (now, names) = (context.now, log.list.names)
    leading.followers.removeAll {
      !names.contains($0.voter.name) && now - $0.heardAt > configuration.electionTimeout * 30
    }
    for member in names.compactMap(context.member(named:)) {
      leading.enroll(member, lastIndex: log.lastIndex, in: context)
    }
    let candidates = current(leading, at: now)
    var successors = candidates.filter { log.list.voters.contains($0.voter) && $0.status.repairIndex == 0 }
    // A leader that has diverged needs any successor that can repair it.
    successors.removeAll { checks.hasDiverged ? $0.status.checksum == nil : !isFit($0.id, in: context) }
    if !log.list.voters.contains(me) && log.listIndex <= commit || !isFit(context.nodeID, in: context)
      || checks.hasDiverged,
      let successor = successors.max(by: { $0.acknowledgedStamp < $1.acknowledgedStamp })
    {
      beginTransfer(to: successor.id, &leading, at: now)
    }
    guard mayChangeVoters(leading, at: now),
      let voter = candidates.lazy.map(\.voter).first(where: { names.contains($0.name) && !log.list.voters.contains($0) }
      )
    else { return }
    // Swapping the disk ID in one entry would change two voters at once.
    var list = log.list.removing(voter.name)
    if log.list.returning.contains(voter.name) { list.voters.append(voter) } else { list.returning.append(voter.name) }
    adopt(list, leading, in: &context)
  }

  /// Tells the target of a transfer to start its election, once it has the whole log.
  func continueTransfer(_ leading: inout Leadership, in context: inout ComponentContext) {
    guard let transfer = leading.transfer, !transfer.isOffered, context.now < transfer.end,
      leading.followers.contains(where: { $0.id == transfer.target && $0.match == log.lastIndex })
    else { return }
    leading.transfer?.isOffered = true
    send(.timeoutNow, to: transfer.target, in: &context)
  }

  private func beginTransfer(to target: NodeID, _ leading: inout Leadership, at now: Duration) {
    // Commands get their turn between two transfers that fail.
    if let last = leading.transfer, now < last.end + configuration.electionTimeout * 3 { return }
    leading.transfer = (target, now + configuration.electionTimeout, false)
  }

  /// A leader first commits an entry of its own term. Otherwise an uncommitted change of an earlier leader could return,
  /// with a majority that does not overlap (Ongaro's correction of §4.1, 2015).
  private func mayChangeVoters(_ leading: Leadership, at now: Duration) -> Bool {
    commit >= max(leading.firstIndex, log.listIndex) && !leading.isTransferring(at: now)
  }

  /// Appends a new list of voters, unless the group could not commit it at present.
  private mutating func adopt(_ list: VoterList, _ leading: Leadership, in context: inout ComponentContext) {
    let present = current(leading, at: context.now).map(\.voter) + [me]
    guard list.hasMajority(present.contains) else { return }
    log.put(Entry(term: log.term, content: .voters(list)), at: log.lastIndex + 1, in: &context)
  }

  /// The followers that answer and have caught up.
  func current(_ leading: Leadership, at now: Duration) -> [Progress] {
    leading.followers.filter { $0.isCurrent(since: now - configuration.electionTimeout) }
  }

  /// Whether a member should lead, as far as its operator is concerned.
  private func isFit(_ id: NodeID, in context: ComponentContext) -> Bool {
    guard let member = context.member(id), !member.flags.contains(.leaving) else { return false }
    guard let isWilling else { return !member.flags.contains(.draining) }
    return id == context.nodeID ? isWilling : member.isEligible
  }
}
