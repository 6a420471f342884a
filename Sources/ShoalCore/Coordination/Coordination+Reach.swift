/// What a member does while too few voters can be reached: it calls the absent ones, or lets a better connected member
/// coordinate.
extension Coordination {
  /// Probe periods without a coordinator after which a member steps aside although another one has abdicated before.
  private static let vacancyLimit = 10

  /// Whether this member has a vote, and there has been no coordinator for five probe periods.
  func isVoteMissed(in context: borrowing EngineContext) -> Bool {
    terms.vacantPeriods >= 5 && hasVote(in: context)
  }

  func hasVote(in context: borrowing EngineContext) -> Bool {
    seats(in: context)?.contains(context.members.me.nameHash) ?? false
  }

  /// Pings the dead voters while the living ones are no majority, and asks them for the list of voters. The question
  /// tells a voter that holds itself back after a bad connection that its vote is needed. Called once a probe period.
  mutating func callAbsentVoters(in context: inout EngineContext) {
    guard let seats = votes.list, hasVote(in: context), !hasLivingMajority(in: context) else { return }
    let question = votersQuestion(in: context)
    for name in seats.names where context.members.table.livingHolder(ofName: name) == nil {
      guard let index = context.members.table.deadHolder(ofName: name) else { continue }
      context.ping(index, for: .heal, timeout: context.settings.probeTimeout)
      sendLease(.leaseRequest, sequence: 0, to: index, in: &context) { question.write(to: &$0) }
    }
  }

  /// The living voters that do not answer this member directly, if it should coordinate and the others are no majority.
  func doubtedVoters(in context: borrowing EngineContext) -> [SlotIndex] {
    guard named?.id == context.members.me.id, let seats = seats(in: context) else { return [] }
    var doubted: [SlotIndex] = []
    for name in seats.names where name != context.members.me.nameHash {
      guard let index = context.members.table.livingHolder(ofName: name) else { continue }
      let misses = routes.misses(of: context.members.id(index))
      if terms.vacantPeriods >= 3 || misses > ElectionMessageRoutes.missLimit { doubted.append(index) }
    }
    return lacksMajority(without: doubted.count, in: context) ? doubted : []
  }

  /// Lets the next member coordinate, if this one reaches a majority of the voters only through helpers.
  ///
  /// - Parameter detoured: the number of voters that answer probes through a helper, but not directly.
  mutating func stepAsideIfCutOff(from detoured: Int, in context: inout EngineContext) {
    guard lacksMajority(without: detoured, in: context), isAnotherEligible(in: context) else { return }
    // After one abdication, the next member goes on through helpers. There may be no member with a direct majority.
    let isSecond = context.members.living.contains { context.members.record($0).flags.contains(.abdicated) }
    guard !isSecond || terms.vacantPeriods >= Self.vacancyLimit else { return }
    routes = ElectionMessageRoutes()
    context.outbox.warnings.append(.steppedAside)
    stepAside(in: &context)
  }

  /// Whether the living voters are a majority, but not without `count` of them.
  private func lacksMajority(without count: Int, in context: borrowing EngineContext) -> Bool {
    guard count > 0, let seats = seats(in: context) else { return false }
    let living = seats.livingCount(in: context)
    return living >= seats.majority && living - count < seats.majority
  }
}
