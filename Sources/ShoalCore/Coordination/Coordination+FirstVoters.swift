/// How a cluster with `Quorum.expectedSize` gets its first voters.
///
/// The founder alone chooses them, as soon as enough members have joined, and each later joiner gets the list with its
/// admission. So there is one first list, however the network is partitioned. The next senior member chooses instead
/// only if the founder has left, was evicted, or was replaced by a new process. A closed port proves nothing, because a
/// firewall that rejects connections looks the same.
extension Coordination {
  /// Probe periods for which the founder's successor asks other members for a list, before it makes one.
  private static let successorPeriods = 3

  /// Whether the cluster waits for its first list of voters, as far as this member knows.
  private func awaitsFirstVoters(in context: borrowing EngineContext) -> Bool {
    guard case .expectedSize = context.settings.quorum, context.settings.isCoordinating else { return false }
    return context.hasQuorum && votes.list == nil && !votes.knowsTerms && context.phase == .admitted
      && !context.isDownloading
  }

  /// Chooses the first voters, if this member has founded the cluster and enough members have joined.
  mutating func chooseFirstVotersAsFounder(in context: inout EngineContext) {
    guard context.members.me.seniority == 1, awaitsFirstVoters(in: context) else { return }
    if let seats = firstVoters(in: context) { chooseFirst(seats, in: &context) }
  }

  /// Chooses the first voters in place of a founder that has stopped. Called once a probe period.
  mutating func chooseFirstVotersAsSuccessor(in context: inout EngineContext) {
    guard awaitsFirstVoters(in: context), !context.isIsolated, let seats = firstVoters(in: context),
      elder(in: context) == nil
    else {
      return voterQueries.resetSuccession()
    }
    if voterQueries.countSuccession() > Self.successorPeriods {
      chooseFirst(seats, in: &context)
    } else {
      askForVoters(in: &context)
    }
  }

  /// The dead member that may have chosen the first voters behind a network partition, so that no other member may.
  func awaitedFounder(in context: borrowing EngineContext) -> SlotIndex? {
    guard awaitsFirstVoters(in: context), let index = elder(in: context) else { return nil }
    return context.members.status(index) == .dead ? index : nil
  }

  private mutating func chooseFirst(_ seats: VoterSet, in context: inout EngineContext) {
    learn(seats, from: .founder, in: &context)
    armCoordination(at: context.now, in: &context)
  }

  /// The most senior servers; nil while there are too few. If other members make up the number, a majority of the
  /// servers is enough, and the remaining votes wait. So a rolling restart that adds a quorum keeps a coordinator.
  private func firstVoters(in context: borrowing EngineContext) -> VoterSet? {
    let quorum = context.settings.quorum
    guard context.members.livingCount >= quorum.seatCount else { return nil }
    let (members, me) = (context.members.living.map { context.members.record($0) }, context.members.me)
    let senior = members.filter { $0.mayVote(beside: me) }.sorted { ($0.seniority, $0.id) < ($1.seniority, $1.id) }
    let names = Set(senior.prefix(quorum.seatCount).map(\.nameHash))
    guard names.count >= quorum.majority,
      members.count(where: { $0.role == .member && $0.profile?.role != .worker }) >= quorum.seatCount
    else { return nil }
    return VoterSet(size: quorum.seatCount, names: Array(names))
  }

  /// The most senior other member that would choose the first voters, and may still run; nil if this member is more
  /// senior. O(members).
  private func elder(in context: borrowing EngineContext) -> SlotIndex? {
    var eldest = (index: SlotIndex?.none, record: context.members.me)
    for index in (0..<context.members.table.slotCount).map(SlotIndex.init) where context.members.isOccupied(index) {
      let record = context.members.record(index)
      guard context.members.status(index) != .left,
        (record.seniority, record.id) < (eldest.record.seniority, eldest.record.id),
        record.rules == context.members.me.rules
      else { continue }
      eldest = (index, record)
    }
    return eldest.index
  }
}
