/// Decides when and how a coordinator changes the list of voters: one name at a time.
struct VoterPlanner {
  /// How long a voter that leaves keeps its vote. When all members are stopped together, the others announce that in
  /// this time, and the voters stay the same.
  private static let departurePatience = Nanoseconds.seconds(1)

  /// The voters that are not running, by the hashes of their names, each with the time since which it has been missing.
  private var missingSince: [UInt64: Instant] = [:]
  /// When the list is checked again although no member has joined or left; nil while no voter is missing.
  private var due: Instant?
  /// The earliest time for a look for members that would be better voters.
  private var nextImprovement = Instant.zero
  /// Since when voters have announced their leave; nil while there are none.
  private var departuresSince: Instant?
  /// The version of the members' coordination data for which the list last needed no change.
  private var checkedVersion: UInt64?
  /// The running voter that loses its vote next, and its successor, which has been added to the list.
  private var handover: (voter: UInt64, spare: UInt64)?

  var missesVoter: Bool { !missingSince.isEmpty }

  func isDue(in context: borrowing EngineContext) -> Bool {
    checkedVersion != context.members.table.coordination.version || due.map { context.now >= $0 } ?? false
  }

  mutating func lookAgain() { checkedVersion = nil }

  /// Forgets what this member has seen in its earlier terms.
  mutating func beginTerm() { (missingSince, checkedVersion, handover) = ([:], nil, nil) }

  /// Notes that the list needs no change now, and plans the next look for better voters. A look passes over all members, so there is at most one a second.
  mutating func planImprovement(of seats: VoterSet, in context: borrowing EngineContext) {
    checkedVersion = context.members.table.coordination.version
    guard case .expectedSize = context.settings.quorum else { return }
    if context.now >= nextImprovement {
      nextImprovement = context.now + .seconds(1)
      guard VoterZones(seats, in: context).awaitsStableMember(in: context) else { return }
    }
    due = .earlier(due, nextImprovement)
  }

  /// Records which voters are not running, and since when. A voter that this coordinator has not seen die
  /// counts as missing from now on.
  mutating func noteMissingVoters(of lease: CoordinatorLease, in context: borrowing EngineContext) {
    var missing: [UInt64: Instant] = [:]
    for name in lease.seats.names
    where name != context.members.me.nameHash && context.members.table.livingHolder(ofName: name) == nil {
      let death = context.members.table.deadHolder(ofName: name).map { context.members.table.buriedAt($0) }
      missing[name] = death ?? missingSince[name] ?? context.now
    }
    missingSince = missing
    due = missing.values.min().map { max($0 + context.settings.voterTimeout, context.now + VoterDiscovery.interval) }
    let hasLeft = departuresSince != nil && context.members.table.departedName(among: lease.seats.names) != nil
    let isAnyLeaving = hasLeft || VoterZones(lease.seats, in: context).isAnyLeaving
    departuresSince = isAnyLeaving ? departuresSince ?? context.now : nil
    if let end = departuresSince.map({ $0 + Self.departurePatience }), context.now < end {
      due = .earlier(due, end)
    }
  }

  /// Returns the list of voters after one change of a name or of the size. Returns nil when no change is needed, or
  /// possible now.
  mutating func nextVoters(under lease: CoordinatorLease, in context: borrowing EngineContext) -> (
    names: [UInt64], size: Int
  )? {
    switch context.settings.quorum {
    case .none: return nil
    case .voters: return nextVoters(after: lease.seats, towards: context.settings.voters ?? [], in: context)
    case .expectedSize(let size): return nextVoters(under: lease, towards: size, in: context)
    }
  }

  /// Moves the list of voters towards the configured voters. Adds a configured voter that is missing, with an
  /// additional vote. Removes a name that is no longer configured, with its vote.
  private func nextVoters(after seats: VoterSet, towards voters: [UInt64], in context: borrowing EngineContext)
    -> (
      names: [UInt64], size: Int
    )?
  {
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

  /// Moves the list of voters towards `size` servers. Only one name changes at a time.
  ///
  /// A missing voter first loses its vote, and the best spare then gets the free one. For a running voter, the spare
  /// gets an additional vote first. A free vote would cost the majority if other voters had just crashed unnoticed.
  private mutating func nextVoters(
    under lease: CoordinatorLease, towards size: Int, in context: borrowing EngineContext
  ) -> (
    names: [UInt64], size: Int
  )? {
    let (seats, zones) = (lease.seats, VoterZones(lease.seats, in: context))
    let haveAllAnnounced = departuresSince.map { context.now >= $0 + Self.departurePatience } ?? true
    if haveAllAnnounced, let name = zones.departing(in: context),
      zones.successor(of: name, in: context)?.isRetiring != false
    {
      return (seats.names.filter { $0 != name }, seats.size - 1)
    }
    if seats.size < size {
      // A further vote comes with its voter. A free one would only raise the majority.
      guard let next = zones.next(wanted: size, in: context), !next.isLeaving else { return nil }
      return (seats.names + [next.name], max(seats.size, seats.names.count + 1))
    }
    if seats.size > size, seats.names.count < seats.size { return (seats.names, seats.size - 1) }
    if seats.size > size {
      let missing = seats.names.filter { missingSince[$0] != nil }
      let keepsMajority = seats.size - missing.count - 1 > (seats.size - 1) / 2
      let (voter, spare) = (handover?.voter, handover?.spare)
      let planned = missing.first { $0 == spare } ?? seats.names.first { $0 == voter && keepsMajority }
      let worst = zones.worstFirst.first { $0 != context.members.me.nameHash }
      guard let given = planned ?? missing.first ?? zones.retiring.first ?? worst else { return nil }
      handover = nil
      return (seats.names.filter { $0 != given }, seats.size - 1)
    }
    if seats.names.count < size {
      return zones.next(wanted: size, in: context).map { (seats.names + [$0.name], seats.size) }
    }
    guard seats.names.count > seats.majority, haveAllAnnounced else { return nil }
    guard let (voter, spare) = replacement(in: seats, zones, in: context) else { return nil }
    guard missingSince[voter] == nil, size < VoterSet.sizeLimit else {
      return (seats.names.filter { $0 != voter }, size)
    }
    // A member that has just started abstains, and the longer list needs a larger majority.
    guard spare.isStable || lease.grantCount(at: context.now) > (size + 1) / 2 else { return nil }
    handover = (voter, spare.name)
    return (seats.names + [spare.name], size + 1)
  }

  /// Returns the voter that is replaced next, and the spare that replaces it. A voter is replaced if it has left, has
  /// been missing for `voterTimeout`, drains or leaves, is less fit, or is in a crowded zone.
  private func replacement(in seats: VoterSet, _ zones: VoterZones, in context: borrowing EngineContext) -> (
    voter: UInt64, spare: VoterZones.Candidate
  )? {
    for name in seats.names {
      guard let since = missingSince[name] else { continue }
      let hasLeft = context.members.table.departedName(among: [name]) != nil
      guard hasLeft || context.now >= since + context.settings.voterTimeout,
        let successor = zones.successor(of: name, in: context)
      else { continue }
      if !successor.isLeaving, hasLeft || successor.isStable { return (name, successor) }
    }
    // A drained voter still does its job. So the spare first replaces a voter that does not.
    if !zones.retiring.isEmpty, !zones.isAnyLeaving, let repair = zones.surplus(in: context),
      zones.lacksEssentials(repair.voter, of: repair.spare)
    {
      return repair
    }
    for name in zones.retiring {
      if let successor = zones.successor(of: name, in: context), !successor.isRetiring { return (name, successor) }
    }
    return context.now >= nextImprovement ? zones.surplus(in: context) : nil
  }
}
