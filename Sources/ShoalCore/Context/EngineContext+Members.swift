/// Changes the member list. Each change is published as an event, and queued for the other parts of the engine.
extension EngineContext {
  /// Adds an unknown process as a living member.
  mutating func insert(_ record: MemberRecord, from origin: UpdateOrigin) {
    let index = members.insert(record, now: time)
    if !origin.source.bringsOldUpdates { members.noteNewcomer(index, delay: arrivalDelay, now: now) }
    enter(MemberChange(kind: .joined, index: index, before: nil, origin: origin))
  }

  /// Stores a newer record of a known process, which is alive from then on.
  mutating func adopt(_ record: MemberRecord, at index: SlotIndex, from origin: UpdateOrigin) {
    let before = members.status(index)
    let former = members.record(index).location
    traceArrivals.note(record, after: members.record(index), from: origin, at: now)
    members.adopt(record, at: index, now: time)
    let kind: MemberChange.Kind = before == .alive ? .updated : .recovered
    enter(MemberChange(kind: kind, index: index, before: before, origin: origin), movedFrom: former)
  }

  /// Stores a newer record of a suspected member. The accusation has named the incarnation of this record already, so
  /// the record does not refute it, and the member stays suspected.
  mutating func complete(_ record: MemberRecord, at index: SlotIndex, from origin: UpdateOrigin) {
    let former = members.record(index).location
    traceArrivals.note(record, after: members.record(index), from: origin, at: now)
    members.complete(record, at: index, now: time)
    enter(
      MemberChange(kind: .completed, index: index, before: members.status(index), origin: origin), movedFrom: former)
  }

  mutating func suspect(_ index: SlotIndex, incarnation: UInt64, evidence: Evidence, from origin: UpdateOrigin) {
    let before = members.status(index)
    let altersView = members.suspect(index, incarnation: incarnation, evidence: evidence, now: time)
    enter(MemberChange(kind: .suspected, index: index, before: before, origin: origin, altersView: altersView))
  }

  /// - Parameter isDecidedHere: whether this member's failure detector declared the death.
  mutating func die(
    _ index: SlotIndex, incarnation: UInt64, evidence: Evidence, isDecidedHere: Bool, from origin: UpdateOrigin
  ) {
    let before = members.status(index)
    members.die(index, incarnation: incarnation, evidence: evidence, isDecidedHere: isDecidedHere, now: time)
    enter(MemberChange(kind: .died, index: index, before: before, origin: origin))
  }

  mutating func leave(_ index: SlotIndex, for reason: LeaveReason, from origin: UpdateOrigin) {
    let before = members.status(index)
    members.leave(index, for: reason, now: time)
    enter(MemberChange(kind: .left, index: index, before: before, origin: origin))
  }

  /// Retires a process whose name a successor has just taken. Its event comes before the event about the successor.
  mutating func supersede(_ index: SlotIndex, by successor: NodeID, from origin: UpdateOrigin) {
    leave(index, for: .superseded, from: origin)
    let arrival = outbox.newEvents.lastIndex { MeshEvent($0).member?.id == successor }
    if let arrival { outbox.events.insert(outbox.events.removeLast(), at: arrival) }
  }

  /// Publishes a newer version of this member's own record. Before admission, it becomes the record with which this
  /// process asks to join.
  ///
  /// - Parameter isChange: whether only the changed fields are sent. A refutation sends the whole record, for members
  ///   that missed the previous version.
  mutating func publish(_ newer: MemberRecord, asChange isChange: Bool = false, refutesSuspicion: Bool = false) {
    let newer = newer.shortened()
    guard phase == .admitted, let myIndex = members.myIndex else { return members.draft(newer) }
    let older = members.me
    members.publish(newer, now: time)
    enter(
      MemberChange(
        kind: .updated, index: myIndex, before: .alive, origin: .here, older: isChange ? older : nil,
        refutesSuspicion: refutesSuspicion),
      movedFrom: older.location)
  }

  /// Sends the status of a member to the cluster once more, although it has not changed.
  mutating func tellAgain(_ index: SlotIndex) {
    let status = members.status(index)
    enter(MemberChange(kind: .repeated, index: index, before: status, origin: .here, altersView: false))
  }

  /// - Parameter former: the location that the member's previous record has named.
  private mutating func enter(_ change: MemberChange, movedFrom former: MemberLocation) {
    let location = members.record(change.index).location
    var change = change
    (change.hasMoved, change.hasChangedZone) = (former.region != location.region, former != location)
    enter(change)
  }

  private mutating func enter(_ change: MemberChange) {
    let member = members.member(change.index)
    switch change.kind {
    case .joined: outbox.events.append(.joined(member))
    case .updated, .completed: outbox.events.append(.updated(member))
    case .recovered: outbox.events.append(.recovered(member))
    case .suspected: outbox.events.append(.suspected(member))
    case .died: outbox.events.append(.died(member))
    case .left: outbox.events.append(.left(member))
    case .repeated: break
    }
    changes.append(change)
  }

  // MARK: Processes that are joining

  /// Returns whether a process has this member's election strategy, and reports a process that has another one.
  mutating func checkElection(with record: MemberRecord) -> Bool {
    guard record.election != settings.election else { return true }
    outbox.warnings.append(.otherElection(name: record.name, election: record.election))
    return false
  }

  /// Whether processes are joining at present, so that member lists differ for a while.
  var areNewcomersArriving: Bool { members.newcomers.areArriving(at: now, delay: arrivalDelay) }

  /// How long after a mass join members may still lack each other's records and leaves.
  var unsettledTime: Nanoseconds { min(4 * settings.probeInterval, .seconds(4)) }

  /// The time until which more processes are expected to join, because some have just joined.
  var newcomersExpectedUntil: Instant { members.newcomers.expectedUntil(delay: arrivalDelay) }

  /// Longest time from the admission of a member until this one hears of it: the wait before joins are announced, plus
  /// the usual delay of this process.
  private var arrivalDelay: Nanoseconds { RecentJoiners.busyGatherTime(members: members.livingCount) + patience }
}
