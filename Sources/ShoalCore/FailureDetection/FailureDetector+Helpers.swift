/// Chooses the helpers of a probe: other members that are asked to ping a silent target.
extension FailureDetector {
  /// How many members of a far target's region are asked in each of two steps of a probe.
  private static let helpersNearTarget = 2

  mutating func askHelpers(_ position: Int, _ target: SlotIndex, in context: inout EngineContext) {
    let wanted = context.settings.indirectProbeCount
    // The helper that reached the target last time may be the only member that can.
    let known =
      indirectRoutes[probes[position].target]?.helper
      ?? probes[position].region.flatMap { unreachableRegions[$0]?.helper }
    if let known, wanted > 1, context.members.isLiving(known), let helper = context.members.find(known) {
      recruit(helper, for: position, target, in: &context)
    }
    guard wanted > 0 else { return }
    if probes[position].helpers.isEmpty { recruitLikelyHelper(for: position, target, in: &context) }
    // After a mass failure, most random helpers would be dead.
    if probes[position].region == nil || sweep?.isRefusal == true, let survivors = sweep?.survivors.latest,
      !survivors.isEmpty
    {
      let start = context.random.below(survivors.count)
      for step in survivors.indices where probes[position].helpers.count < max(1, wanted - 1) {
        guard let helper = context.members.find(survivors[(start + step) % survivors.count]) else { continue }
        if context.members.status(helper).isLiving { recruit(helper, for: position, target, in: &context) }
      }
    }
    if let region = probes[position].region {
      // Helpers near the target tell whether it or its region is silent. A neighbour of this member tells whether this
      // member's own connection is at fault, and a third region whether there is a way around.
      recruit(Self.helpersNearTarget, in: region, for: position, target, in: &context)
      recruit(1, in: context.myRegion, for: position, target, in: &context)
      if let third = drawReachableRegion(besides: region, in: &context) {
        recruit(1, in: third, for: position, target, in: &context)
      }
    } else if context.hasRegions, !needsFarHelpers(probes[position], in: context) {
      recruit(wanted - probes[position].helpers.count, in: context.myRegion, for: position, target, in: &context)
    } else {
      // Draw more random members than helpers are wanted, because a draw may repeat or hit the target.
      for _ in 0..<4 * wanted where probes[position].helpers.count < wanted {
        guard let helper = context.members.randomLiving(&context.random) else { break }
        if !unreachableRegions.isUnreachable(context.farRegion(of: helper)) {
          recruit(helper, for: position, target, in: &context)
        }
      }
    }
  }

  /// Asks the helpers that have not answered once more to ping the target, because a request may have been lost. If a
  /// far target's region has not answered, further members of it are asked, because the first ones may be dead too.
  mutating func askSilentHelpers(_ position: Int, _ target: SlotIndex, in context: inout EngineContext) {
    for helper in probes[position].helpers.indices where !probes[position].hasNacked(helper) {
      guard let index = context.members.find(probes[position].helpers[helper]) else { continue }
      ask(index, for: position, in: &context)
    }
    // The first likely helper may have just died, and the other helpers may all be behind a firewall.
    if !probes[position].helpers.isEmpty { recruitLikelyHelper(for: position, target, in: &context) }
    guard let region = probes[position].region, !probes[position].helpers.isEmpty,
      !hasNack(probes[position], from: region, in: context)
    else { return }
    recruit(Self.helpersNearTarget, in: region, for: position, target, in: &context)
  }

  /// Asks one more helper that is likely to reach the target: a server if this member is a worker, or else
  /// a member that has helped lately.
  private mutating func recruitLikelyHelper(for position: Int, _ target: SlotIndex, in context: inout EngineContext) {
    let probe = probes[position]
    guard context.uses(.adaptiveTimeout),
      let helper = likelyHelpers.drawServer(for: probe, in: &context)
        ?? likelyHelpers.drawProven(for: probe, in: &context)
    else { return }
    guard !unreachableRegions.isUnreachable(context.farRegion(of: helper)) else { return }
    recruit(helper, for: position, target, in: &context)
  }

  /// Asks a member of another region to ping a suspect of this region, without waiting for it. An ack ends the
  /// suspicion, so that a member that other regions reach is not declared dead.
  mutating func askFarHelper(about suspect: SlotIndex, in context: inout EngineContext) {
    guard context.hasRegions, context.settings.indirectProbeCount > 0, context.farRegion(of: suspect) == nil,
      let helper = drawFarHelper(in: &context)
    else { return }
    let region = context.members.region(helper)
    let id = context.members.id(suspect)
    let timeout = 5 * context.roundTripTimeout(to: region)
    guard let sequence = context.expectAck(context.members.id(helper), for: .vouch(suspect: id), timeout: timeout)
    else { return }
    context.counters.indirectProbesRequested += 1
    context.send(.pingRequest, sequence: sequence, to: helper, target: id)
  }

  private mutating func drawFarHelper(in context: inout EngineContext) -> SlotIndex? {
    if let server = likelyHelpers.drawFarServer(in: &context),
      !unreachableRegions.isUnreachable(context.farRegion(of: server))
    {
      return server
    }
    guard let region = drawReachableRegion(besides: context.myRegion, in: &context) else { return nil }
    return context.members.randomLiving(inRegion: region, &context.random)
  }

  /// Whether this member's region may have no helper that answers, so that members of other regions are asked too.
  private func needsFarHelpers(_ probe: Probe, in context: borrowing EngineContext) -> Bool {
    context.homeCount < 3 || !probe.excluded.isEmpty
      || suspicions[probe.target].map { $0.confirmations == 0 || $0.inconclusiveTries > 0 } == true
  }

  /// Draws another region that answers; nil when a few draws find none.
  private func drawReachableRegion(besides excluded: UInt32, in context: inout EngineContext) -> UInt32? {
    let others = context.members.locations.regions.count - 1
    guard others > 0 else { return nil }
    let start = context.random.below(others)
    for step in 0..<min(others, 4) {
      let region = context.members.locations.region((start + step) % others, besides: context.myRegion)
      if region != excluded, unreachableRegions[region] == nil { return region }
    }
    return nil
  }

  private mutating func recruit(
    _ count: Int, in region: UInt32, for position: Int, _ target: SlotIndex,
    in context: inout EngineContext
  ) {
    let wanted = probes[position].helpers.count + count
    // Draw more random members than helpers are wanted, because a draw may repeat or hit the target.
    for _ in 0..<6 * max(0, count) where probes[position].helpers.count < wanted {
      guard let helper = context.members.randomLiving(inRegion: region, &context.random) else { return }
      recruit(helper, for: position, target, in: &context)
    }
  }

  /// Makes a member a helper of a probe and asks it, unless it is the target or was asked before.
  private mutating func recruit(
    _ helper: SlotIndex, for position: Int, _ target: SlotIndex, in context: inout EngineContext
  ) {
    let id = context.members.id(helper)
    guard helper != target, probes[position].mayAsk(id) else { return }
    probes[position].addHelper(id)
    if let region = context.farRegion(of: helper), region != probes[position].region {
      // The request travels to the helper and back, and the helper sends three pings over a long way.
      probes[position].wait(until: context.now + 5 * context.roundTripTimeout(to: region))
    }
    ask(helper, for: position, in: &context)
  }

  private mutating func ask(_ helper: SlotIndex, for position: Int, in context: inout EngineContext) {
    context.counters.indirectProbesRequested += 1
    context.send(.pingRequest, sequence: probes[position].sequence, to: helper, target: probes[position].target)
  }
}
