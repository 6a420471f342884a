/// How a coordinator changes the list of voters: one name at a time, each time with the consent of a majority.
extension Coordination {
  /// Changes the list of voters by one step towards the configuration, once a majority of voters has the present list.
  mutating func reseatIfNeeded(in context: inout Context) {
    guard let lease = self.lease, lease.isSettled,
      seatsLookedAt != context.members.table.coordination.version || seatsDue.map({ context.now >= $0 }) ?? false
    else { return }
    noteMissingHolders(of: lease, in: context)
    let uid = missingUID(under: lease, in: context)
    // Before its first term, a coordinator only adds the UID.
    let next = context.members.me.reign == nil ? nil : nextSeats(after: lease.seats, in: context)
    guard let (names, size) = uid == nil ? next : (lease.seats.names, lease.seats.size) else {
      seatsLookedAt = context.members.table.coordination.version
      return planImprovement(of: lease.seats, in: context)
    }
    // First store the unchanged list of voters under this coordinator's epoch. Otherwise a change that an earlier
    // coordinator has begun could still succeed, and there would be two lists of voters.
    let isOurs = lease.seats.epoch == lease.epoch
    context.counters.seatsChanged += 1
    self.lease?.reseat(
      isOurs ? names : lease.seats.names, size: isOurs ? size : lease.seats.size, adding: isOurs ? uid : nil)
    self.lease?.nextRound = context.now
    armCoordination(at: context.now, in: &context)
  }

  /// Plans the next look for better voters. A look passes over all members, so there is at most one a second.
  private mutating func planImprovement(of seats: VoterSet, in context: borrowing Context) {
    guard case .expectedSize = context.settings.quorum else { return }
    if context.now >= nextImprovement {
      nextImprovement = context.now + .seconds(1)
      guard VoterZones(seats, in: context).awaitsStableMember(in: context) else { return }
    }
    seatsDue = .earlier(seatsDue, nextImprovement)
  }

  /// By how many changes a forced list of voters is ahead, so that it replaces all lists that the lost voters made.
  private static let forcedLead: UInt32 = 1 << 16

  /// Makes the living voters the only ones, or this member if none lives, without the consent of a majority.
  ///
  /// The lost voters can still elect a coordinator among themselves, so only an operator may ask for this. The other
  /// members learn the list from this member's request for a lease.
  mutating func formQuorum(in context: inout Context) throws(OperationRefusal) {
    guard context.settings.isCoordinating else { throw .coordinationOff }
    guard !context.isIsolated, !context.isProvingLinks else { throw .isolated }
    guard let seats = seats(in: context), !hasLivingMajority(in: context) else { return }
    let own = context.members.me.nameHash
    let living = seats.names.filter { $0 == own || context.members.table.livingHolder(ofName: $0) != nil }
    releaseLease(in: &context)
    vote.adopt(
      VoterSet(
        change: min(seats.change + Self.forcedLead, VoterSet.changeLimit - 1), epoch: context.members.highestEpoch,
        names: living.isEmpty ? [own] : living, cluster: context.cluster.uid ?? seats.cluster))
    remember(in: &context)
    armCoordination(at: context.now, in: &context)
  }

  /// Records which voters are not running, and since when. A voter that this coordinator has not seen die
  /// counts as missing from now on.
  private mutating func noteMissingHolders(of lease: Lease, in context: borrowing Context) {
    var missing: [UInt64: Instant] = [:]
    for name in lease.seats.names
    where name != context.members.me.nameHash && context.members.table.livingHolder(ofName: name) == nil {
      let death = context.members.table.deadHolder(ofName: name).map { context.members.table.buriedAt($0) }
      missing[name] = death ?? missingHolders[name] ?? context.now
    }
    missingHolders = missing
    seatsDue = missing.values.min().map { max($0 + context.settings.voterTimeout, context.now + Self.seatsInterval) }
    let hasLeft = departuresSince != nil && context.members.table.departedName(among: lease.seats.names) != nil
    let isAnyLeaving = hasLeft || VoterZones(lease.seats, in: context).isAnyLeaving
    departuresSince = isAnyLeaving ? departuresSince ?? context.now : nil
    if let end = departuresSince.map({ $0 + Self.departurePatience }), context.now < end {
      seatsDue = .earlier(seatsDue, end)
    }
  }

  /// Returns a voter that has been missing for `voterTimeout`.
  private func lateHolder(of seats: VoterSet, in context: borrowing Context) -> UInt64? {
    seats.names.first { name in missingHolders[name].map { context.now >= $0 + context.settings.voterTimeout } ?? false
    }
  }

  /// Returns the list of voters after one change of a name or of the size. Returns nil when no change is needed, or
  /// possible now.
  private func nextSeats(after seats: VoterSet, in context: borrowing Context) -> (names: [UInt64], size: Int)? {
    switch context.settings.quorum {
    case .none: return nil
    case .voters: return nextSeats(after: seats, towards: context.settings.voters ?? [], in: context)
    case .expectedSize(let size): return nextSeats(after: seats, towards: size, in: context)
    }
  }

  /// Moves the list of voters towards the configured voters. Adds a configured voter that is missing, with an
  /// additional vote. Removes a name that is no longer configured, with its vote.
  private func nextSeats(after seats: VoterSet, towards voters: [UInt64], in context: borrowing Context) -> (
    names: [UInt64], size: Int
  )? {
    func holds(_ name: UInt64) -> Bool {
      name == context.members.me.nameHash || context.members.table.livingHolder(ofName: name) != nil
    }
    let living = seats.names.count(where: holds)
    if let missing = voters.first(where: { !seats.contains($0) && holds($0) }) {
      return (seats.names + [missing], seats.size + 1)
    }
    // Add a configured voter that is not running, as long as the living voters are a majority without it.
    if let missing = voters.first(where: { !seats.contains($0) }), living >= (seats.size + 1) / 2 + 1 {
      return (seats.names + [missing], seats.size + 1)
    }
    if seats.size > seats.names.count { return (seats.names, seats.size - 1) }
    guard let surplus = seats.names.first(where: { !voters.contains($0) }), seats.names.count > 1 else { return nil }
    let left = seats.names.filter { $0 != surplus }
    return left.count(where: holds) >= (seats.size - 1) / 2 + 1 ? (left, seats.size - 1) : nil
  }

  /// Moves the list of voters towards the members that were admitted first. The next member gets a free vote, or
  /// replaces a voter that drains, leaves, has left, has been missing for `voterTimeout`, is less fit, or is in a
  /// crowded zone. Only one name changes at a time, and only if a member can take the vote.
  private func nextSeats(after seats: VoterSet, towards size: Int, in context: borrowing Context) -> (
    names: [UInt64], size: Int
  )? {
    if seats.size < size {
      if livingCount(of: seats, in: context) > (seats.size + 1) / 2 { return (seats.names, seats.size + 1) }
      // With one more free vote the living voters would be no majority, so a member must take a vote first.
      guard let next = VoterZones(seats, in: context).next(in: context), !next.isLeaving else { return nil }
      return (seats.names + [next.name], max(seats.size, seats.names.count + 1))
    }
    if seats.size > size, seats.names.count < seats.size { return (seats.names, seats.size - 1) }
    if seats.size > size {
      // There are more voters than configured. Remove a missing voter first, if there is one.
      let missing = seats.names.first { missingHolders[$0] != nil }
      guard let given = missing ?? seats.names.first(where: { $0 != context.members.me.nameHash }) else { return nil }
      return (seats.names.filter { $0 != given }, seats.size)
    }
    let zones = VoterZones(seats, in: context)
    if seats.names.count < size { return zones.next(in: context).map { (seats.names + [$0.name], seats.size) } }
    let departed = missingHolders.isEmpty ? nil : context.members.table.departedName(among: seats.names)
    let (late, retiring) = (lateHolder(of: seats, in: context), zones.retiring)
    guard departed ?? late ?? retiring != nil || context.now >= nextImprovement, seats.names.count > seats.majority,
      departuresSince.map({ context.now >= $0 + Self.departurePatience }) ?? true,
      let next = zones.next(in: context), !next.isLeaving,
      let given = departed ?? (next.isStable ? late : nil)
        ?? (next.isRetiring ? nil : retiring ?? zones.surplus(for: next, in: context))
    else { return nil }
    return (seats.names.filter { $0 != given }, seats.size)
  }
}
