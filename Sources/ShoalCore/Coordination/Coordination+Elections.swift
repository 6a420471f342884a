/// Elects a coordinator when an operator asks for it. The member that the coordination policy chooses claims a higher
/// epoch, even if it coordinates already.
///
/// An operator may ask any member for an election. That member sends a request to the chosen one, and repeats it until
/// there is a coordinator with a higher epoch. The chosen member accepts one request a second at most, and needs the
/// usual confirmation by other members.
extension Coordination {
  mutating func elect(in context: inout EngineContext) throws(OperationRefusal) {
    guard context.settings.isCoordinating else { throw .coordinationOff }
    guard !context.isIsolated, !context.isProvingLinks else { throw .isolated }
    guard named != nil else {
      throw context.settings.election == nil ? .nobodyEligible : .notCoordinating(follows: nil)
    }
    guard hasLivingMajority(in: context) else { throw .noQuorum }
    operators.election = PendingOperatorRequests.ElectionRequest(
      epoch: context.members.highestEpoch, until: context.now + PendingOperatorRequests.forceTime, againAt: context.now)
    pursueElection(in: &context)
  }

  /// Asks the member that the coordination policy chooses to begin a new epoch. If another member coordinates at
  /// present, asks that one as well. Repeats this until there is a new epoch.
  mutating func pursueElection(in context: inout EngineContext) {
    guard var election = operators.election else { return }
    guard context.phase == .admitted, context.now < election.until, (reign?.epoch ?? 0) <= election.epoch else {
      operators.election = nil
      return
    }
    if election.againAt <= context.now {
      election.againAt = context.now + PendingOperatorRequests.electionInterval
      operators.election = election
      let named = self.named?.index
      let reigning = reign.flatMap { context.members.find($0.coordinator) }
      if let named { force(at: named, above: election.epoch, in: &context) }
      if let reigning, reigning != named { force(at: reigning, above: election.epoch, in: &context) }
    }
    armCoordination(at: election.againAt, in: &context)
  }

  private mutating func force(at index: SlotIndex, above epoch: UInt64, in context: inout EngineContext) {
    if index == context.members.myIndex {
      force(above: epoch, in: &context)
    } else {
      sendCoordination(.coordinationElection, sequence: 0, to: index, epoch: epoch, in: &context)
    }
  }

  /// Makes this member claim to coordinate under an epoch above `epoch`, because a member asked for an election. Does
  /// nothing if it coordinates under a higher epoch already.
  mutating func force(above epoch: UInt64, in context: inout EngineContext) {
    guard context.phase == .admitted, (context.members.me.reign?.epoch ?? 0) <= epoch else { return }
    guard named?.id == context.members.me.id else {
      // The coordination policy chooses another member. If this member still coordinates only because its fencing
      // tokens are in use, it stops now.
      if context.members.me.reign != nil { jobs = .abandoned }
      operators.version += 1
      return
    }
    if let last = operators.lastForcedAt, context.now.since(last) < PendingOperatorRequests.forceInterval {
      return
    }
    let until = context.now + PendingOperatorRequests.forceTime
    operators.lastForcedAt = context.now
    operators.forcedUntil = until
    operators.version += 1
    armCoordination(at: until, in: &context)
  }
}
