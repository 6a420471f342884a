import ShoalCore

/// How the owner of a partition carries out calls.
extension PartitionOwner {
  mutating func serve(
    _ call: StoreCall, for caller: NodeID, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    let verdict = StoreVerdict(sending: call.sending)
    if call.operation == .getNearest, comparison == nil, local.isListedAsComplete(in: context) {
      return context.answer(call.number, of: caller, .found(read(call.key, local, in: &context)), verdict)
    }
    // Another owner may have carried out a call that was made under an earlier map.
    let isOfThisTerm = call.map >= ownerEpoch
    guard isOfThisTerm, isServing || isSettledRead(call, local) else {
      // An earlier attempt of a repeated call may be on the disk of an absent replica, so its refusal is not certain.
      let isAlone = isFrozen && call.operation.isChange && !call.isRepeated
      return context.answer(call.number, of: caller, .notApplied(isAlone ? .tooFewCopies : .notReady), verdict)
    }
    if call.operation.isOfOneEntry, let hot = context.hotKeys.note(call.key, at: context.now) {
      context.observer?.fail(.hotKey(hot.text))
    }
    let id = StoreCallID(caller: caller, number: call.number)
    let isForMajority = call.operation.isAnsweredByMajority
    if isForMajority {
      local.replica.beginMajorityAnswers()
      majority.demand.noteCall(at: context.now)
    }
    if let note = local.replica.results[id] {
      return answer(
        id, note.outcome, .ofAllAttempts, needs: .write(note.version), isForMajority: isForMajority, &local,
        in: &context)
    }
    if local.replica.mayHaveForgotten(call, at: context.now) {
      return answer(id, .notApplied(.forgotten), verdict, needs: .nothing, &local, in: &context)
    }
    carryOut(call, as: id, &local, in: &context)
  }

  private mutating func carryOut(
    _ call: StoreCall, as id: StoreCallID, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    let verdict = StoreVerdict(sending: call.sending)
    switch call.operation {
    case .get, .getNearest, .getByMajority:
      let entry = read(call.key, local, in: &context)
      answerRead(call, with: .found(entry), for: id, &local, in: &context)
    case .set(let value, let life, let traits, let condition):
      set(call, to: value, life: life, traits: traits, condition, for: id, &local, in: &context)
    case .raise(let floor):
      if makeRoom(for: nil, under: call.key, local, in: &context) == nil { local.replica.noteVersion(floor) }
      set(call, to: nil, life: nil, traits: [], .always, for: id, &local, in: &context)
    case .update(let update): enqueue(update, for: call, as: id, local, in: &context)
    case .list(let position, let waits):
      list(call.key, after: position, waits: waits, for: id, &local, in: &context)
    case .compare(let lineage) where context.hasQuorum:
      // The caller deletes its replica after this answer.
      let common = local.replica.lineage.lastKnownVersion(sharedWith: lineage)
      answer(id, .done(version: common), verdict, needs: .write(local.replica.last), &local, in: &context)
    case .compare(let lineage):
      let common = local.replica.lineage.lastVersion(sharedWith: lineage)
      answer(id, .done(version: common), verdict, needs: .nothing, &local, in: &context)
    case .merge(let entry, let common): merge(entry, changedAfter: common, for: call, as: id, &local, in: &context)
    }
  }

  // MARK: Reads

  /// Whether a frozen owner may answer a call before it serves: the call reads an entry that all complete replicas have.
  /// A frozen owner cannot begin its term, since an absent replica may go on without this member.
  private func isSettledRead(_ call: StoreCall, _ local: borrowing LocalReplica) -> Bool {
    guard isFrozen, comparison == nil else { return false }
    guard call.operation == .get || call.operation == .getByMajority else { return false }
    return local.replica.isSettled(call.key)
  }

  /// Returns an entry as a caller gets it, and counts that as a use of the entry.
  private func read(_ key: EntryKey, _ local: borrowing LocalReplica, in context: inout StoreContext) -> StoredEntry? {
    guard let entry = local.living(key, at: context.now) else { return nil }
    if entry.traits.contains(.isEvictable) { context.evictables.noteUse(of: key) }
    return entry.leaving(at: context.now)
  }

  /// Answers a call that has seen the present state of its entry, and has changed nothing.
  private mutating func answerRead(
    _ call: StoreCall, with outcome: StoreOutcome, for id: StoreCallID, _ local: inout LocalReplica,
    in context: inout StoreContext
  ) {
    let isForMajority = call.operation.isAnsweredByMajority
    let version = isForMajority ? local.replica.version(of: call.key) : local.replica.versionToShow(call.key)
    let verdict = StoreVerdict(sending: call.sending)
    answer(id, outcome, verdict, needs: .read(version), isForMajority: isForMajority, &local, in: &context)
  }

  // MARK: Writes

  private mutating func set(
    _ call: StoreCall, to value: [UInt8]?, life: Duration?, traits: EntryFlags, _ condition: StoreCondition,
    for id: StoreCallID, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    guard condition.holds(for: local.living(call.key, at: context.now)) else {
      return answerRead(call, with: .notApplied(.conditionFailed), for: id, &local, in: &context)
    }
    if let refusal = makeRoom(for: value, under: call.key, local, in: &context) {
      return answer(
        id, .notApplied(refusal), StoreVerdict(sending: call.sending), needs: .nothing, &local, in: &context)
    }
    let kept = traits.subtracting(.isAnsweredAtOnce).subtracting(.isAnsweredByMajority)
    let entry = nextEntry(value, life: life, traits: kept, local, in: context)
    let note = DeduplicatedCallResult(call: id, answeredBelow: call.answeredBelow, version: entry.version)
    // The caller has chosen an answer from the owner alone, and accepts that a failover loses the write.
    let isAnsweredAtOnce = traits.contains(.isAnsweredAtOnce)
    write(entry, under: call.key, for: [note], mayWait: isAnsweredAtOnce, &local, in: &context)
    let need: AnswerRule.Need = isAnsweredAtOnce ? .ownerOnly : .write(entry.version)
    let isForMajority = traits.contains(.isAnsweredByMajority)
    answer(id, note.outcome, .ofAllAttempts, needs: need, isForMajority: isForMajority, &local, in: &context)
  }

  /// Merges a write from another side of a split. If this side has changed the entry as well, the application decides;
  /// without a rule of the application, the later write wins.
  private mutating func merge(
    _ entry: StoredEntry, changedAfter common: UInt64, for call: StoreCall, as id: StoreCallID,
    _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    let verdict = StoreVerdict(sending: call.sending)
    let stored = local.replica.entries[call.key]
    let isConflict = stored.map { $0.version > common && !$0.traits.contains(.hasExpired) } ?? false
    // The version in which the entry was last changed, here or on a third side.
    let changed = stored.map { local.replica.origins[$0.version] ?? $0.version } ?? 0
    // Two sides that write at the same time by their clocks give equal versions to different values.
    let isOther = changed != entry.version || stored?.version == changed && stored?.value != entry.value
    if isConflict, isOther, let rule = context.observer?.conflictRule(for: call.key) {
      let change = SplitBrainChange(
        value: entry.value, isLater: entry.version > changed, life: entry.value == nil ? nil : entry.end)
      let update = StoreReadModifyWrite(name: rule, argument: change.bytes)
      return enqueue(update, for: call, as: id, local, in: &context)
    }
    if isConflict, changed >= entry.version {
      let outcome = changed == entry.version ? StoreOutcome.done(version: changed) : .replied([])
      return answer(id, outcome, verdict, needs: .write(local.replica.versionToShow(call.key)), &local, in: &context)
    }
    if let refusal = makeRoom(for: entry.value, under: call.key, local, in: &context) {
      // Members that keep entries on disk may get their replicas only after both sides of a split have merged.
      let isExcused = refusal == .tooFewCopies && context.isOnDisk
      guard isExcused else { return answer(id, .notApplied(refusal), verdict, needs: .nothing, &local, in: &context) }
    }
    let merged = nextEntry(entry.value, life: entry.end, traits: entry.traits, local, in: context)
    let note = DeduplicatedCallResult(
      call: id, answeredBelow: call.answeredBelow, version: merged.version, reply: isConflict ? [] : nil)
    local.replica.noteOrigin(entry.version, of: merged.version)
    write(merged, under: call.key, for: [note], &local, in: &context)
    answer(id, note.outcome, .ofAllAttempts, needs: .write(merged.version), &local, in: &context)
  }
}
