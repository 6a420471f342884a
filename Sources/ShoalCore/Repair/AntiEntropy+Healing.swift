/// Pings dead members to find those that have come back, as after a split. The ping tells a member that it is
/// considered dead, and the member's answer refutes that.
extension AntiEntropy {
  /// Begins to ping dead members, once this member is admitted.
  mutating func begin(in context: inout EngineContext) {
    lastHealTurn = context.now
    if !context.isComparing { armHealing(in: &context) }
  }

  private func armHealing(in context: inout EngineContext) {
    let interval = context.settings.healInterval
    context.timers.set(.heal, at: context.now + interval + context.random.jitter(interval))
  }

  /// Pings a random dead member at intervals, in case it has come back. Only used without the feature `.digestRepair`.
  mutating func heal(in context: inout EngineContext) {
    guard context.phase == .admitted else { return }
    armHealing(in: &context)
    guard let burial = context.members.randomDead(&context.random) else { return }
    context.ping(burial.index, for: .heal, timeout: context.settings.probeTimeout)
  }

  /// Now and then pings a random dead member, in case it has come back. All members share this work, so that each dead
  /// one is pinged regularly.
  mutating func healByTurns(in context: inout EngineContext) {
    let elapsed = context.now.since(lastHealTurn)
    guard elapsed >= ReconnectSchedule.pause else { return }
    lastHealTurn = context.now
    guard let burial = context.members.randomDead(&context.random),
      ReconnectSchedule.asks(
        dead: context.members.burials.count, living: context.members.livingCount, elapsed: elapsed,
        age: context.now.since(burial.buriedAt), random: &context.random),
      let endpoint = context.members.endpoint(burial.index), !context.members.holdsLiving(endpoint)
    else { return }
    context.ping(burial.index, for: .heal, timeout: context.settings.probeTimeout)
  }
}
