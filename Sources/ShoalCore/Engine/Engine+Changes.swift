/// Passes each change of the member list on to the parts of the engine that depend on it.
extension Engine {
  /// Passes queued changes of the member list to all parts of the engine, oldest first.
  mutating func followChanges() {
    while let change = context.changes.popFirst() {
      antiEntropy.follow(change, in: &context)
      dissemination.follow(change, in: &context)
      detector.follow(change, in: &context)
      metadata.follow(change, in: &context)
      seeds.follow(change, in: &context)
      coordination.follow(change, in: &context)
      clients.follow(change, in: context)
      bury(change)
      followNames(change)
      noteOtherCluster(change)
    }
  }

  /// Reports that two clusters have met. They have met if an unknown member joins that already coordinates, while this
  /// cluster has a coordinator of its own.
  private mutating func noteOtherCluster(_ change: MemberChange) {
    guard change.kind == .joined, context.phase == .admitted, !context.isDownloading,
      context.members.record(change.index).reign != nil, let own = coordination.reign,
      own.coordinator == context.members.me.id || isLivingPeer(own.coordinator)
    else { return }
    context.outbox.warnings.append(.clustersMet(ours: own.name, theirs: context.members.member(change.index)))
  }

  // MARK: Tombstones of members that have died or left

  /// Remembers a member that has died or left, as a tombstone. Over the limit, the oldest tombstone is removed.
  private mutating func bury(_ change: MemberChange) {
    guard change.kind == .died || change.kind == .left, change.before != .dead else { return }
    if context.members.burials.isEmpty {
      context.timers.set(.reap, at: context.now + context.settings.tombstoneLifetime)
    }
    context.members.bury(change.index, now: context.now)
    while context.members.burials.count > context.settings.tombstoneLimit { forgetOldest() }
  }

  /// Forgets members that have been dead or gone for longer than `tombstoneLifetime`.
  mutating func reap() {
    let lifetime = context.settings.tombstoneLifetime
    while let first = context.members.burials.first, context.now.since(first.buriedAt) >= lifetime { forgetOldest() }
    context.members.droppedTombstones.expire(at: context.now)
    if let next = context.members.burials.first { context.timers.set(.reap, at: next.buriedAt + lifetime) }
  }

  private mutating func forgetOldest() {
    guard let index = context.members.popBurial() else { return }
    let (record, expiry) = (
      context.members.record(index), context.members.table.buriedAt(index) + context.settings.tombstoneLifetime
    )
    if context.now < expiry, context.members.status(index) == .dead,
      context.members.table.livingNamesake(of: record) == nil, context.members.table.deadNamesake(of: record) == nil
    {
      context.members.droppedTombstones.insert(record, until: expiry, limit: context.settings.memberLimit)
    }
    context.outbox.events.append(.reaped(context.members.member(index)))
    metadata.forget(context.members.id(index))
    detector.forget(index, in: context)
    context.members.forget(index)
  }
}
