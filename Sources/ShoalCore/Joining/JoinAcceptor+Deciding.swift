/// Decides about applicants whose addresses are checked, and answers them.
extension JoinAcceptor {
  /// An applicant that will be admitted, and the earlier member of its name that it replaces.
  struct Grant {
    let applicant: JoinCandidate
    let supersedes: NodeID?
  }

  /// Decides about an applicant of a cohort. Nil when it is refused, or when the member that has its name must be pinged
  /// first.
  mutating func decide(on applicant: JoinCandidate, in context: inout ProtocolEngineContext) -> Grant? {
    guard case .checked = applicant.step else { return nil }
    let (id, wanted) = (applicant.stream, applicant.record)
    guard context.members.livingCount < context.settings.memberLimit else {
      refuse(id, .full, in: &context)
      return nil
    }
    guard let holder = context.members.table.livingNamesake(of: wanted) else {
      return grant(
        applicant, superseding: context.members.table.deadNamesake(of: wanted).map { context.members.id($0) })
    }
    if applicant.predecessors.contains(context.members.id(holder)) {
      return grant(applicant, superseding: context.members.id(holder))
    }
    if holder == context.members.myIndex {
      refuseName(on: id, heldBy: context.members.me.id, in: &context)
    } else if context.pings.isFull {
      refuse(id, .busy, in: &context)
    } else {
      applicants[id]?.step = .contested(holder: context.members.id(holder))
      pingNameHolder(holder, for: id, in: &context)
    }
    return nil
  }

  private mutating func grant(_ applicant: JoinCandidate, superseding older: NodeID?) -> Grant {
    remove(applicant.stream)
    return Grant(applicant: applicant, supersedes: older)
  }

  // MARK: Names that living members have

  private func pingNameHolder(_ holder: MemberSlotIndex, for id: StreamID, in context: inout ProtocolEngineContext) {
    // The ping is repeated, since a datagram may be lost, and a member that has just joined does not know this one yet.
    let far = context.farRegion(of: holder).map { context.roundTripTimeout(to: $0) }
    context.ping(holder, for: .nameHolder(id), timeout: max(context.settings.probeTimeout / 2, far ?? 0), retries: 3)
  }

  /// Refuses an applicant, because another member has its name and has answered a ping.
  mutating func nameHolderAnswered(_ id: StreamID, in context: inout ProtocolEngineContext) {
    if case .contested(let holder) = applicants[id]?.step { refuseName(on: id, heldBy: holder, in: &context) }
  }

  private mutating func refuseName(on id: StreamID, heldBy holder: NodeID, in context: inout ProtocolEngineContext) {
    let origin = context.members.find(holder).map { context.members.record($0).origin } ?? holder.low
    refuse(id, .nameTaken, in: &context) { bytes in bytes.writeField(FieldTag.holder) { $0.write(origin) } }
  }

  /// Lets an applicant replace the member that has its name, because that member has not answered a ping. An applicant
  /// with that member's state file may be a copy, and waits until the member is declared dead.
  mutating func nameHolderSilent(_ id: StreamID, in context: inout ProtocolEngineContext) -> Grant? {
    guard let applicant = applicants[id], case .contested(let holder) = applicant.step, context.phase == .admitted
    else { return nil }
    if let index = context.members.find(holder), context.members.status(index).isLiving, !context.isIsolated,
      applicant.record.isTwin(of: context.members.record(index)), !context.pings.isFull
    {
      pingNameHolder(index, for: id, in: &context)
      return nil
    }
    return grant(applicant, superseding: holder)
  }

  // MARK: Answers

  /// Tells an applicant that it is admitted: its record as granted, the quorum's voters, and where it gets the member
  /// list.
  ///
  /// - Parameter feed: the start of the feed that announces the applicant; nil if datagrams announce it.
  mutating func tell(
    _ applicant: JoinCandidate, granted: MemberRecord, voters: VoterSet?, feed: Instant?,
    in context: inout ProtocolEngineContext
  ) {
    let isCurrent = applicant.isCurrent
    let sources = isCurrent ? sources.choose(for: granted, feed: feed, in: &context) : []
    context.counters.joinsAdmitted += 1
    if !sources.isEmpty { context.counters.joinsRedirected += 1 }
    context.streams[applicant.stream] = .serving(peer: granted.id)
    context.write(.admitted(version: applicant.version), on: applicant.stream) { [me = context.members.me] bytes in
      bytes.writeField(FieldTag.update) { granted.write(to: &$0) }
      // A joiner of this release has kept this member's record from the check.
      if !isCurrent { bytes.writeField(FieldTag.update) { me.write(to: &$0) } }
      bytes.writeField(voters: voters)
      for source in sources { source.write(to: &bytes) }
      if feed != nil { bytes.writeField(FieldTag.feed) { _ in } }
    }
  }

  mutating func refuse(
    _ id: StreamID, _ refusal: Refusal, in context: inout ProtocolEngineContext,
    fields: (inout [UInt8]) -> Void = { _ in }
  ) {
    remove(id)
    context.refuse(id, refusal, fields: fields)
  }
}

extension ProtocolEngineContext {
  /// Refuses a process that asks for admission, and closes its stream.
  mutating func refuse(_ id: StreamID, _ refusal: Refusal, fields: (inout [UInt8]) -> Void = { _ in }) {
    counters.joinsRefused += 1
    write(.refused(refusal), on: id, fields: fields)
    drop(id)
  }

  /// The other living members at an applicant's address. O(members).
  func others(atAddressOf applicant: MemberRecord) -> [MemberSlotIndex] {
    let endpoint = applicant.endpoint
    return members.living.filter {
      members.endpoint($0) == endpoint && $0 != members.myIndex && members.id($0) != applicant.id
    }
  }
}
