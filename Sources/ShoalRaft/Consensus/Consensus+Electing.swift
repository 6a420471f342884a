import Shoal

/// One attempt of a replica to become leader.
struct Campaign: Sendable {
  /// A pre-vote asks whether an election could be won, and changes no term (§9.6).
  let isPreVote: Bool
  let startedAt: Duration
  /// The version of the disk that has the candidate's vote for itself.
  let version: UInt64
  var supporters: [Voter]
}

/// Leader election (§3.4, §3.6.1).
extension Consensus {
  /// Whether this replica may become leader. Until its removal is committed, it may have the only complete log (§4.2.2).
  var mayStand: Bool {
    guard log.lastIndex > 0 else { return configuration.initialVoters.contains(name) }
    return log.list.voters.contains(me) || log.listIndex > commit && log.list(at: log.listIndex - 1).voters.contains(me)
  }

  mutating func postponeElection(in context: inout ComponentContext) {
    electionDue = context.now + configuration.electionTimeout * Int.random(in: 1_024..<2_048, using: &context) / 1_024
  }

  mutating func stand(isPreVote: Bool, in context: inout ComponentContext) {
    if !isPreVote { log.set(term: log.term + 1, vote: log.disk, in: &context) }
    (leader, incoming) = (nil, nil)
    campaign = Campaign(isPreVote: isPreVote, startedAt: context.now, version: context.stateVersion, supporters: [me])
    postponeElection(in: &context)
    requestVotes(in: &context)
  }

  func requestVotes(in context: inout ComponentContext) {
    guard let campaign else { return }
    let request = Message.Body.voteRequest(
      isPreVote: campaign.isPreVote, lastIndex: log.lastIndex, lastTerm: log.lastTerm)
    for name in voterNames where !campaign.supporters.contains(where: { $0.name == name }) {
      if let member = context.member(named: name) { send(request, to: member.id, in: &context) }
    }
  }

  /// Returns whether a candidate gets this replica's vote.
  mutating func vote(
    for candidate: Voter, isPreVote: Bool, last: (term: Int, index: Int), in context: inout ComponentContext
  ) -> Bool {
    guard last >= (log.lastTerm, log.lastIndex) else {
      return false
    }
    if last.index == 0, !founding.holders.isEmpty { return false }
    if isPreVote {
      return leadership == nil && leader.map { context.now - $0.heardAt >= configuration.electionTimeout } ?? true
    }
    guard log.vote == 0 || log.vote == candidate.disk else { return false }
    log.set(term: log.term, vote: candidate.disk, in: &context)
    if campaign?.isPreVote == true { campaign = nil }
    postponeElection(in: &context)
    return true
  }

  mutating func count(_ voter: Voter, isPreVote: Bool, isGranted: Bool, in context: inout ComponentContext) {
    guard let running = campaign, running.isPreVote == isPreVote, !running.supporters.contains(voter) else { return }
    if isGranted {
      campaign?.supporters.append(voter)
    } else if !isPreVote {
      // The vote may be split. A few round trips are enough to find that out.
      let roundTrip = max(context.now - running.startedAt, configuration.heartbeatInterval / 2)
      electionDue = min(electionDue, context.now + roundTrip * Double.random(in: 1...4, using: &context))
    }
  }

  /// Goes on to the next stage of a campaign that has enough votes.
  mutating func tally(in context: inout ComponentContext) {
    // A leader that forgot its term in a crash could lead that term again, with other entries.
    guard let campaign, context.writtenVersion >= campaign.version else { return }
    var first = Entry.Content.blank
    if log.lastIndex == 0 {
      let founders = voterNames.compactMap { name in campaign.supporters.last { $0.name == name } }
      guard founders.count == voterNames.count, mayFound(in: &context) else { return }
      if !campaign.isPreVote { first = found(by: founders, in: &context) }
    } else if !log.list.hasMajority(campaign.supporters.contains) {
      return
    }
    if campaign.isPreVote { return stand(isPreVote: false, in: &context) }
    log.put(Entry(term: log.term, content: first), at: log.lastIndex + 1, in: &context)
    (search, checks.group) = (LeaderSearch(), ReplicaStatus())
    leadership = Leadership(firstIndex: log.lastIndex, electedAt: context.now)
    (self.campaign, leader, tickDue) = (nil, (context.nodeID, context.now), context.now)
  }
}
