/// Merges received updates into the member list. `UpdatePrecedence` decides whether an update replaces what this member
/// knows. Only a death that comes by anti-entropy is not believed at once, since it may be from a network partition.
///
/// Most received updates are known already. They are recognized before they are decoded, so that they cost no
/// allocation.
extension Engine {
  /// Merges one received update. Decodes it only when it tells something new.
  ///
  /// If the NodeID and the incarnation show that an update is old, the bytes after them are not read, even if they are
  /// malformed.
  ///
  /// - Returns: true when the update reports a member as alive that this one knows as dead or left, so that the sender
  ///   should be told.
  mutating func merge(_ received: borrowing ReceivedUpdate, from origin: UpdateOrigin) throws(WireError) -> Bool {
    if received.claim.id == context.members.me.id {
      if received.kind != .left {
        try mergeOwn(received)
        return false
      }
    } else if let index = context.members.find(received.claim.id) {
      if checkStale(received, at: index) {
        context.counters.updatesStale += 1
        guard received.kind == .alive, !context.members.status(index).isLiving else { return false }
        guard isBuriedAlone(index) else { return true }
        // This member declared the reported one dead while it was cut off itself, so the death is doubtful. The ping
        // tells the reported member of it. If that member lives, it refutes its death.
        context.ping(index, for: .heal, timeout: context.settings.probeTimeout)
        return false
      }
    } else if received.kind != .alive {
      // Ignore reports that an unknown process is suspected, dead or gone.
      if received.kind == .left { context.counters.updatesStale += 1 }
      return false
    }
    return merge(try received.decoded(sharing: context.interner), from: origin)
  }

  /// Merges a newer version of a record, sent as its differences from the older one. If this member does not know the
  /// older version, the update is skipped.
  mutating func merge(_ change: borrowing MemberRecordDelta, from origin: UpdateOrigin) throws(WireError) {
    guard change.claim.id != context.members.me.id, let index = context.members.find(change.claim.id) else { return }
    let older = context.members.record(index)
    guard change.claim.incarnation > older.incarnation else {
      context.counters.updatesStale += 1
      return
    }
    guard let body = change.body(from: older) else {
      context.counters.changesWithoutBase += 1
      return
    }
    let newer =
      if let interner = context.interner {
        try interner.record(change.claim, body: body.rawSpan)
      } else {
        try MemberRecord(id: change.claim.id, incarnation: change.claim.incarnation, body: body.rawSpan)
      }
    _ = merge(.alive(newer), from: origin)
  }

  /// Merges one update into the member list, and passes the change to all parts of the engine.
  mutating func merge(_ update: MembershipUpdate, from origin: UpdateOrigin) -> Bool {
    defer { followChanges() }
    switch update {
    case .alive(let offered): return mergeRecord(offered, from: origin)
    case .suspect(let claim, let evidence):
      if claim.id == context.members.me.id {
        refuteSuspicion(of: claim.incarnation)
      } else {
        mergeAccusation(claim, status: .suspect, evidence: evidence, from: origin)
      }
    case .dead(let claim, let evidence):
      if claim.id == context.members.me.id {
        refute(accused: claim.incarnation, asDead: true)
      } else {
        mergeAccusation(claim, status: .dead, evidence: evidence, from: origin)
      }
    case .left(let claim, let reason):
      if claim.id == context.members.me.id { mergeOwnEnd(reason) } else { mergeEnd(claim, reason, from: origin) }
    }
    return false
  }

  // MARK: Updates that have overtaken others

  /// Keeps an update of a broadcast tree for later if what it builds on has not arrived yet. Returns whether it does.
  mutating func keepIfEarly(
    _ field: borrowing ReceivedField, about subject: NodeID, base: UInt64?, from origin: UpdateOrigin
  ) -> Bool {
    guard origin.source == .tree || origin.source == .handover, subject != context.members.me.id,
      EarlyUpdates.isEarly(subject, base: base, in: context)
    else { return false }
    dissemination.early.keep(field, about: subject, base: base, from: origin, in: &context)
    return true
  }

  /// Merges the kept updates that apply by now.
  mutating func mergeEarlyUpdates() {
    while let early = dissemination.early.takeReady(in: &context) {
      let bytes = early.bytes
      do throws(WireError) {
        if early.base == nil {
          _ = try merge(try ReceivedUpdate(from: bytes.rawSpan), from: early.origin)
        } else {
          try merge(try MemberRecordDelta(from: bytes.rawSpan), from: early.origin)
        }
      } catch {
        context.counters.rejectedMalformedDatagram += 1
      }
    }
  }

  // MARK: Updates about this member

  private mutating func mergeOwn(_ received: borrowing ReceivedUpdate) throws(WireError) {
    // A record of this member has arrived with a higher incarnation than its own, although this member did not write
    // it. Refute it like an accusation, by an even higher incarnation.
    guard received.kind != .alive || received.claim.incarnation > context.members.me.incarnation else { return }
    var asDead = received.kind == .dead
    // If the accuser was cut off itself, this member refutes its death at once, without showing a stable connection
    // first.
    if asDead, case .dead(_, let evidence) = try received.decoded(sharing: context.interner),
      evidence.paths.contains(.alone)
    {
      asDead = false
      context.outbox.warnings.append(.returnedFromDeath)
    }
    let incarnation = received.claim.incarnation
    if received.kind == .suspect {
      refuteSuspicion(of: incarnation)
    } else {
      refute(accused: incarnation, asDead: asDead)
    }
    followChanges()
  }

  /// Refutes a suspicion, unless this member is waiting to return from the dead. The new record would end that wait.
  private mutating func refuteSuspicion(of incarnation: UInt64) {
    if !context.isProvingLinks { refute(accused: incarnation) }
  }

  private mutating func refute(accused incarnation: UInt64, asDead: Bool = false) {
    detector.refute(accused: incarnation, asDead: asDead, endsReign: coordination.role.isSuspended, in: &context)
  }

  private mutating func mergeOwnEnd(_ reason: LeaveReason) {
    guard context.phase == .admitted else { return }
    if reason == .evicted { leave(for: reason) } else { stop(.left(reason)) }
  }

  // MARK: Records of living members

  private mutating func mergeRecord(_ offered: MemberRecord, from origin: UpdateOrigin) -> Bool {
    guard offered.id != context.members.me.id else {
      if offered.incarnation > context.members.me.incarnation { refute(accused: offered.incarnation) }
      return false
    }
    guard IncarnationJumpLimit.isAcceptable(from: context.members.table.highestSeniority, to: offered.seniority),
      offered.seniority > 0
    else {
      context.counters.rejectedJump += 1
      return false
    }
    guard context.proofs?.accepts(offered) != false else {
      context.counters.rejectedConflictingRecord += 1
      return false
    }
    guard !rejectIfForeign(offered) else { return false }
    guard let index = context.members.find(offered.id) else {
      guard !context.members.table.isEvicted(offered.id) else {
        answerEvicted(offered, told: origin.teller)
        return true
      }
      mergeNewcomer(offered, from: origin)
      return false
    }
    guard IncarnationJumpLimit.isAcceptable(from: context.members.incarnation(index), to: offered.incarnation) else {
      context.counters.rejectedJump += 1
      return false
    }
    let precedence = UpdatePrecedence(status: .alive, incarnation: offered.incarnation)
    guard precedence > context.members.table.precedence(index) else {
      mergeOlderRecord(offered, at: index, from: origin)
      context.counters.updatesStale += 1
      return !context.members.status(index).isLiving
    }
    context.counters.updatesApplied += 1
    context.adopt(offered, at: index, from: origin)
    return false
  }

  /// Rejects a record that names another cluster, and declares its process dead if it counts as living. Returns whether
  /// it does.
  private mutating func rejectIfForeign(_ offered: MemberRecord) -> Bool {
    guard context.cluster.uid != nil,
      context.reportIfForeign(offered.cluster ?? offered.reign?.seats?.cluster, at: offered.endpoint)
    else { return false }
    if let index = context.members.find(offered.id), context.members.status(index).isLiving {
      detector.declareDead(index, because: .foreign, in: &context)
    }
    return true
  }

  /// Handles a record that does not change its member's status, because its incarnation is too low. The record may
  /// still be new here, if this member knew its incarnation only from an accusation. A record that contradicts the
  /// stored one is counted.
  private mutating func mergeOlderRecord(_ offered: MemberRecord, at index: SlotIndex, from origin: UpdateOrigin) {
    let known = context.members.record(index)
    if offered.incarnation > known.incarnation, offered.incarnation == context.members.incarnation(index),
      context.members.status(index).isLiving
    {
      context.complete(offered, at: index, from: origin)
    } else if offered.incarnation == known.incarnation, !offered.hasWords(of: known) {
      context.counters.rejectedConflictingRecord += 1
    }
  }

  private mutating func mergeNewcomer(_ offered: MemberRecord, from origin: UpdateOrigin) {
    guard context.checkElection(with: offered) else { return }
    guard IncarnationJumpLimit.isAcceptable(from: 0, to: offered.incarnation) else {
      context.counters.rejectedJump += 1
      return
    }
    guard context.members.livingCount < context.settings.memberLimit else {
      context.counters.rejectedOverLimit += 1
      return
    }
    // An unknown process that was admitted before a forgotten dead member may be a forgotten dead member itself. So add
    // it only after it has answered a ping.
    guard origin.teller == offered.id || offered.seniority > context.members.table.highestReapedSeniority else {
      verify(offered)
      return
    }
    // A newer process has already taken over the name of the reported one. So ignore the report.
    guard !context.members.table.isSuperseded(offered.id) else { return }
    context.counters.updatesApplied += 1
    context.insert(offered, from: origin)
  }

  // MARK: Accusations, deaths and departures

  /// - Parameter isVerified: whether this member has pinged the accused one in vain.
  mutating func mergeAccusation(
    _ claim: MembershipUpdate.Claim, status reported: MemberStatus, evidence: Evidence, from origin: UpdateOrigin,
    isVerified: Bool = false
  ) {
    guard let index = context.members.find(claim.id) else { return }
    let known = context.members.incarnation(index)
    guard IncarnationJumpLimit.isAcceptable(from: known, to: claim.incarnation) else {
      context.counters.rejectedJump += 1
      return
    }
    let isLiving = context.members.status(index).isLiving
    let isHearsay =
      reported == .dead && isLiving && !isVerified && (origin.source == .repair || mayComeFromOtherSide(evidence))
    // A report of a death is not believed if the accuser heard no other member at all.
    let isUntrustedVerdict = reported == .dead && evidence.paths.contains(.alone) && isLiving
    // Classic SWIM only suspects a member that another member's list holds dead, as memberlist does.
    let status = isHearsay && !isUntrustedVerdict && !context.uses(.hearsayVerification) ? .suspect : reported
    guard !isUntrustedVerdict,
      UpdatePrecedence(status: status, incarnation: claim.incarnation) > context.members.table.precedence(index)
    else {
      if status == .suspect, context.members.status(index) == .suspect, claim.incarnation == known {
        detector.support(index, evidence: evidence, in: &context)
      }
      context.counters.updatesStale += 1
      return
    }
    if isHearsay, status == .dead {
      askAccused(index, claim: claim, evidence: evidence)
      return
    }
    context.counters.updatesApplied += 1
    if status == .suspect {
      context.suspect(index, incarnation: claim.incarnation, evidence: evidence, from: origin)
    } else {
      context.die(index, incarnation: claim.incarnation, evidence: evidence, isDecidedHere: false, from: origin)
    }
  }

  private mutating func mergeEnd(_ claim: MembershipUpdate.Claim, _ reason: LeaveReason, from origin: UpdateOrigin) {
    guard let index = context.members.find(claim.id), context.members.status(index) != .left else {
      context.counters.updatesStale += 1
      return
    }
    context.counters.updatesApplied += 1
    context.leave(index, for: reason, from: origin)
  }

  // MARK: Comparing updates with the member table

  private func isBuriedAlone(_ index: SlotIndex) -> Bool {
    context.members.status(index) == .dead && context.members.evidence(index)?.paths.contains(.alone) == true
  }

  /// Returns whether an update says only what the member table has already, and counts a record that contradicts the
  /// stored record of its member.
  private mutating func checkStale(_ received: borrowing ReceivedUpdate, at index: SlotIndex) -> Bool {
    let incarnation = received.claim.incarnation
    let known = context.members.incarnation(index)
    guard IncarnationJumpLimit.isAcceptable(from: known, to: incarnation),
      UpdatePrecedence(status: received.kind, incarnation: incarnation) <= context.members.table.precedence(index)
    else { return false }
    switch received.kind {
    case .alive:
      let record = context.members.record(index)
      // An accusation has named this incarnation before the record itself arrived, so the record is still new.
      if incarnation > record.incarnation, incarnation == known, context.members.status(index).isLiving { return false }
      if incarnation == record.incarnation, !record.isEncoded(as: received.rest) {
        context.counters.rejectedConflictingRecord += 1
      }
      return true
    case .suspect:
      guard context.members.status(index) == .suspect, incarnation == known else { return true }
      return context.members.table.knowsEvidence(received.rest, at: index)
    case .dead, .left: return true
    }
  }
}
