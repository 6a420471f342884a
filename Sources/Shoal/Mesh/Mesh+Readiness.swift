public import ShoalCore

/// What a member tells load balancers and deploy tools: whether it takes work, and whether a member may be restarted.
extension Mesh {
  /// Whether this process should get work, for a readiness route. It is false before the join, and while this member is
  /// drained, is leaving, or has not passed its first check. A failing check makes it false too, unless too few of the
  /// members with its tag `role` are healthy. The agent's `/ready` says the same.
  public var isReady: Bool { unreadiness == nil }

  /// Why this process should get no work; nil while it is a member that is not drained, and does not leave. An impaired
  /// member gets work only if too few of the members with its tag `role` are healthy.
  package var unreadiness: String? {
    let me = myself
    guard absence == nil, !me.impairments.isEmpty else { return absence }
    let (role, hasCheck) = (me.tags["role"], me.record.condition.hasCheck)
    let peers = members.filter { $0.record.condition.hasCheck == hasCheck && $0.tags["role"] == role }
    // One failing check says nothing about a shared dependency.
    let isAlone = peers.count == 1 && (me.impairments.contains(.service) || members.count > 1)
    guard isAlone || !poolRule.serving(peers).contains(where: { $0.id == me.id }) else { return nil }
    return "the node is impaired: \(me.impairments.names.joined(separator: ", "))"
  }

  /// Why this process takes no part in its cluster's work, whatever its health; nil while it does.
  package var absence: String? {
    if phase != .admitted { return "the node is \(phase)" }
    if driver.tokens.isLeaving { return "the node is leaving" }
    if driver.read({ $0.isOutnumbered }) { return "most of the node's seeds belong to another cluster" }
    return myself.isDrained ? "the node is draining" : nil
  }

  /// Why this process would fail to start with its present files; nil if no reason is known.
  package var startFailure: String? {
    driver.publisher.read { $0.settingsFailure } ?? driver.keys.trust?.troubles.loading
  }

  /// Records why the settings that the next start would read are invalid; nil when they are valid again.
  package func noteSettingsFailure(_ failure: String?) { driver.publisher.publish([]) { $0.settingsFailure = failure } }

  /// Returns why a member should not be restarted now, in a sentence; nil if that is safe. `shoal safe NAME` says the
  /// same.
  ///
  /// It covers the quorum, replicas, broken links, the last healthy member of a `role` and this member's plug-ins, and
  /// asks the member whether it would start again.
  public func restartRisk(of member: Member) async -> String? {
    if let verdict = await askedVerdict(on: member) { return verdict.refusal }
    if let risk = await RestartRisks(in: self).risk(of: member.name) { return risk }
    return member.id == id ? nil : await facts(of: member)?.startFailure.map(RestartRisks.wouldNotStart)
  }

  /// Asks two members with placement whether such a member may be restarted, and returns the first answer. Nil if this
  /// member has placement and can judge that itself, or if no answer comes.
  private func askedVerdict(on member: Member) async -> PeerOutcome? {
    guard myself.lacksPlacement, member.runsPlacement else { return nil }
    let judges = members.filter { $0.runsPlacement && !$0.isSilent && !$0.record.predatesPools }.prefix(2)
    return await withTaskGroup(of: PeerOutcome?.self) { group in
      defer { group.cancelAll() }
      for judge in judges {
        group.addTask { await self.ask(.restartRisk(member.id), of: judge, within: Self.patience * 2) }
      }
      for await case let verdict? in group { return verdict }
      return nil
    }
  }

  /// A hash of who the living members are, and of what they say about their state. Unlike `fingerprint`, it does not change
  /// with tags and metadata.
  var roster: UInt64 {
    members.reduce(0) { sum, member in
      let state = [UInt64(member.record.flags.rawValue), UInt64(member.impairments.rawValue)]
      let words = [member.id.low, member.record.condition.hasBlankVote ? 1 : 0] + state
      return sum &+ words.reduce(member.id.high, StableHash.combine)
    }
  }

  /// Whether other members agree with this one on who is there. Members that keep changing their tags never have equal
  /// fingerprints for long, so up to four of them are asked, for half a second at most.
  package func agreesWithPeers() async -> Bool {
    guard !isConverged else { return true }
    let (others, own) = (members.filter { $0.id != id }, roster)
    guard phase == .admitted, !isIsolated, !others.contains(where: \.isSilent) else { return false }
    var generator = driver.runtime.generator
    let asked = others.filter { !$0.record.predatesPools }.shuffled(using: &generator).prefix(4)
    guard asked.count == min(others.count, 4) else { return false }
    return await withTaskGroup(of: Bool.self) { group in
      for peer in asked { group.addTask { await self.ask(.roster, of: peer, within: .milliseconds(500)) == own } }
      return await group.reduce(true) { $0 && $1 }
    }
  }
}
