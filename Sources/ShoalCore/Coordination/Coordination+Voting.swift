/// How this member votes for a coordinator: it grants a lease under an epoch, for a limited time.
extension Coordination {
  /// Handles a datagram about a coordinator's lease: a request, an answer or a release.
  ///
  /// - Returns: whether the sender lacks a majority, for which this member has a vote.
  mutating func takeLease(
    _ header: DatagramHeader, _ reader: inout ByteReader, from index: SlotIndex,
    in context: inout EngineContext
  ) throws(WireError) -> Bool {
    switch header.type {
    case .leaseRequest:
      let request = try LeaseRequest(from: &reader)
      vote(on: request, sequence: header.sequence, of: index, in: &context)
      return request.seats.names.isEmpty && !request.isHeld && hasVote(in: context)
    case .leaseAnswer:
      let answer = try LeaseAnswer(from: &reader)
      takeLeaseAnswer(answer, sequence: header.sequence, from: index, in: &context)
    case .leaseRelease:
      votes.release(try reader.readUInt64(), by: context.members.id(index))
    default: break
    }
    return false
  }

  private mutating func vote(
    on request: LeaseRequest, sequence: UInt32, of index: SlotIndex, in context: inout EngineContext
  ) {
    // A member casts a vote that it has got, whatever its own settings are.
    guard context.settings.isCoordinating, context.phase == .admitted, context.members.status(index).isLiving else {
      return
    }
    context.counters.leaseRequestsReceived += 1
    guard context.members.table.coordination.accepts(epoch: request.epoch) else {
      context.counters.rejectedJump += 1
      context.outbox.warnings.append(.epochRefused)
      return
    }
    context.members.note(epoch: request.epoch)
    guard !request.seats.names.isEmpty else {
      // A request with an empty list is no request for a vote. It only asks which voters there are.
      // With `isHeld`, it asks only for a list that a coordinator has had.
      if votes.list != nil, votes.knowsTerms || !request.isHeld {
        answerLease(.otherSeats, sequence: sequence, to: index, in: &context)
      }
      return
    }
    if request.isFirst, votes.noteFirstElection() { remember(in: &context) }
    let claimant = context.members.id(index)
    let verdict = verdict(on: request, by: claimant, in: context)
    guard verdict == .granted else {
      context.counters.leasesRefused += 1
      answerLease(verdict, sequence: sequence, to: index, in: &context)
      return
    }
    defer {
      votes.watchGrant()
      armCoordination(at: votes.own.until, for: .lease, in: &context)
    }
    if votes.grant(request, to: claimant, as: context.members.me, now: context.now) {
      writes.hold(grantTo: claimant, sequence: sequence)
      remember(in: &context)
    } else if writes.holdsGrant(to: claimant) {
      writes.hold(grantTo: claimant, sequence: sequence)
    } else {
      answerLease(.granted, sequence: sequence, to: index, in: &context)
    }
  }

  /// Returns how this member votes on a lease request, which may come from this member itself.
  func verdict(on request: LeaseRequest, by claimant: NodeID, in context: borrowing EngineContext)
    -> LeaseVerdict
  {
    guard !context.isIsolated, !context.isProvingLinks, !context.cluster.isOutnumbered else { return .abstains }
    guard !request.seats.names.isEmpty, !context.cluster.isForeign(request.seats.cluster) else { return .notSeated }
    return votes.own.verdict(
      on: request, by: claimant, seat: context.members.me.nameHash, rule: listRule(in: context),
      listsAreDrawn: context.settings.voters == nil,
      followed: (terms.highestEpoch, reign?.coordinator), now: context.now)
  }

  /// Sends this member's vote to the candidate, now that the vote is saved to disk.
  mutating func sendRememberedGrant(in context: inout EngineContext) {
    guard let grant = writes.takeGrant() else { return }
    if let index = context.members.find(grant.claimant), context.members.status(index).isLiving {
      answerLease(.granted, sequence: grant.sequence, to: index, in: &context)
    }
  }

  private mutating func answerLease(
    _ verdict: LeaseVerdict, sequence: UInt32, to index: SlotIndex, in context: inout EngineContext
  ) {
    if verdict == .granted { context.counters.leasesGranted += 1 }
    let answer = LeaseAnswer(
      verdict, epoch: context.members.highestEpoch, isBlank: votes.grantsAsBlank, owners: votes.owners,
      seats: votes.list, absentNames: verdict == .otherSeats ? votes.names.absent(in: context) : [])
    sendLease(.leaseAnswer, sequence: sequence, to: index, in: &context) { answer.write(to: &$0) }
  }

  mutating func sendLease(
    _ type: DatagramType, sequence: UInt32, to index: SlotIndex, expectsAnswer: Bool = true,
    in context: inout EngineContext,
    _ write: (inout [UInt8]) -> Void
  ) {
    let start = context.outbox.bytes.count
    DatagramHeader(bare: type, sequence: sequence).write(to: &context.outbox.bytes)
    write(&context.outbox.bytes)
    routes.send(from: start, to: index, isRequest: type == .leaseRequest && expectsAnswer, in: &context)
  }

  // MARK: Saving votes and claims to disk

  /// Asks the driver to save the coordination state, which a restart must not lose. `memoryKept` is called once it is
  /// on disk, or at once if this member has no state file.
  mutating func remember(in context: inout EngineContext) {
    votes.updateNames(in: context)
    guard context.settings.remembers else {
      memoryKept(writes.version, in: &context)
      return
    }
    var memory = DurableVoteState()
    memory.highestEpoch = context.members.highestEpoch
    memory.grantedEpoch = votes.own.epoch
    memory.grantedTo = votes.own.claimant
    memory.isBlank = votes.grantsAsBlank
    memory.owners = votes.owners
    memory.followedEpoch = terms.highestEpoch
    (memory.seats, memory.voterNames) = (votes.list, votes.names.all)
    // Without its voters, a member could neither elect a coordinator nor found its cluster again.
    if context.settings.keepsClusterUID, votes.list != nil { memory.cluster = context.cluster.uid }
    // Without a UID, the next process may join another cluster, whose stores have lost nothing.
    if memory.cluster != nil { memory.storesEpoch = partitions.storesEpoch }
    memory.mayHaveHadMap = partitions.mayHaveHadMap || context.members.me.runsPlacement || votes.hasInheritedVote
    memory.origin = context.members.me.origin
    memory.history = terms.history.reigns
    // Terms that this member has followed without a quorum must not count as terms of its quorum after a restart.
    memory.hasQuorum = context.settings.quorum != .none && (votes.knowsTerms || terms.highestEpoch == 0)
    memory.leaseTime = votes.own.leaseTime
    context.outbox.memory = (writes.nextVersion(), memory)
  }

  /// Sends the votes and claims that had to wait until the latest coordination state was saved.
  mutating func memoryKept(_ version: UInt64, in context: inout EngineContext) {
    guard writes.saved(version) else { return }
    sendRememberedGrant(in: &context)
    publishRememberedClaim(in: &context)
    beginRememberedLease(in: &context)
    // This member's own vote for a changed list of voters, or for a transfer, counts from the next round on.
    if context.settings.remembers, lease?.awaitsOwnVote(of: context.members.me.nameHash) == true {
      role.updateLease { [now = context.now] in $0.nextRound = now }
      armCoordination(at: context.now, in: &context)
    }
  }
}
