import ShoalCore

/// How the owner of a partition carries out calls.
extension LocalPartition {
  mutating func serve(_ call: StoreCall, for caller: NodeID, in context: inout StoreContext) {
    if tell(call, to: caller, in: &context) { return }
    let verdict = StoreVerdict(sending: call.sending)
    if call.operation == .getNearest, owner.map({ $0.comparison == nil }) ?? holder.isWhole,
      context.map.partitions[number].holders.contains(context.nodeID)
    {
      let entry = living(call.key, at: context.now)?.leaving(at: context.now)
      if owner != nil, entry?.traits.contains(.isEvictable) == true { context.evictables.noteUse(of: call.key) }
      return context.answer(call.number, of: caller, .found(entry), verdict)
    }
    guard let ownerEpoch = owner?.ownerEpoch else {
      return context.answer(call.number, of: caller, .notApplied(.notOwner), verdict)
    }
    // Refuses calls from before this member became the owner: another owner may have carried them out.
    guard owner?.isServing == true || isSettledRead(call), call.map >= ownerEpoch else {
      // An earlier attempt of a repeated call may be on the disk of an absent replica, so its refusal is not certain.
      let isAlone = owner?.isFrozen == true && call.operation.isChange && !call.isRepeated
      return context.answer(call.number, of: caller, .notApplied(isAlone ? .tooFewCopies : .notReady), verdict)
    }
    if call.operation.isOfOneEntry, let hot = context.hotKeys.note(call.key, at: context.now) {
      context.observer?.fail(.hotKey(hot.text))
    }
    let id = StoreCallID(caller: caller, number: call.number)
    let isForMajority = call.operation.isAnsweredByMajority
    if isForMajority {
      replica.beginMajorityAnswers()
      owner?.noteMajorityCall(at: context.now)
    }
    if let note = replica.results[id] {
      return answer(
        id, note.outcome, .ofAll, after: note.version, isReading: false, isForMajority: isForMajority, in: &context)
    }
    if replica.mayHaveForgotten(call, at: context.now) {
      return answer(id, .notApplied(.forgotten), verdict, after: 0, isReading: false, in: &context)
    }
    switch call.operation {
    case .get, .getNearest, .getByMajority:
      let entry = living(call.key, at: context.now)
      if entry?.traits.contains(.isEvictable) == true { context.evictables.noteUse(of: call.key) }
      let outcome = StoreOutcome.found(entry?.leaving(at: context.now))
      answerRead(call, with: outcome, for: id, in: &context)
    case .set(let value, let life, let traits, let condition):
      set(call, to: value, life: life, traits: traits, condition, for: id, in: &context)
    case .raise(let floor):
      if refusal(of: nil, for: call.key, in: &context) == nil { replica.noteVersion(floor) }
      set(call, to: nil, life: nil, traits: [], .always, for: id, in: &context)
    case .update(let update):
      wait(
        .init(call: id, sending: call.sending, answeredBelow: call.answeredBelow, update: update), of: call.key,
        in: &context)
    case .list: list(call, for: caller, in: &context)
    case .compare(let lineage) where context.hasQuorum:
      // The caller deletes its replica after this answer.
      let common = replica.lineage.lastKnownVersion(sharedWith: lineage)
      answer(id, .done(version: common), verdict, after: replica.last, isReading: false, in: &context)
    case .compare(let lineage):
      let common = replica.lineage.lastVersion(sharedWith: lineage)
      answer(id, .done(version: common), verdict, after: 0, isReading: false, in: &context)
    case .merge(let entry, let common): merge(entry, changedAfter: common, for: call, by: id, in: &context)
    }
  }

  /// Whether a call reads an entry that all complete replicas have. An owner without a second holder answers only such
  /// calls: it cannot begin its term, since an absent replica may go on without this member.
  private func isSettledRead(_ call: StoreCall) -> Bool {
    [.get, .getByMajority].contains(call.operation) && owner?.isFrozen == true && owner?.comparison == nil
      && replica.entries[call.key]?.version ?? 0 <= replica.settled
  }

  private mutating func set(
    _ call: StoreCall, to value: [UInt8]?, life: Duration?, traits: EntryFlags, _ condition: StoreCondition,
    for id: StoreCallID, in context: inout StoreContext
  ) {
    let verdict = StoreVerdict(sending: call.sending)
    guard condition.holds(for: living(call.key, at: context.now)) else {
      return answerRead(call, with: .notApplied(.conditionFailed), for: id, in: &context)
    }
    if let refusal = refusal(of: value, for: call.key, in: &context) {
      return answer(id, .notApplied(refusal), verdict, after: 0, isReading: false, in: &context)
    }
    let note = DeduplicatedCallResult(call: id, answeredBelow: call.answeredBelow, version: nextVersion(in: context))
    let isAnsweredAtOnce = traits.contains(.isAnsweredAtOnce)
    let kept = traits.subtracting(.isAnsweredAtOnce).subtracting(.isAnsweredByMajority)
    context.isGathering = isAnsweredAtOnce
    change(call.key, to: value, life: life, traits: kept, for: [note], in: &context)
    context.isGathering = false
    let after = isAnsweredAtOnce ? 0 : note.version
    answer(
      id, note.outcome, .ofAll, after: after, isReading: false,
      isForMajority: traits.contains(.isAnsweredByMajority), in: &context)
  }

  /// Lists this member's entries for a new owner with an older disk. They do not change meanwhile.
  ///
  /// - Returns: whether the call came from a new owner for this purpose.
  private mutating func tell(_ call: StoreCall, to owner: NodeID, in context: inout StoreContext) -> Bool {
    guard case .list(let position, waits: false) = call.operation, call.key == "", !call.needsOwner, self.owner == nil,
      holder.leader?.id == owner, holder.session != 0
    else { return false }
    let page = replica.page(of: call.key, after: position, at: context.now, withEnded: true)
    context.answer(call.number, of: owner, .listed(page), .ofAll)
    return true
  }

  /// Merges a change from another side of a split. If this side has changed the entry as well, the application decides;
  /// without a rule of the application, the later change wins.
  private mutating func merge(
    _ entry: StoredEntry, changedAfter common: UInt64, for call: StoreCall, by id: StoreCallID,
    in context: inout StoreContext
  ) {
    let verdict = StoreVerdict(sending: call.sending)
    let stored = replica.entries[call.key]
    let isConflict = stored.map { $0.version > common && !$0.traits.contains(.hasExpired) } ?? false
    // The version in which the entry was last changed, here or on a third side.
    let changed = stored.map { replica.origins[$0.version] ?? $0.version } ?? 0
    // Two sides that write at the same time by their clocks give equal versions to different values.
    let isOther = changed != entry.version || stored?.version == changed && stored?.value != entry.value
    if isConflict, isOther, let rule = context.observer?.conflictRule(for: call.key) {
      let change = SplitBrainChange(
        value: entry.value, isLater: entry.version > changed, life: entry.value == nil ? nil : entry.end)
      let update = StoreReadModifyWrite(name: rule, argument: change.bytes)
      return wait(
        .init(call: id, sending: call.sending, answeredBelow: call.answeredBelow, update: update), of: call.key,
        in: &context)
    }
    if isConflict, changed >= entry.version {
      let outcome = changed == entry.version ? StoreOutcome.done(version: changed) : .replied([])
      return answer(
        id, outcome, verdict, after: observed(call.key, in: context), isReading: false, in: &context)
    }
    // Members that keep entries on disk may get their copies only after the merge of both sides of a split. The change
    // is therefore accepted although copies are missing.
    let refusal = refusal(of: entry.value, for: call.key, in: &context)
    if let refusal, refusal != .tooFewCopies || !context.isOnDisk {
      return answer(id, .notApplied(refusal), verdict, after: 0, isReading: false, in: &context)
    }
    let note = DeduplicatedCallResult(
      call: id, answeredBelow: call.answeredBelow, version: nextVersion(in: context), reply: isConflict ? [] : nil)
    replica.noteOrigin(entry.version, of: note.version)
    change(call.key, to: entry.value, life: entry.end, traits: entry.traits, for: [note], in: &context)
    answer(id, note.outcome, .ofAll, after: note.version, isReading: false, in: &context)
  }
}

/// How the owner of a partition changes entries, sends the changes to the other copies, and answers when all copies
/// have them.
extension LocalPartition {
  // MARK: Changes of entries

  mutating func change(
    _ key: EntryKey, to value: [UInt8]?, life: Duration?, traits: EntryFlags, for notes: [DeduplicatedCallResult],
    in context: inout StoreContext
  ) {
    let end = value == nil ? Self.endOfRemoved(at: context.now) : life.map { context.now + $0 }
    let entry = StoredEntry(value: value, version: nextVersion(in: context), end: end, traits: traits)
    change(key, to: entry, for: notes, in: &context)
  }

  /// The version of the next change. It follows the clock, so that changes from two sides of a split can be ordered.
  func nextVersion(in context: borrowing StoreContext) -> UInt64 {
    max(replica.last + 1, min(context.node.wallMilliseconds, 1 << 50) << 10)
  }

  /// Changes an entry here, and sends the change to all other copies.
  mutating func change(
    _ key: EntryKey, to entry: StoredEntry, for notes: [DeduplicatedCallResult], in context: inout StoreContext
  ) {
    if !context.hasQuorum { replica.keepFormer(key) }
    replica.put(entry, for: key)
    keep(key, in: &context)
    if entry.value != nil, entry.traits.contains(.isEvictable) {
      context.evictables.append(key, in: number, size: PartitionReplica.size(of: entry, key))
    } else {
      context.evictables.remove(key)
    }
    for note in notes { replica.note(note) }
    noteEnd(of: entry, key, in: &context)
    send([(key, entry.leaving(at: context.now))], notes, in: &context)
  }

  mutating func evict(_ key: EntryKey, in context: inout StoreContext) {
    replica.take(nil, for: key)
    keep(key, in: &context)
    send([(key, nil)], [], in: &context)
  }

  /// Why the owner refuses a value; nil when it accepts the value. If the value needs room, this evicts other entries.
  func refusal(of value: [UInt8]?, for key: EntryKey, in context: inout StoreContext) -> StoreRefusal? {
    guard owner?.inSyncCount ?? 0 >= context.leastCopies, owner?.isFrozen == false else { return .tooFewCopies }
    let stored = replica.entries[key]
    let next = StoredEntry(value: value, version: 0)
    let growth = PartitionReplica.size(of: next, key) - (stored.map { PartitionReplica.size(of: $0, key) } ?? 0)
    guard growth > 0, value != nil else { return nil }
    let excess = context.byteCount + growth - context.settings.byteLimit
    if excess <= 0 || context.evict(excess, besides: key) { return nil }
    // Locks and consumers are what empties a full store, so they have room beyond the limit.
    let isReserved = key.hasPrefix("locks/") || key.hasPrefix("shoal.topics.consumers/")
    return isReserved && excess <= context.settings.byteLimit / 64 ? nil : .full
  }

  // MARK: Answers to callers

  /// The version that all copies must have before an entry is returned to a caller. A change that a copy lacks could
  /// still be lost.
  func observed(_ key: EntryKey, in context: borrowing StoreContext) -> UInt64 {
    let isSettled = (replica.entries[key]?.version ?? 0) <= replica.settled
    return isSettled ? 0 : replica.last
  }

  /// Answers a call that has seen the present state of its entry, and has changed nothing.
  private mutating func answerRead(
    _ call: StoreCall, with outcome: StoreOutcome, for id: StoreCallID, in context: inout StoreContext
  ) {
    let isForMajority = call.operation.isAnsweredByMajority
    let version = isForMajority ? replica.entries[call.key]?.version ?? 0 : observed(call.key, in: context)
    answer(
      id, outcome, StoreVerdict(sending: call.sending), after: version, isReading: true,
      isForMajority: isForMajority, in: &context)
  }

  /// Answers a call once all copies have the changes that the answer depends on.
  ///
  /// - Parameter isForMajority: whether a majority of the copies is enough.
  mutating func answer(
    _ id: StoreCallID, _ outcome: StoreOutcome, _ verdict: StoreVerdict, after version: UInt64,
    isReading: Bool,
    isForMajority: Bool = false, in context: inout StoreContext
  ) {
    let readiness = owner?.readiness(
      after: version, isReading: isReading, settled: replica.settled,
      isPermitted: context.isPermitted, at: context.now)
    guard readiness != .ready else { return context.answer(id.number, of: id.caller, outcome, verdict) }
    let answer = PartitionOwner.WaitingAnswer(
      call: id, outcome: outcome, verdict: verdict, after: version, isReading: isReading, begun: context.now)
    owner?.wait(with: answer, forMajority: isForMajority)
    context.sendGathered()
    settle(in: &context)
  }

  /// Sends answers that no longer have to wait, and begins to serve once all copies have all entries.
  mutating func settle(in context: inout StoreContext) {
    if let version = owner?.settledVersion(last: replica.last, &records, in: context.node), version > replica.settled {
      replica.settle(version)
      if context.isOnDisk { records.noteState(isOutdated: true) }
      answerLists(in: &context)
    }
    beginToServe(in: &context)
    answerWaiting(in: &context)
    answerByMajority(in: &context)
    guard owner?.isBusy == true || !records.isEmpty else { return }
    isBusy = true
    context.wake(after: StoreSettings.pause)
  }

  private mutating func answerWaiting(in context: inout StoreContext) {
    while let next = owner?.nextAnswer {
      let readiness = owner?.readiness(
        after: next.after, isReading: next.isReading, settled: replica.settled, isPermitted: context.isPermitted,
        at: context.now)
      guard readiness == .ready else {
        if readiness == .needsLease { renewLease(in: &context) }
        return
      }
      owner?.popAnswer()
      context.answer(next.call.number, of: next.call.caller, next.outcome, next.verdict)
    }
  }

  /// Begins to answer calls once all copies have this member's entries and no former owner serves any more.
  private mutating func beginToServe(in context: inout StoreContext) {
    guard let ownerEpoch = owner?.ownerEpoch, owner?.isReadyToServe == true else { return }
    let isBound = holder.isBound(besides: context.nodeID, at: context.now)
    guard !isBound else { return }
    guard let first = owner?.firstVersion else {
      beginTerm(ownerEpoch, in: &context)
      return beginToServe(in: &context)
    }
    records.noteWritten(in: context.node)
    guard records.writtenVersion >= first else { return }
    owner?.beginToServe()
    records.endGaps()
    for (key, size) in replica.evictables { context.evictables.append(key, in: number, size: size) }
    for key in replica.endedKeys(at: context.now) {
      guard let entry = replica.entries[key] else { continue }
      finish(entry, key, in: &context)
    }
  }

  /// Gives this owner's term a version of its own, and writes it to the disks of all copies before a call is answered.
  /// After a restart of all members, these disks thus count as later than the disk of a member that missed the term.
  /// Otherwise, unconfirmed changes on that disk would return, although callers have been told that they were not made.
  private mutating func beginTerm(_ ownerEpoch: PlacementMap.Version, in context: inout StoreContext) {
    // A coordinator's epoch follows the clock, so versions start above all that an earlier cluster may have assigned.
    // A former owner whose clock was ahead may have begun its term above the latest change here. New changes below that
    // would count as present in all copies at once.
    let first = max(replica.end + 1, min(ownerEpoch.epoch, 1 << 50) << 10)
    replica.noteVersion(first)
    // All copies have every change before this version, and the version itself belongs to no change.
    replica.settle(first)
    replica.completeReach()
    replica.keepResults(since: ownerEpoch)
    keepState(in: &context)
    if context.isOnDisk { records.append(first, in: context.node) }
    owner?.beginTerm(at: first)
    send([], [], in: &context)
  }

  // MARK: Messages to members with other copies

  /// Tells copies that the latest changes were acknowledged, where no later change has told them. Should they outlive
  /// this member, they can then show these changes at once, and never take them for writes that were under way.
  mutating func tellSettled(in context: inout StoreContext) {
    guard context.hasQuorum else { return }
    let settled = replica.settled
    send([], [], to: { $0.isWhole && $0.toldSettled < settled }, in: &context)
  }

  private mutating func renewLease(in context: inout StoreContext) {
    let now = context.now
    send([], [], to: { $0.isInSync && $0.leaseEnd <= now && !$0.isRenewing(at: now) }, in: &context)
  }

  mutating func send(
    _ entries: [(key: EntryKey, entry: StoredEntry?)], _ notes: [DeduplicatedCallResult],
    to isMeant: (FollowerProgress) -> Bool = { _ in true },
    in context: inout StoreContext
  ) {
    owner?.sendPatches(of: number, replica, entries: entries, notes: notes, to: isMeant, in: &context)
  }

  /// Asks the other members that have or get a copy which changes they have.
  mutating func openFollowers(in context: inout StoreContext) {
    guard let ownerEpoch = owner?.ownerEpoch, let members = owner?.followersToOpen(in: &context) else { return }
    for id in members { context.send(.open(partition: number, ownerEpoch: ownerEpoch), to: id) }
  }

  /// Handles a member's report on which changes it has, and begins to send the missing ones.
  mutating func begin(with state: ReplicaStatus, of sender: NodeID, in context: inout StoreContext) {
    guard owner?.ownerEpoch == state.ownerEpoch else { return }
    if owner?.comparison != nil {
      owner?.updateComparison { $0.note(state, of: sender) }
      return compareDisks(in: &context)
    }
    // New changes get higher versions than any copy has, since a version must not be assigned twice.
    if owner?.isServing == false { replica.noteVersion(state.last) }
    guard owner?.followers.contains(where: { $0.id == sender }) == true else { return }
    let (missing, isReset) = replica.missing(at: state)
    owner?.update(sender) {
      $0.begin(session: state.session, missing: missing, isReset: isReset, sample: state.sample)
    }
    sendParts(in: &context)
  }

  /// Notes that a member has applied all patches (messages with changed entries) up to a number.
  mutating func confirm(
    _ patch: UInt64, session: UInt64, isPrepared: Bool, by sender: NodeID, in context: inout StoreContext
  ) {
    owner?.update(sender) { $0.confirm(patch, session: session, isPrepared: isPrepared) }
    sendParts(in: &context)
    settle(in: &context)
  }

  mutating func sendParts(in context: inout StoreContext) { owner?.sendParts(of: number, replica, in: &context) }

  /// Makes members that may have missed messages report again which changes they have.
  mutating func interrupt(_ members: Set<NodeID>) {
    guard owner != nil else { return }
    for id in members { owner?.update(id) { $0.interrupt() } }
    isBusy = true
  }
}
