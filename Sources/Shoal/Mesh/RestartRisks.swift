import ShoalCore

/// Why members should not be restarted now. Problems that a restart does not make worse do not count.
package struct RestartRisks: Codable, Sendable, Hashable {
  /// The reason why no member should be restarted; nil when there is none.
  package var all: String?
  /// Reasons why single members should not be restarted, by the members' names.
  package var members: [String: String] = [:]

  package init(in mesh: Mesh) {
    all = mesh.phase == .admitted ? Self.commonRisk(in: mesh) : "this agent is \(mesh.phase)"
    let living = mesh.members
    let ends = living.filter(\.hasBrokenLink).map(\.name)
    for member in ends.count >= 2 ? living : [] {
      let others = ends.filter { $0 != member.name }
      guard others.count >= 2 else { continue }
      members[member.name] = "it may be relaying around broken links of \(others.prefix(5).joined(separator: ", "))"
    }
    for (id, risk) in mesh.restartRisks {
      if let member = mesh.member(id), member.status.isLiving { members[member.name] = risk }
    }
    if let failure = mesh.startFailure { members[mesh.myself.name] = Self.wouldNotStart(failure) }
    let seats = mesh.seats
    for name in seats.compactMap(\.name) {
      let away = mesh.missingVoters(besides: name)
      guard !Self.allowsLoss(seats: seats.count, present: seats.count - away.count) else { continue }
      let names = away.map(\.description).joined(separator: ", ")
      members[name] =
        "\(name) is a voter, and \(away.count) of \(seats.count) voters \(away.count == 1 ? "is" : "are") down: \(names)"
    }
  }

  package func risk(of name: String) -> String? { members[name] ?? all }

  static func wouldNotStart(_ failure: String) -> String { "it would not start again: \(failure)" }

  /// Why no member should be restarted; nil when there is no common reason.
  package static func commonRisk(in mesh: Mesh) -> String? {
    if !mesh.isConverged { return "membership has not converged" }
    let needsCoordinator = mesh.driver.read { $0.hasQuorum } || mesh.members.contains { $0.isEligible }
    return needsCoordinator && mesh.coordinator == nil ? "no coordinator" : nil
  }

  /// Whether one more voter may be stopped: a majority stays, or all voters are there. With one or two voters, every
  /// restart costs the majority.
  package static func allowsLoss(seats: Int, present: Int) -> Bool {
    present >= seats || present > seats / 2 + 1
  }
}
