/// What the silence of all other members says about this member's own network.
enum Connectivity {
  case connected
  /// No member was heard for one and a half probe periods. This member accuses no other in public, and blames no region.
  case quiet
  /// No member was heard for three probe periods. This member reports that, and neither votes nor coordinates.
  case isolated
}

/// A member that hears no other member is cut off itself. It reports that it is isolated, accuses no member, and waits
/// for a long time before it declares the others dead.
///
/// ```
/// silence ── 3 periods ─▶ isolated ── `isolationPatience` ─▶ last call: pings all ── a suspicion's timeout ─▶ all dead
/// ```
extension FailureDetector {
  /// Most pings of the last call in one probe period. In a larger cluster, the call lasts until all had one.
  private static let lastCallLimit = 256

  /// Always `.connected` without the feature `.isolation`.
  func connectivity(in context: borrowing EngineContext) -> Connectivity {
    guard !context.isIsolated else { return .isolated }
    return isQuiet(in: context) && context.uses(.isolation) ? .quiet : .connected
  }

  func isQuiet(in context: borrowing EngineContext) -> Bool {
    recentContacts.silence(at: context.now) > context.settings.probeInterval / 2 * 3
  }

  /// For how long this member has heard no other; nil for a gap that is usual between two probes.
  func unusualSilence(at now: Instant, in context: borrowing EngineContext) -> Nanoseconds? {
    let silence = recentContacts.silence(at: now)
    return silence > 2 * context.settings.probeInterval && context.phase == .admitted ? silence : nil
  }

  /// Records that this member has received something from another one, which ends its isolation. It does not end a
  /// suspicion of the sender: only an ack does, in `noteAnswer`.
  mutating func heard(_ sender: NodeID, in context: inout EngineContext) {
    if let silence = unusualSilence(at: context.now, in: context) {
      context.outbox.found(.silenceEnded(silence), about: sender)
    }
    recentContacts.heard(sender, at: context.now)
    voterReach.heard(sender, in: context)
    lastCallPings = 0
    sweep?.survivors.note(sender)
    guard context.isIsolated else { return }
    context.isIsolated = false
    context.outbox.events.append(.isolationEnded)
    // Drop the suspicions that began while this member was cut off. They say nothing about the other members.
    unreachableRegions.removeAll()
    for subject in suspicions.subjects where suspicions[subject]?.isPublic == false {
      endProbes(of: subject, in: &context)
      suspicions[subject] = nil
    }
  }

  /// Checks once in each probe period whether this member has heard any other one lately. If not, it considers itself
  /// cut off.
  mutating func watchIsolation(in context: inout EngineContext) {
    // A member that is alone has no one to hear. This silence must not count against the members that it meets later.
    if context.members.livingCount == 1 { recentContacts.restart(at: context.now) }
    guard context.uses(.isolation), context.members.livingCount >= 3 else {
      if context.isIsolated, context.members.livingCount < 3 {
        (context.isIsolated, lastCallPings) = (false, 0)
        context.outbox.events.append(.isolationEnded)
      }
      return
    }
    let silence = recentContacts.silence(at: context.now)
    if !context.isIsolated, silence > 3 * context.settings.probeInterval {
      context.isIsolated = true
      context.counters.isolations += 1
      context.outbox.events.append(.isolated)
    }
    guard context.isIsolated else { return }
    damping.gap(at: context.now, isIsolated: true)
    // The only member of a region cannot tell a cut uplink from a fault of its own connection.
    let cutPatience =
      context.homeCount == 1 ? context.settings.crossRegionTimeout + 2 * context.settings.probeInterval : 0
    let patience = max(context.settings.isolationPatience, cutPatience)
    guard silence > patience else { return }
    let timeout = SuspicionWindow.short(toleratedFreeze: context.settings.toleratedFreeze, possibleWitnesses: 0).maximum
    if silence - patience > timeout, lastCallPings >= context.members.livingCount {
      buryAll(in: &context)
    } else {
      makeLastCall(in: &context)
    }
  }

  /// Pings the next members in turn, so that none is declared dead without a probe.
  private mutating func makeLastCall(in context: inout EngineContext) {
    let living = context.members.living
    for _ in 0..<min(living.count, Self.lastCallLimit) {
      let index = living[lastCallPings % living.count]
      lastCallPings += 1
      guard index != context.members.myIndex else { continue }
      context.send(.ping, sequence: context.drawSequence(), to: index, introducingMyself: true)
    }
  }

  /// Declares all other members dead, because none has answered the last call.
  private mutating func buryAll(in context: inout EngineContext) {
    for index in context.members.living where index != context.members.myIndex {
      declareDead(index, because: .unwitnessed, in: &context)
    }
    (context.isIsolated, lastCallPings) = (false, 0)
    context.outbox.events.append(.isolationEnded)
  }

  // MARK: Members with broken links

  /// Remembers whether a member answers directly, or only through helpers or over TCP. This shows whether the member or
  /// the network to it is at fault. The messenger is told of a helper that can relay.
  mutating func noteReached(_ id: NodeID, directly: Bool, via helper: NodeID?, in context: inout EngineContext) {
    if directly {
      indirectRoutes.remove(id)
    } else {
      context.counters.detoursTaken += 1
      indirectRoutes.note(id, via: helper == id ? nil : helper, wallMilliseconds: context.time.wallMilliseconds)
      if let helper, helper != id { likelyHelpers.noteHelp(by: helper, at: context.now) }
      guard let helper, let target = context.members.find(id), let via = context.members.find(helper),
        context.mayRelay(to: target, via: via)
      else { return }
      context.outbox.handovers.append(.detour(id, via: helper))
    }
  }
}
