/// Admission of newcomers.
///
/// ```
/// hello ─▶ valid? ─▶ waits for the next batch ─▶ too many? redirect
///                                             ─▶ silent at its address? ─▶ refuse
///                                             ─▶ name held by a living member? ping it ─▶ refuse
///                                             ─▶ grant: announced to all, then admitted
/// ```
extension AdmissionDesk {
  /// A newcomer that will be admitted, and the earlier member of its name that it replaces.
  struct Grant {
    let newcomer: Record
    let version: UInt8
    let supersedes: NodeID?
  }

  /// Reads a newcomer's request for admission. Refuses an invalid one, and returns nil.
  func newcomer(
    _ id: StreamID, peer: NodeID, versions: WireVersionRange, reader: inout ByteReader, in context: inout Context
  ) throws(WireError) -> Newcomer? {
    guard let version = versions.common(with: context.members.me.versions) else {
      context.refuse(id, .noCommonVersion)
      return nil
    }
    guard case .alive(let wanted)? = try reader.nextUpdate(), wanted.id == peer,
      context.proofs?.accepts(wanted) != false,
      Jump.isAcceptable(
        from: context.members.find(peer).map { context.members.incarnation($0) } ?? 0, to: wanted.incarnation)
    else {
      context.refuse(id, .invalidRecord)
      return nil
    }
    guard !context.refusesForeign(wanted.cluster, at: wanted.endpoint, on: id) else { return nil }
    guard context.sharesElection(with: wanted) else {
      // Earlier releases know this reason, and skip the field.
      context.refuse(id, .invalidRecord) { [name = context.settings.election ?? ""] bytes in
        bytes.writeField(FieldTag.election) { $0.writeString(name) }
      }
      return nil
    }
    let fields = try HelloFields(from: &reader)
    let seen = fields.isAddressSeen ? Self.seenEndpoint(of: wanted, dialling: fields.dialled, on: id, in: context) : nil
    return Newcomer(
      record: seen.map { wanted.with(endpoint: $0) } ?? wanted, ownEndpoint: wanted.endpoint,
      version: version, answersChecks: fields.answersChecks)
  }

  /// Queues a newcomer for the next batch of admissions. Refuses it if it was evicted.
  mutating func add(
    _ newcomer: Newcomer, on id: StreamID, _ detector: FailureDetector, _ dissemination: inout Dissemination,
    in context: inout Context
  ) {
    guard !Self.isEvicted(newcomer.record.id, in: context) else { return context.refuse(id, .evicted) }
    context.streams[id] = .waiting(newcomer)
    if context.uses(.batchedAnnouncements) {
      armBatch(&dissemination, in: &context)
    } else {
      admitWaiting(detector, &dissemination, in: &context)
    }
  }

  /// Whether a process was evicted, perhaps before it learned that it had been admitted.
  private static func isEvicted(_ id: NodeID, in context: borrowing Context) -> Bool {
    context.members.find(id).map { context.members.table.leaveReason($0) == .evicted }
      ?? context.members.table.isEvicted(id)
  }

  private mutating func armBatch(_ dissemination: inout Dissemination, in context: inout Context) {
    // While many processes join, announcements are delayed, so `dissemination` seems to have little to do. Count this
    // time as busy all the same.
    let isMassJoin = context.members.newcomers.inRow >= Newcomers.burst && context.areNewcomersArriving
    let due = nextBatch(
      now: context.now, isBusy: isMassJoin || dissemination.isBusy(in: &context), members: context.members.livingCount,
      lateness: context.patience)
    if let due { context.timers.set(.admissions, at: due) }
  }

  /// Handles all waiting newcomers. Admits as many as the limit allows and redirects the rest, or redirects all when it
  /// could admit only a few.
  mutating func admitWaiting(
    _ detector: FailureDetector, _ dissemination: inout Dissemination, in context: inout Context
  ) {
    guard context.phase == .admitted else { return }
    beginBatch(now: context.now)
    redirectHome(detector, in: &context)
    let waiting = context.streams.waitingNewcomers
    let members = context.members.livingCount
    let allowed =
      context.uses(.joinRedirect) ? allowed(of: waiting.count, members: members, at: context.now) : waiting.count
    // Each announcement goes to all members, which is too expensive for a few newcomers. If this member may admit only
    // a few of them, it redirects all to other members.
    let isWorthwhile =
      allowed == waiting.count || allowed >= Self.smallestBatch || members < EpochRoot.membersFrom
    if !isWorthwhile, redirect(waiting, detector, in: &context) { return }
    for id in waiting.prefix(allowed) {
      takeAllowance(at: context.now)
      check(id, in: &context)
    }
    let rest = Array(waiting.dropFirst(allowed))
    guard !rest.isEmpty, !isWorthwhile || !redirect(rest, detector, in: &context) else { return }
    if context.uses(.batchedAnnouncements) {
      // Try the rest with the next batch. By then, they can be redirected to the newcomers of this batch.
      armBatch(&dissemination, in: &context)
      return
    }
    for id in rest { check(id, in: &context) }
  }

  /// Decides about a newcomer that has answered at its address. Nil when it is refused, or when the member that has its
  /// name must be pinged first.
  func decide(on id: StreamID, in context: inout Context) -> Grant? {
    guard case .checked(let newcomer) = context.streams[id] else { return nil }
    let (wanted, version) = (newcomer.record, newcomer.version)
    guard context.members.livingCount < context.settings.memberLimit else {
      context.refuse(id, .full)
      return nil
    }
    guard let holder = context.members.table.livingNamesake(of: wanted) else {
      let dead = context.members.table.deadNamesake(of: wanted).map { context.members.id($0) }
      return Grant(newcomer: wanted, version: version, supersedes: dead)
    }
    if newcomer.hasAnswered, context.members.endpoint(holder) == wanted.endpoint, holder != context.members.myIndex {
      // Two processes cannot share a port, so the earlier process of this name is gone.
      return Grant(newcomer: wanted, version: version, supersedes: context.members.id(holder))
    }
    if holder == context.members.myIndex {
      refuseName(on: id, heldBy: context.members.me.id, in: &context)
    } else if context.pings.isFull {
      context.refuse(id, .busy)
    } else {
      context.streams[id] = .admitting(newcomer: wanted, version: version, holder: context.members.id(holder))
      pingNameHolder(holder, for: id, in: &context)
    }
    return nil
  }

  private func pingNameHolder(_ holder: SlotIndex, for id: StreamID, in context: inout Context) {
    // The ping is repeated, since a datagram may be lost, and a member that has just joined does not know this one yet.
    let far = context.farRegion(of: holder).map { context.roundTripTimeout(to: $0) }
    context.ping(holder, for: .nameHolder(id), timeout: max(context.settings.probeTimeout / 2, far ?? 0), retries: 3)
  }

  /// Refuses a newcomer, because another member has its name and has answered a ping.
  func nameHolderAnswered(_ id: StreamID, in context: inout Context) {
    if case .admitting(_, _, let holder) = context.streams[id] { refuseName(on: id, heldBy: holder, in: &context) }
  }

  private func refuseName(on id: StreamID, heldBy holder: NodeID, in context: inout Context) {
    let origin = context.members.find(holder).map { context.members.record($0).origin } ?? holder.low
    context.refuse(id, .nameTaken) { bytes in bytes.writeField(FieldTag.holder) { $0.write(origin) } }
  }

  /// Lets a newcomer replace the member that has its name, because that member has not answered a ping. A newcomer
  /// with that member's state file may be a copy, and waits until the member is declared dead.
  func nameHolderSilent(_ id: StreamID, in context: inout Context) -> Grant? {
    guard case .admitting(let newcomer, let version, let holder) = context.streams[id], context.phase == .admitted
    else { return nil }
    if let index = context.members.find(holder), context.members.status(index).isLiving, !context.isIsolated,
      newcomer.isTwin(of: context.members.record(index)), !context.pings.isFull
    {
      pingNameHolder(index, for: id, in: &context)
      return nil
    }
    return Grant(newcomer: newcomer, version: version, supersedes: holder)
  }

  /// Tells a newcomer that it is admitted. Sends the newcomer's record as it was admitted, this member's own
  /// record, and the quorum's voters.
  func tell(_ granted: Record, _ version: UInt8, voters: SeatList?, on id: StreamID, in context: inout Context) {
    context.counters.joinsAdmitted += 1
    context.streams[id] = .serving(peer: granted.id)
    context.write(.admitted(version: version), on: id) { [me = context.members.me] bytes in
      bytes.writeField(FieldTag.update) { granted.write(to: &$0) }
      bytes.writeField(FieldTag.update) { me.write(to: &$0) }
      bytes.writeField(voters: voters)
    }
  }
}

extension Context {
  /// Refuses a newcomer, and closes its stream.
  mutating func refuse(_ id: StreamID, _ refusal: Refusal, fields: (inout [UInt8]) -> Void = { _ in }) {
    counters.joinsRefused += 1
    write(.refused(refusal), on: id, fields: fields)
    drop(id)
  }

  /// The living member at a newcomer's address. Nil if that member also has the newcomer's name, because the newcomer
  /// then replaces it.
  func otherMember(atAddressOf newcomer: Record) -> SlotIndex? {
    members.living.first {
      $0 != members.myIndex && members.endpoint($0) == newcomer.endpoint && members.id($0) != newcomer.id
        && !members.record($0).hasName(of: newcomer)
    }
  }
}

/// Options in a newcomer's request for admission, besides its record.
private struct HelloFields {
  var isAddressSeen = false
  /// The address at which the newcomer has dialled this member.
  var dialled: Endpoint?
  var answersChecks = false

  init(from reader: inout ByteReader) throws(WireError) {
    while let field = try reader.nextField() {
      if field.tag == FieldTag.seenAddress {
        var content = ByteReader(field.bytes)
        (isAddressSeen, dialled) = (true, try? Endpoint(from: &content))
      }
      if field.tag == FieldTag.answersChecks { answersChecks = true }
    }
  }
}
