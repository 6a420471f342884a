/// How a member learns the list of voters: at its admission, from the coordinator's claim, or by asking other members.
extension Coordination {
  /// Probe periods without a coordinator after which a member asks whether its list of voters is outdated.
  private static let doubtPeriods = 3

  func listRule(in context: borrowing EngineContext) -> VoterListRule {
    VoterListRule(
      known: votes.list, knowsTerms: votes.knowsTerms, cluster: context.cluster.uid, hasFollowed: terms.highestEpoch > 0
    )
  }

  /// Stores a list of voters if `VoterListRule` accepts it, and gives up a lease that rests on an older list.
  ///
  /// - Parameter names: names of voters that the sender has told.
  mutating func learn(
    _ seats: VoterSet, from source: VoterListRule.Source, names: [String] = [], in context: inout EngineContext
  ) {
    let isNew = votes.take(seats, from: source, by: listRule(in: context), as: context.members.me.nameHash)
    if !names.isEmpty { votes.updateNames(told: names, in: context) }
    guard isNew else { return }
    if lease?.seats.replaces(seats, isHeld: false) == false { releaseLease(in: &context) }
    remember(in: &context)
  }

  /// Takes the list of voters from an answer to a question, or from a voter's refusal of a lease.
  mutating func takeVoters(
    _ seats: VoterSet, names: [String], answering sequence: UInt32, in context: inout EngineContext
  ) {
    let (before, isPast) = (votes.list, voterQueries.asksForPast(sequence))
    if isPast || lease?.isHeld == false {
      // A candidate that is no voter has its first list only in its lease.
      guard isPast || seats != lease?.seats else { return }
      learn(seats, from: .witness, names: names, in: &context)
    } else if lease == nil, voterQueries.asksForVoters(sequence) {
      learn(seats, from: .member, names: names, in: &context)
    }
    guard votes.list != before else { return }
    if isPast { votes.noteElection() }
    voterQueries.votersAnswered()
    armCoordination(at: context.now, in: &context)
  }

  /// Asks other members for the list of voters. A coordinator publishes the list in its record. Without a coordinator,
  /// this member may know no list, or only an old one.
  mutating func askForVoters(in context: inout EngineContext) {
    guard context.hasQuorum, !hasLivingMajority(in: context) else { return }
    let query = voterQueries.askForVoters(in: &context)
    armCoordination(at: query.againAt, in: &context)
    guard query.isNew else { return }
    let question = votersQuestion(in: context)
    let holders = seats(in: context)?.names.filter { $0 != context.members.me.nameHash } ?? []
    var asked = holders.compactMap { context.members.table.livingHolder(ofName: $0) }
    for _ in 0..<VoterDiscovery.askedLimit {
      if let index = context.members.randomLiving(&context.random), !asked.contains(index) { asked.append(index) }
    }
    for index in asked {
      context.counters.leaseRequestsSent += 1
      sendLease(.leaseRequest, sequence: query.sequence, to: index, in: &context) { question.write(to: &$0) }
    }
  }

  /// The request by which a member without a living majority asks for the list of voters.
  func votersQuestion(in context: borrowing EngineContext) -> LeaseRequest {
    LeaseRequest(
      epoch: max(context.members.highestEpoch, 1), isFirst: false, isHeld: false, leaseTime: context.settings.leaseTime,
      seats: VoterSet(names: []))
  }

  /// Asks a few members whether the cluster has had a coordinator, and which voters. Members that join during a vacancy
  /// could otherwise take themselves for the first ones, and form a second quorum. During a long vacancy, a member that
  /// has a list asks one other member, so that all report the same voters. Called once a probe period.
  ///
  /// - Parameter informed: a further member to ask, which knows the voters.
  mutating func askForPast(also informed: SlotIndex? = nil, in context: inout EngineContext) {
    guard context.members.livingCount > 1, context.settings.isCoordinating else { return }
    var count = VoterDiscovery.askedLimit
    if !votes.knowsTerms {
      guard case .expectedSize = context.settings.quorum, votes.list?.change ?? 0 == 0 else { return }
    } else if votes.list == nil {
      guard context.cluster.uid != nil else { return }
    } else {
      guard reign == nil, named == nil || terms.vacantPeriods >= Self.doubtPeriods else { return }
      count = 1
    }
    var question = votersQuestion(in: context)
    question.isHeld = true
    let sequence = voterQueries.askForPast(in: &context)
    for number in 0..<count {
      guard let index = (number == 0 ? informed : nil) ?? context.members.randomLiving(&context.random) else { return }
      // Most members do not answer, so this question must not count as missed.
      sendLease(.leaseRequest, sequence: sequence, to: index, expectsAnswer: false, in: &context) {
        question.write(to: &$0)
      }
    }
  }
}
