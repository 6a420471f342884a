public import ShoalCore

/// What a member tells load balancers and deploy tools: whether it takes work, and whether a member may be restarted.
extension Mesh {
  /// Why this process should get no work; nil while it is a member that is not drained, and does not leave. An impaired
  /// member gets work only if too few of the members with its tag `role` are healthy.
  package var unreadiness: String? {
    let me = myself
    guard absence == nil, !me.impairments.isEmpty else { return absence }
    let (role, hasCheck) = (me.tags["role"], me.record.condition.hasCheck)
    let peers = members.filter { $0.record.condition.hasCheck == hasCheck && $0.tags["role"] == role }
    // One failing check says nothing about a shared dependency.
    let isAlone = peers.count == 1 && (me.impairments.contains(.service) || members.count > 1)
    guard isAlone || !panicThreshold.serving(peers).contains(where: { $0.id == me.id }) else { return nil }
    return "the node is impaired: \(me.impairments.names.joined(separator: ", "))"
  }

  /// Why this process takes no part in its cluster's work, whatever its health; nil while it does.
  package var absence: String? {
    if phase != .admitted { return "the node is \(phase)" }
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
  /// It covers the quorum, replicas, broken links and this member's plug-ins, and asks the member whether it would
  /// start again.
  public func restartRisk(of member: Member) async -> String? {
    if let risk = RestartRisks(in: self).risk(of: member.name) { return risk }
    return member.id == id ? nil : await facts(of: member)?.startFailure.map(RestartRisks.wouldNotStart)
  }
}
