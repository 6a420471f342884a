/// A member that hears no other member is cut off itself. It reports that it is isolated, accuses no member, and waits
/// for a long time before it declares the others dead.
extension FailureDetector {
  /// Records that this member has received something from another one, which ends its isolation.
  mutating func heard(_ sender: NodeID, in context: inout EngineContext) {
    recentContacts.heard(sender, at: context.now)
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
        context.isIsolated = false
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
    if silence > max(context.settings.isolationPatience, cutPatience) { buryAll(in: &context) }
  }

  /// Declares all other members dead, because this member has heard none of them for `isolationPatience`.
  private mutating func buryAll(in context: inout EngineContext) {
    let evidence = Evidence(accuser: context.members.me.id, paths: .alone)
    for index in context.members.living where index != context.members.myIndex {
      context.counters.deathsDeclared += 1
      endProbes(of: context.members.id(index), in: &context)
      context.die(
        index, incarnation: context.members.incarnation(index), evidence: evidence, isDecidedHere: true, from: .here)
    }
    context.isIsolated = false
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
      guard let helper, let target = context.members.find(id), let via = context.members.find(helper),
        context.mayRelay(to: target, via: via)
      else { return }
      context.outbox.handovers.append(.detour(id, via: helper))
    }
  }
}
