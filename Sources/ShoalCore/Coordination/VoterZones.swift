/// Chooses the members that should vote. Voters must be fit for the job, and are spread over regions first, and then
/// over zones, so that the failure of one of them does not take away the majority.
///
/// Unless `acceptsAnySpare` is set, a server's vote moves only to another server. A member that may not coordinate
/// takes one only as a tie-breaker: it is the better voter, and those that may coordinate stay a majority.
struct VoterZones {
  /// A member that has a vote, or could get one.
  struct Candidate {
    let record: MemberRecord
    let name: UInt64
    let zone: MemberLocation
    let fitness: VoterFitness
    /// Whether the member has been alive, and not suspected, for `stableTime`.
    let isStable: Bool

    var isRetiring: Bool { record.isRetiring }
    var isLeaving: Bool { record.flags.contains(.leaving) }
    var isEligible: Bool { fitness.contains(.eligible) }

    fileprivate init(_ index: SlotIndex, in context: borrowing EngineContext) {
      record = context.members.record(index)
      (name, zone, fitness) = (record.nameHash, record.location, VoterFitness(record, in: context))
      // After the clock was set back, the difference wraps around, and the member counts as stable.
      isStable =
        context.members.status(index) == .alive
        && context.time.wallMilliseconds &- context.members.table.statusSince(index) >= stableTime
    }

    /// Whether this member has all that a vote needs, or is declared a server.
    fileprivate func offers(_ needs: VoterFitness) -> Bool {
      fitness.contains(.declaredServer) || fitness.isSuperset(of: needs)
    }
  }

  /// How long a member must have been alive before it replaces a dead voter, in milliseconds.
  private static let stableTime: UInt64 = 10_000

  private let seats: VoterSet
  /// The living voters.
  private var holders: [Candidate] = []

  init(_ seats: VoterSet, in context: borrowing EngineContext) {
    self.seats = seats
    for name in seats.names {
      let index =
        name == context.members.me.nameHash ? context.members.myIndex : context.members.table.livingHolder(ofName: name)
      if let index { holders.append(Candidate(index, in: context)) }
    }
  }

  /// Whether any voter has announced that it leaves.
  var isAnyLeaving: Bool { holders.contains(where: \.isLeaving) }

  /// The living members that may get a vote and have none. O(members).
  private func spares(in context: borrowing EngineContext) -> [Candidate] {
    context.members.living.compactMap { index in
      let record = context.members.record(index)
      return record.mayVote(beside: context.members.me) && !seats.contains(record.nameHash)
        ? Candidate(index, in: context) : nil
    }
  }

  /// Whether a spare is not stable yet, so that time alone can change the choice. O(members).
  func awaitsStableMember(in context: borrowing EngineContext) -> Bool { spares(in: context).contains { !$0.isStable } }

  /// The numbers of voters in the region of a zone, and in the zone itself.
  private func crowd(at zone: MemberLocation, besides name: UInt64? = nil) -> (region: Int, zone: Int) {
    let others = holders.lazy.filter { $0.name != name }
    return (others.count { $0.zone.region == zone.region }, others.count { $0.zone == zone })
  }

  /// Returns the member that gets a free vote; nil if the vote must wait for a server. Another member gets it only as a
  /// tie-breaker, or in a cluster that has no further server. O(members).
  func next(wanted size: Int, in context: borrowing EngineContext) -> Candidate? {
    let needs = holders.reduce(VoterFitness()) { $0.union($1.fitness) }.intersection(.server)
    let mayBeAny =
      holders.count { $0.offers(needs) } > size / 2 || !hasHadSpare(offering: needs, in: context)
      || context.settings.acceptsAnySpare
    return best(offering: mayBeAny ? [] : needs, in: context)
  }

  /// Returns the best spare. A tie-breaker is chosen only if it is a better voter than the best server.
  /// Members that drain or leave come last. O(members).
  private func best(offering needs: VoterFitness, in context: borrowing EngineContext) -> Candidate? {
    let spares = spares(in: context).filter { $0.offers(needs) }
    let server = spares.filter(\.isEligible).min(by: precedes)
    let tieBreaker = spares.filter { !$0.isEligible }.min(by: precedes)
    guard let server, let tieBreaker else { return server ?? tieBreaker }
    guard server.isRetiring == tieBreaker.isRetiring else { return server.isRetiring ? tieBreaker : server }
    return improves(tieBreaker, on: server, in: context) ? tieBreaker : server
  }

  /// The order of spares: the fittest one, then a stable one, then the most senior one in the region and the zone with
  /// the fewest voters.
  private func precedes(_ one: Candidate, _ other: Candidate) -> Bool {
    func fit(_ spare: Candidate) -> (Int, Int) {
      (spare.isRetiring ? .max : -spare.fitness.rank, spare.isStable ? 0 : 1)
    }
    func place(_ spare: Candidate) -> (Int, Int, UInt64, NodeID) {
      let (region, zone) = crowd(at: spare.zone)
      return (region, zone, spare.record.seniority, spare.record.id)
    }
    return fit(one) == fit(other) ? place(one) < place(other) : fit(one) < fit(other)
  }

  /// Returns the best member that may take a voter's vote; nil if the vote must wait for its voter. O(members).
  func successor(of name: UInt64, in context: borrowing EngineContext) -> Candidate? {
    if let server = best(offering: needs(of: name, in: context), in: context) { return server }
    return context.settings.acceptsAnySpare ? best(offering: [], in: context) : nil
  }

  /// What a voter and at least one other voter have. An unknown voter counts as a server.
  private func needs(of name: UInt64, in context: borrowing EngineContext) -> VoterFitness {
    let own =
      holders.first { $0.name == name }?.fitness
      ?? context.members.table.formerHolder(ofName: name).map { VoterFitness(context.members.record($0), in: context) }
    let others = holders.reduce(VoterFitness()) { $1.name == name ? $0 : $0.union($1.fitness) }
    return others.intersection(own ?? .server).intersection(.server)
  }

  /// The voters to replace because some voter drains or leaves. While a majority would not be left without that voter,
  /// these are the missing ones.
  var retiring: [UInt64] {
    let names = holders.filter(\.isRetiring).map(\.name)
    return names.isEmpty || holders.count > seats.majority ? names : missing
  }

  private var missing: [UInt64] { seats.names.filter { name in !holders.contains { $0.name == name } } }

  /// Returns a voter whose vote ends without a successor, because it has declared that it never returns, and leaves or
  /// has left. Nothing else makes the list shorter than its setting. It grows again as servers join. O(members).
  ///
  /// If no voter stays, the whole cluster is being shut down, and all keep their votes.
  func departing(in context: borrowing EngineContext) -> UInt64? {
    guard holders.contains(where: { !$0.isLeaving }) else { return nil }
    let gone = missing.filter { name in
      guard let index = context.members.table.formerHolder(ofName: name) else { return false }
      return context.members.table.leaveReason(index) == .left && context.members.record(index).leavesForGood
    }
    // The coordinator goes last, because it has to make the changes.
    let leaving = holders.filter { $0.isLeaving && $0.record.leavesForGood }.sorted {
      $0.record.reign == nil && $1.record.reign != nil
    }
    let majorityAfterwards = (seats.size - 1) / 2 + 1
    return (gone + leaving.map(\.name)).first { name in holders.count { $0.name != name } >= majorityAfterwards }
  }

  /// Whether a member without a vote offers this, or did until it left or died. An evicted member does not count.
  private func hasHadSpare(offering needs: VoterFitness, in context: borrowing EngineContext) -> Bool {
    (0..<context.members.table.slotCount).map(SlotIndex.init).contains { index in
      guard context.members.isOccupied(index), context.members.table.leaveReason(index) != .evicted else {
        return false
      }
      let record = context.members.record(index)
      return record.mayVote(beside: context.members.me) && !seats.contains(record.nameHash)
        && Candidate(index, in: context).offers(needs)
    }
  }

  /// Returns a voter and the spare that should get its vote, because the voter is less fit, or its region or zone has
  /// too many voters. Nil if no change is an improvement, or if it would leave no living majority. O(members).
  func surplus(in context: borrowing EngineContext) -> (voter: UInt64, spare: Candidate)? {
    guard holders.count > seats.majority else { return nil }
    // A server may replace a tie-breaker as soon as it has joined.
    let servers = holders.allSatisfy(\.isEligible) ? [] : spares(in: context).filter(\.isEligible)
    for spare in [best(offering: [], in: context), best(offering: .eligible, in: context)] + servers {
      guard let spare else { continue }
      let worst = replaceable(by: spare).filter { improves(spare, on: $0, in: context) }.min(by: isWorse)
      if let worst { return (worst.name, spare) }
    }
    return nil
  }

  /// The voters whose votes a spare may take. A drained one takes a vote only if the stores need it, and only from a
  /// worker, which cannot get it back.
  private func replaceable(by spare: Candidate) -> [Candidate] {
    guard spare.isRetiring else { return holders }
    let isNeeded =
      spare.fitness.contains(.placement) && holders.count { $0.fitness.contains(.placement) } < seats.majority
    let isOnlyDrained = !spare.isLeaving && spare.record.condition.impairments.isDisjoint(with: .ofMachine)
    return isNeeded && isOnlyDrained ? holders.filter { !$0.fitness.contains(.quorumSetting) } : []
  }

  /// Whether a living voter lacks placement or the quorum setting, which a spare has.
  func lacksEssentials(_ name: UInt64, of spare: Candidate) -> Bool {
    holders.contains { $0.name == name && $0.fitness.essentialRank < spare.fitness.essentialRank }
  }

  /// The living voters, beginning with the least fit voter in the most crowded zone.
  var worstFirst: [UInt64] { holders.sorted(by: isWorse).map(\.name) }

  private func isWorse(_ left: Candidate, than right: Candidate) -> Bool {
    guard left.fitness == right.fitness else { return left.fitness.rawValue < right.fitness.rawValue }
    let (one, other) = (crowd(at: left.zone), crowd(at: right.zone))
    return (one.region, one.zone, left.name) > (other.region, other.zone, right.name)
  }

  /// Whether a spare would be a better voter than `holder`, which has the vote or would get it otherwise.
  private func improves(_ spare: Candidate, on holder: Candidate, in context: borrowing EngineContext) -> Bool {
    let (held, offered) = (holder.fitness, spare.fitness)
    // Otherwise joiners could change the rules by being fitter than the voters.
    guard offered.contains(.rulesInForce) || !held.contains(.rulesInForce) else { return false }
    guard held.essentialRank == offered.essentialRank else { return held.essentialRank < offered.essentialRank }
    let takesTieBreaker = holders.count { $0.isEligible && $0.name != holder.name } >= seats.majority
    if spare.isEligible != holder.isEligible, !takesTieBreaker { return spare.isEligible }
    guard held.rank == offered.rank else { return held.rank < offered.rank }
    let isServerBack = spare.isEligible && !holder.isEligible
    guard holder.name != context.members.me.nameHash, spare.isStable || !holder.isStable || isServerBack else {
      return false
    }
    let (here, there) = (crowd(at: holder.zone, besides: holder.name), crowd(at: spare.zone, besides: holder.name))
    return here > there || here == there && isServerBack
  }
}
