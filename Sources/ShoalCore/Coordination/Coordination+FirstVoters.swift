/// How a cluster with `Quorum.expectedSize` gets its first voters.
///
/// The founder alone chooses them, as soon as enough members have joined, and each later joiner gets the list with its
/// admission. So there is one first list, however the network is partitioned. The next senior member chooses instead
/// only if the founder has certainly stopped.
extension Coordination {
  /// Probe periods for which the founder's successor asks other members for a list, before it makes one.
  private static let successorPeriods = 3

  /// Whether the cluster waits for its first list of voters, as far as this member knows.
  private func awaitsFirstVoters(in context: borrowing EngineContext) -> Bool {
    guard case .expectedSize = context.settings.quorum, context.settings.isCoordinating else { return false }
    return vote.seats == nil && !knowsTerms && context.phase == .admitted && !context.isDownloading
  }

  /// Chooses the first voters, if this member has founded the cluster and enough members have joined.
  mutating func chooseFirstVotersAsFounder(in context: inout EngineContext) {
    guard context.members.me.seniority == 1, awaitsFirstVoters(in: context) else { return }
    if let seats = firstVoters(in: context) { adoptFirst(seats, in: &context) }
  }

  /// Chooses the first voters in place of a founder that has stopped. Called once a probe period.
  mutating func chooseFirstVotersAsSuccessor(in context: inout EngineContext) {
    guard awaitsFirstVoters(in: context), !context.isIsolated, let seats = firstVoters(in: context),
      elder(in: context) == nil
    else {
      return voterQueries.resetSuccession()
    }
    if voterQueries.countSuccession() > Self.successorPeriods {
      adoptFirst(seats, in: &context)
    } else {
      askForVoters(in: &context)
    }
  }

  /// The dead member that may have chosen the first voters behind a network partition, so that no other member may.
  func awaitedFounder(in context: borrowing EngineContext) -> SlotIndex? {
    guard awaitsFirstVoters(in: context), let index = elder(in: context) else { return nil }
    return context.members.status(index) == .dead ? index : nil
  }

  /// Takes the voters that the admitting member knows.
  mutating func admitted(with seats: VoterSet?, in context: inout EngineContext) {
    guard context.settings.keepsClusterUID else { return }
    if context.cluster.uid == nil, let uid = context.members.me.cluster { adopt(uid, in: &context) }
    // A cluster that this process has not found yet needs time to find it, before a first election.
    if !knowsTerms { vote.abstain(until: context.now + CoordinatorLease.promise(context.settings.leaseTime)) }
    guard let seats, vote.seats == nil, isPossible(seats, in: context) else { return }
    vote.adopt(seats)
    remember(in: &context)
  }

  private mutating func adoptFirst(_ seats: VoterSet, in context: inout EngineContext) {
    vote.adopt(seats)
    remember(in: &context)
    armCoordination(at: context.now, in: &context)
  }

  /// The most senior living members; nil while there are too few.
  private func firstVoters(in context: borrowing EngineContext) -> VoterSet? {
    let size = context.settings.quorum.seatCount
    guard context.members.livingCount >= size else { return nil }
    let senior = context.members.living.map { context.members.record($0) }.filter { $0.role == .member }
      .sorted { ($0.seniority, $0.id) < ($1.seniority, $1.id) }
    let names = Set(senior.prefix(size).map(\.nameHash))
    return names.count == size ? VoterSet(names: Array(names)) : nil
  }

  /// The most senior other member that would choose the first voters, and may still run; nil if this member is more
  /// senior. O(members).
  private func elder(in context: borrowing EngineContext) -> SlotIndex? {
    var eldest = (index: SlotIndex?.none, record: context.members.me)
    for index in (0..<context.members.table.slotCount).map(SlotIndex.init) where context.members.isOccupied(index) {
      let (record, status) = (context.members.record(index), context.members.status(index))
      let hasStopped =
        status == .left || status == .dead && context.members.evidence(index)?.paths.contains(.refused) == true
      guard !hasStopped, (record.seniority, record.id) < (eldest.record.seniority, eldest.record.id),
        record.rules == context.members.me.rules, !record.predatesClusterUID
      else { continue }
      eldest = (index, record)
    }
    return eldest.index
  }
}
