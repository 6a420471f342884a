/// A bug that tests plant on purpose, to see that the simulator's checks notice it. Members in production have none.
package enum PlacementBug: Sendable, Hashable, CaseIterable {
  /// Deliberate bug for tests: a dead member keeps its partitions for an hour.
  case awaitsTheDead
  /// Deliberate bug for tests: a new coordinator starts from its own partition map, without asking other members for
  /// theirs.
  case asksNobody
  /// Deliberate bug for tests: a member becomes the owner of a partition before it has a copy.
  case ownsBeforeCopied
  /// Deliberate bug for tests: an owner confirms a change before the other copies have it.
  case answersEarly
  /// Deliberate bug for tests: an owner returns changes that other copies may lack, and that could still be lost.
  case readsUnsettled
  /// Deliberate bug for tests: an owner answers reads although another member may own the partition by now.
  case readsWithoutLease
  /// Deliberate bug for tests: a new owner serves calls before the former owner has stopped.
  case servesAtOnce
  /// Deliberate bug for tests: an owner keeps answering without the coordinator's permission.
  case needsNoPermission
  /// Deliberate bug for tests: an owner carries out a repeated call a second time.
  case forgetsCalls
  /// Deliberate bug for tests: a member that had lost a partition for a while treats its old copy as complete.
  case trustsOldCopies
  /// Deliberate bug for tests: the coordinator plans fewer copies, since it ignores members that have not reported yet.
  case countsReportsOnly
  /// Deliberate bug for tests: an owner that starts from its disk does not ask whether other members have later
  /// entries.
  case trustsOldDisks
  /// Deliberate bug for tests: a caller takes the refusal of one attempt as the answer to the whole call, although
  /// another attempt may have made the change.
  case believesEachRefusal
  /// Deliberate bug for tests: after a network split, only one side's changes are kept.
  case losesOneSide
  /// Deliberate bug for tests: a member deletes a replica without proof that other members have its entries.
  case dropsWithoutProof
  /// Deliberate bug for tests: a member leaves before other members have its partitions.
  case leavesAtOnce
  /// Deliberate bug for tests: a partition waits only for its last holders, and not for other complete replicas.
  case forgetsEligible
  /// Deliberate bug for tests: a new owner serves before it has heard from enough replicas.
  case hearsTooFew
}
