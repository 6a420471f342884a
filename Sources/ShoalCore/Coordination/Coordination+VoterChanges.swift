/// How a coordinator changes the list of voters: one name at a time, each time with the consent of a majority.
extension Coordination {
  /// Changes the list of voters by one step towards the configuration, once a majority of voters has the present list.
  ///
  /// - Parameter hasFreshMajority: whether a majority has just granted a round of requests.
  mutating func changeVotersIfNeeded(hasFreshMajority: Bool = false, in context: inout EngineContext) {
    // The next list may need the vote that is being transferred.
    guard let lease = self.lease, lease.isSettled, !lease.isTransferring, voterPlan.isDue(in: context) else { return }
    voterPlan.noteMissingVoters(of: lease, in: context)
    let uid = missingUID(under: lease, in: context)
    // Before its first term, a coordinator only adds the UID.
    var plan = voterPlan
    let next = role.isCoordinator ? plan.nextVoters(under: lease, in: context) : nil
    guard let (names, size) = uid == nil ? next : (lease.seats.names, lease.seats.size) else {
      return voterPlan.planImprovement(of: lease.seats, in: context)
    }
    // A list with a free vote cannot elect beside a blank voter. So it is not offered to voters that may be gone.
    let freesVote = names.count < lease.seats.names.count && size == lease.seats.size
    guard !freesVote || hasFreshMajority else { return voterPlan.lookAgain() }
    // Nor does a vote become free before its successor can take it.
    let offered = VoterSet(size: size, names: names)
    let successor = freesVote ? VoterZones(offered, in: context).next(wanted: size, in: context) : nil
    let goal = successor.map { VoterSet(size: size, names: names + [$0.name]) } ?? offered
    guard uid != nil || mapHolders.allowChange(from: lease.seats, to: goal, in: context) else {
      return voterPlan.lookAgain()
    }
    // The planner learns only of the changes that are made.
    voterPlan = plan
    let added = names.first { !lease.seats.contains($0) }.flatMap { livingVoter(named: $0, in: context) }
    // First store the unchanged list of voters under this coordinator's epoch. Otherwise a change that an earlier
    // coordinator has begun could still succeed, and there would be two lists of voters.
    let isOurs = lease.seats.epoch == lease.epoch
    context.counters.seatsChanged += 1
    role.updateLease { [now = context.now] lease in
      if isOurs {
        lease.changeVoters(names, size: size, adding: uid)
        if let added, added.profile?.hasStateFile == true {
          lease.transferVote(added.nameHash, to: added.origin, now: now)
        }
      } else {
        lease.changeVoters(lease.seats.names, size: lease.seats.size)
      }
      lease.nextRound = now
    }
    armCoordination(at: context.now, in: &context)
  }

  /// Notes who has the partition map, and goes on with a change of the voters that has waited for that.
  mutating func take(_ holders: MapHolders, in context: inout EngineContext) {
    mapHolders = holders
    if role.isCoordinator { changeVotersIfNeeded(in: &context) }
  }

  private func livingVoter(named name: UInt64, in context: borrowing EngineContext) -> MemberRecord? {
    VoterSet(names: [name]).livingRecords(in: context).first
  }

  /// By how many changes a forced list of voters is ahead, so that it replaces all lists that the lost voters made.
  private static let forcedLead: UInt32 = 1 << 16

  /// Makes the living voters the only ones, or this member if none lives, without the consent of a majority.
  ///
  /// The lost voters can still elect a coordinator among themselves, so only an operator may ask for this. The other
  /// members learn the list from this member's request for a lease.
  mutating func formQuorum(in context: inout EngineContext) throws(OperationRefusal) {
    guard context.settings.isCoordinating else { throw .coordinationOff }
    guard !context.isIsolated, !context.isProvingLinks else { throw .isolated }
    guard let seats = seats(in: context), !hasLivingMajority(in: context) else { return }
    let own = context.members.me.nameHash
    let living = seats.names.filter { $0 == own || context.members.table.livingHolder(ofName: $0) != nil }
    let forced = VoterSet(
      change: min(seats.change + Self.forcedLead, VoterSet.changeLimit - 1), epoch: context.members.highestEpoch,
      names: living.isEmpty ? [own] : living, cluster: context.cluster.uid ?? seats.cluster)
    learn(forced, from: .majority, in: &context)
    armCoordination(at: context.now, in: &context)
  }
}

extension MapHolders {
  /// Whether the coordinator may change the list of voters from `present` to `next`. Votes move only where the map is.
  ///
  /// A new coordinator looks for the map at a majority of the voters. So each list of voters must have the map in every
  /// majority, as each configuration of Raft has the committed log.
  fileprivate func allowChange(from present: VoterSet, to next: VoterSet, in context: borrowing EngineContext) -> Bool {
    guard case .only(let holders) = self else { return true }
    let living = next.livingRecords(in: context)
    let behind = living.filter { $0.runsPlacement && !holders.contains($0.id) }
    let isInEveryMajority = next.names.count - living.count { holders.contains($0.id) } < next.majority
    // Without a voter that is behind, waiting would bring the map to no further voter.
    return !holders.isEmpty && behind.allSatisfy { present.contains($0.nameHash) }
      && (isInEveryMajority || behind.isEmpty)
  }
}
