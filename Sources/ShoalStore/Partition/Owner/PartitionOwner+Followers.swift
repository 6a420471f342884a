import ShoalCore

/// How an owner learns what its followers have, and sends them the rest.
extension PartitionOwner {
  /// Interval at which the owner asks a member again which writes it has, if the member got the question and has not
  /// answered.
  static let openInterval = Duration.milliseconds(200)

  // MARK: Sessions

  /// Asks followers which writes they have, if they have not reported that yet, have ignored a patch, or have a new move.
  mutating func openFollowers(_ local: borrowing LocalReplica, in context: inout StoreContext) {
    let now = context.now
    // While the owner waits for other replicas in memory, it keeps their reports. Each may have several megabytes.
    let known = comparison.map { $0.isOfDisks ? [:] : $0.states } ?? [:]
    for place in followers.indices where known[followers[place].id] == nil || followers[place].hasNewMove {
      let id = followers[place].id
      if followers[place].hasNewMove { followers[place].interrupt() }
      if let since = followers[place].silentSince(at: now), context.checkHandled(id, allSentBy: since) {
        followers[place].interrupt()
      }
      guard followers[place].session == nil else { continue }
      if let asked = followers[place].askedAt {
        guard now >= asked + Self.openInterval, context.checkHandled(id, allSentBy: asked) else { continue }
      }
      followers[place].ask(at: now)
      open(id, move: followers[place].move, local, in: &context)
    }
  }

  /// Asks a member to follow this owner, and to report which writes it has.
  func open(_ member: NodeID, move: UInt64, _ local: borrowing LocalReplica, in context: inout StoreContext) {
    let map = StoreMessage.OwnersMap(version: context.map.version, move: move)
    context.send(.open(partition: local.number, ownerEpoch: ownerEpoch, map: map), to: member)
  }

  /// Handles a member's report on which writes it has, and begins to send the missing ones.
  mutating func begin(
    with state: ReplicaStatus, of sender: NodeID, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    guard state.ownerEpoch == ownerEpoch else { return }
    if comparison != nil {
      updateComparison { $0.note(state, of: sender) }
      return compareReplicas(&local, in: &context)
    }
    // Without a quorum, the version of a clock that was ahead would decide the merges after later splits.
    if context.hasQuorum || !isServing { highestReportedVersion = max(highestReportedVersion, state.last) }
    guard let place = place(of: sender) else { return }
    followers[place].begin(with: state, of: local.replica)
    sendParts(local, in: &context)
  }

  /// Notes that a follower has stored all patches of a session up to a number.
  mutating func confirm(
    _ patch: UInt64, session: UInt64, isPrepared: Bool, by sender: NodeID, _ local: borrowing LocalReplica,
    in context: inout StoreContext
  ) {
    if let place = place(of: sender) { followers[place].confirm(patch, session: session, isPrepared: isPrepared) }
    sendParts(local, in: &context)
  }

  /// Makes followers that may have missed messages report again which writes they have.
  mutating func interrupt(_ members: Set<NodeID>, _ local: inout LocalReplica) {
    for place in followers.indices where members.contains(followers[place].id) { followers[place].interrupt() }
    local.isBusy = true
  }

  private func place(of member: NodeID) -> Int? { followers.indices.first { followers[$0].id == member } }

  // MARK: Patches

  /// Sends changed entries to all followers.
  ///
  /// - Parameter mayWait: whether the patches may wait to leave with later ones, because no caller waits for them.
  mutating func sendPatch(
    _ entries: [(key: EntryKey, entry: StoredEntry?)], _ notes: [DeduplicatedCallResult], mayWait: Bool = false,
    _ local: borrowing LocalReplica, in context: inout StoreContext
  ) {
    var changes: [UInt8]?
    if followers.count > 1 {
      var buffer = context.node.takeBuffer()
      ReplicationBatch.write(entries, notes, to: &buffer)
      changes = buffer
    }
    for place in followers.indices {
      let patch = followers[place].patch(
        of: local.number, local.replica, entries: entries, notes: notes, round: majority.round, at: context.now)
      if let patch { context.send(patch, changes: changes, mayWait: mayWait, to: followers[place].id) }
    }
    if let changes { context.node.reuse(changes) }
  }

  /// Sends a patch without entries to each follower that `isMeant` selects. It tells the term and the settled version,
  /// and its confirmation renews the lease.
  mutating func sendEmptyPatch(
    _ local: borrowing LocalReplica, in context: inout StoreContext, to isMeant: (FollowerProgress) -> Bool
  ) {
    for place in followers.indices where isMeant(followers[place]) {
      let patch = followers[place].patch(
        of: local.number, local.replica, entries: [], notes: [], round: majority.round, at: context.now)
      if let patch { context.send(.patch(patch), to: followers[place].id) }
    }
  }

  /// Tells followers that the latest writes were acknowledged, where no later write has told them. Should they outlive
  /// this member, they can then show these writes at once, and never take them for writes that were under way.
  mutating func tellSettled(_ local: borrowing LocalReplica, in context: inout StoreContext) {
    guard context.hasQuorum else { return }
    let settled = local.replica.settled
    sendEmptyPatch(local, in: &context) { $0.isWhole && $0.toldSettled < settled }
  }

  /// Sends an empty patch to each idle follower whose move has not ended. A target whose report was lost is in another
  /// session: it ignores the patch, so the owner asks it again.
  mutating func probeTargets(_ local: inout LocalReplica, in context: inout StoreContext) {
    guard followers.contains(where: { !$0.isComplete }) else { return }
    sendEmptyPatch(local, in: &context) { !$0.isComplete && $0.isWhole && !$0.isAwaited }
    local.checkAgainSoon(in: &context)
  }

  /// Sends the next patch with missing entries to each follower that has confirmed the one before, as far as
  /// `CatchUpWindow` allows.
  mutating func sendParts(_ local: borrowing LocalReplica, in context: inout StoreContext) {
    let partition = local.number
    // Another owner may still serve and rely on the replicas as they are, so only new ones get entries meanwhile.
    let mayChangeReplicas = haveAllReplicasReported
    // A new replica may become the next owner. It has promised a former owner nothing, so it would not wait for its lease.
    let mayAddReplica = !local.mayFormerOwnerRead(in: context)
    for place in followers.indices where !followers[place].awaitsPart {
      let (id, isComplete) = (followers[place].id, followers[place].isComplete)
      context.parts.end(partition, at: id)
      guard mayChangeReplicas || followers[place].wasNew else { continue }
      guard !followers[place].isWhole, isComplete || mayAddReplica,
        !followers[place].lacksEntries || context.makeRoomForPart(to: id, isComplete: isComplete),
        let patch = followers[place].nextPart(of: partition, local.replica, at: context.now)
      else { continue }
      let size = patch.entries.reduce(0) { $0 + $1.key.count + ($1.entry?.value?.count ?? 0) }
      if size > 0 {
        context.parts.append(
          .init(partition: partition, receiver: id, isComplete: isComplete, byteCount: size, sentAt: context.now))
      }
      context.send(.patch(patch), to: id)
    }
  }
}
