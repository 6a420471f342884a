/// How this member enters the cluster, leaves it, and stops.
extension Engine {
  /// Enters this process in its own member table. From then on it probes other members and is probed.
  mutating func enter(as granted: MemberRecord) {
    let index = context.members.enter(as: granted, now: context.time)
    detector.noteRingChange(index, in: &context)
    begin(at: index)
  }

  /// Starts the failure detector and the other parts of the engine for this member, whose slot in the member table is
  /// `index`.
  mutating func begin(at index: SlotIndex) {
    context.phase = .admitted
    context.outbox.events.append(.joined(context.members.member(index)))
    metadata.begin(at: index, in: &context)
    detector.begin(in: &context)
    antiEntropy.begin(in: &context)
  }

  /// Tells the other members that this one leaves, and stops shortly after. An evicted member does this as well,
  /// because members that have not heard of the eviction would otherwise declare it dead. A newcomer first waits until
  /// it has the member list.
  mutating func leave(for reason: LeaveReason = .left) {
    guard let myIndex = context.members.myIndex, context.phase == .admitted else {
      guard context.phase != .leaving, context.phase != .stopped else { return }
      if let asked = context.streams.asked {
        // This process has asked a member for admission, and others may have heard of it already. If it just stopped,
        // they would declare it dead. So it waits for the answer, and then leaves.
        farewell = farewell ?? reason
        context.timers.set(.stream, key: asked.raw, at: context.now + Self.leavePatience)
      } else {
        stop(.left(reason))
      }
      return
    }
    if context.isDownloading {
      // Other members know this newcomer already. If it just stopped, they would declare it dead. It knows too few of
      // them to say goodbye, so it first waits for the member list.
      farewell = farewell ?? reason
      context.timers.set(.joiner, key: Joiner.hurryKey, at: context.now + Self.leavePatience / 2)
      joiner.giveUp(after: Self.leavePatience, in: &context)
      return
    }
    context.phase = .leaving
    farewell = reason
    detector.stop()
    context.leave(myIndex, for: reason, from: .here)
    followChanges()
    guard context.members.livingCount > 0 else {
      stop(.left(reason))
      return
    }
    dissemination.sayFarewell(in: &context)
    context.timers.set(.farewell, at: context.now + 3 * context.settings.gossipInterval)
  }

  /// Ends a leave, unless this member's join is unsettled. It then stays to answer the probes of members that it does
  /// not know, and tells those that it has met meanwhile.
  mutating func repeatFarewellOrStop() {
    guard context.now < joiner.unsettledUntil else { return stop(.left(farewell ?? .left)) }
    for _ in 0..<min(context.settings.farewellFanout, context.members.livingCount) {
      guard let receiver = context.members.randomLiving(&context.random) else { break }
      context.send(.gossip, sequence: 0, to: receiver, introducingMyself: true)
    }
    context.timers.set(.farewell, at: min(context.now + 3 * context.settings.gossipInterval, joiner.unsettledUntil))
  }

  /// Longest wait of a leaving newcomer for its admission, and then for the member list. After that it leaves without
  /// them.
  private static let leavePatience = Nanoseconds.seconds(2)

  /// Leaves the cluster now, if leaving was postponed until this process was admitted or had the member list.
  mutating func leaveIfPostponed() {
    if let farewell { leave(for: farewell) }
  }

  /// Whether this member may publish a new record by itself. That would also refute its death, which must wait until
  /// its connection is stable.
  var mayChangeRecord: Bool { !context.isIsolated && !context.isProvingLinks && !coordination.role.isSuspended }

  /// Whether the user has asked this process to leave before any member has admitted it.
  var isLeavingEarly: Bool { farewell != nil && context.phase == .joining }

  /// Stops the engine for good: closes its streams and removes its timers.
  mutating func stop(_ reason: StopReason) {
    guard context.phase != .stopped else { return }
    context.phase = .stopped
    detector.stop()
    dissemination.stop()
    metadata.stop()
    acceptor = JoinAcceptor()
    channelRelay.stop(in: &context)
    context.changes = Fifo()
    context.pings.removeAll()
    context.timers.removeAll()
    context.queue.removeAll()
    context.tunnels = Tunnels()
    for id in context.streams.removeAll() { context.outbox.streamActions.append(.close(id)) }
    context.outbox.events.append(.stopped(reason))
  }
}
