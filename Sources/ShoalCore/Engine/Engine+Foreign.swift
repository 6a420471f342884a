/// What a process does when most of its seeds belong to another cluster: a worker follows them, and a server stops
/// serving.
extension Engine {
  /// Judges the latest answers of the seeds. Called between the rounds of a joiner, and in each probe period.
  mutating func followSeeds() {
    guard context.phase == .admitted ? seeds.resolving.isEmpty : context.phase == .joining && !seeds.isInRound(context)
    else { return }
    guard let (count, theirs) = seeds.foreignMajority, let ours = context.cluster.uid,
      // A cluster that runs does not stop because a few addresses were reused.
      count > coordination.seats(in: context)?.livingCount(in: context) ?? 0
    else { return context.cluster.isOutnumbered = false }
    context.cluster.isOutnumbered = true
    guard context.settings.isDisposable, !coordination.hasVote(in: context),
      !coordination.hasLivingMajority(in: context)
    else { return }
    // A worker takes no member along, so that it never joins two clusters together.
    for index in context.members.living where index != context.members.myIndex {
      guard context.members.isOccupied(index), context.members.status(index).isLiving else { continue }
      detector.declareDead(index, because: .leftBehind, in: &context)
      followChanges()
    }
    coordination.move(to: theirs, in: &context)
    context.outbox.warnings.append(.movedCluster(from: ours))
    seeds.moved(in: &context)
  }
}
