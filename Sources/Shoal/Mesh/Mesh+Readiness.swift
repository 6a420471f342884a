import ShoalCore

/// What a member tells load balancers and deploy tools: whether it takes work, and whether a member may be restarted.
extension Mesh {
  /// Why this process should get no work; nil while it is a member that neither drains nor leaves.
  package var unreadiness: String? {
    if phase != .admitted { return "the node is \(phase)" }
    if driver.read({ $0.isOutnumbered }) { return "most of the node's seeds belong to another cluster" }
    return drainProgress.isDraining ? "the node is draining" : nil
  }

  /// Why this process would fail to start with its present files; nil if no reason is known.
  package var startFailure: String? {
    driver.publisher.read { $0.settingsFailure } ?? driver.keys.trust?.troubles.loading
  }

  /// Records why the settings that the next start would read are invalid; nil when they are valid again.
  package func noteSettingsFailure(_ failure: String?) { driver.publisher.publish([]) { $0.settingsFailure = failure } }

  /// Why a member should not be restarted now; nil if that is safe. Asks the member whether it would start again.
  package func restartRisk(of member: Member) async -> String? {
    if let risk = RestartRisks(in: self).risk(of: member.name) { return risk }
    return member.id == id ? nil : await facts(of: member)?.startFailure.map(RestartRisks.wouldNotStart)
  }
}
