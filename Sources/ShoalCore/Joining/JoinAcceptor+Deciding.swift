/// Decides about candidates whose addresses are checked, and answers them.
extension JoinAcceptor {
  /// A candidate that will be admitted, and the earlier member of its name that it replaces.
  struct Grant {
    let candidate: JoinCandidate
    let supersedes: NodeID?
  }

  /// Decides about a candidate of a cohort. Nil when it is refused, or when the member that has its name must be pinged
  /// first.
  mutating func decide(on candidate: JoinCandidate, in context: inout EngineContext) -> Grant? {
    guard case .checked = candidate.step else { return nil }
    let (id, wanted) = (candidate.stream, candidate.record)
    guard context.members.livingCount < context.settings.memberLimit else {
      refuse(id, .full, in: &context)
      return nil
    }
    guard let holder = context.members.table.livingNamesake(of: wanted) else {
      return grant(
        candidate, superseding: context.members.table.deadNamesake(of: wanted).map { context.members.id($0) })
    }
    if candidate.predecessors.contains(context.members.id(holder)) {
      return grant(candidate, superseding: context.members.id(holder))
    }
    if holder == context.members.myIndex {
      refuseName(on: id, heldBy: context.members.me.id, in: &context)
    } else if context.pings.isFull {
      refuse(id, .busy, in: &context)
    } else {
      candidates[id]?.step = .contested(holder: context.members.id(holder))
      pingNameHolder(holder, for: id, in: &context)
    }
    return nil
  }

  private mutating func grant(_ candidate: JoinCandidate, superseding older: NodeID?) -> Grant {
    remove(candidate.stream)
    return Grant(candidate: candidate, supersedes: older)
  }

  // MARK: Names that living members have

  private func pingNameHolder(_ holder: SlotIndex, for id: StreamID, in context: inout EngineContext) {
    // The ping is repeated, since a datagram may be lost, and a member that has just joined does not know this one yet.
    let far = context.farRegion(of: holder).map { context.roundTripTimeout(to: $0) }
    context.ping(holder, for: .nameHolder(id), timeout: max(context.settings.probeTimeout / 2, far ?? 0), retries: 3)
  }

  /// Refuses a candidate, because another member has its name and has answered a ping.
  mutating func nameHolderAnswered(_ id: StreamID, in context: inout EngineContext) {
    if case .contested(let holder) = candidates[id]?.step { refuseName(on: id, heldBy: holder, in: &context) }
  }

  private mutating func refuseName(on id: StreamID, heldBy holder: NodeID, in context: inout EngineContext) {
    let origin = context.members.find(holder).map { context.members.record($0).origin } ?? holder.low
    refuse(id, .nameTaken, in: &context) { bytes in bytes.writeField(FieldTag.holder) { $0.write(origin) } }
  }

  /// Lets a candidate replace the member that has its name, because that member has not answered a ping. A candidate
  /// with that member's state file may be a copy, and waits until the member is declared dead.
  mutating func nameHolderSilent(_ id: StreamID, in context: inout EngineContext) -> Grant? {
    guard let candidate = candidates[id], case .contested(let holder) = candidate.step, context.phase == .admitted
    else { return nil }
    if let index = context.members.find(holder), context.members.status(index).isLiving, !context.isIsolated,
      candidate.record.isTwin(of: context.members.record(index)), !context.pings.isFull
    {
      pingNameHolder(index, for: id, in: &context)
      return nil
    }
    return grant(candidate, superseding: holder)
  }

  // MARK: Answers

  /// Tells a candidate that it is admitted: its record as granted, the quorum's voters, and where it gets the member
  /// list.
  ///
  /// - Parameter feed: the start of the feed that announces the candidate; nil if datagrams announce it.
  mutating func tell(
    _ candidate: JoinCandidate, granted: MemberRecord, voters: VoterSet?, absentNames: [String], feed: Instant?,
    in context: inout EngineContext
  ) {
    let sources = sources.choose(for: granted, feed: feed, in: &context)
    context.counters.joinsAdmitted += 1
    if !sources.isEmpty { context.counters.joinsRedirected += 1 }
    context.streams[candidate.stream] = .serving(peer: granted.id)
    context.write(.admitted(version: candidate.version), on: candidate.stream) { bytes in
      bytes.writeField(FieldTag.update) { granted.write(to: &$0) }
      bytes.writeField(voters: voters, absent: absentNames)
      for source in sources { source.write(to: &bytes) }
      if feed != nil { bytes.writeField(FieldTag.feed) { _ in } }
    }
  }

  mutating func refuse(
    _ id: StreamID, _ refusal: Refusal, in context: inout EngineContext,
    fields: (inout [UInt8]) -> Void = { _ in }
  ) {
    remove(id)
    context.refuse(id, refusal, fields: fields)
  }
}

extension EngineContext {
  /// Refuses a process that asks for admission, and closes its stream.
  mutating func refuse(_ id: StreamID, _ refusal: Refusal, fields: (inout [UInt8]) -> Void = { _ in }) {
    counters.joinsRefused += 1
    write(.refused(refusal), on: id, fields: fields)
    drop(id)
  }

  /// The other living members at a candidate's address. O(members).
  func others(atAddressOf candidate: MemberRecord) -> [SlotIndex] {
    let endpoint = candidate.endpoint
    return members.living.filter {
      members.endpoint($0) == endpoint && $0 != members.myIndex && members.id($0) != candidate.id
    }
  }
}
