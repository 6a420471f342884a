import ShoalCore

/// Why members should not be restarted now. Problems that a restart does not make worse do not count.
package struct RestartRisks: Codable, Sendable, Hashable {
  /// The reason why no member should be restarted; nil when there is none.
  package var all: String?
  /// Reasons why single members should not be restarted, by the members' names.
  package var members: [String: String] = [:]

  package init(in mesh: Mesh) async {
    all = mesh.phase == .admitted ? await Self.commonRisk(in: mesh) : "this agent is \(mesh.phase)"
    let living = mesh.members
    let ends = living.filter(\.hasBrokenLink).map(\.name)
    for member in ends.count >= 2 ? living : [] {
      let others = ends.filter { $0 != member.name }
      guard others.count >= 2 else { continue }
      members[member.name] = "it may be relaying around broken links of \(others.prefix(5).joined(separator: ", "))"
    }
    for pool in mesh.rolePools {
      if let name = pool.lastGood { members[name] = pool.restartRisk }
    }
    for (id, risk) in mesh.restartRisks {
      if let member = mesh.member(id), member.status.isLiving { members[member.name] = risk }
    }
    if let failure = mesh.startFailure { members[mesh.myself.name] = Self.wouldNotStart(failure) }
    if let name = Self.lastCandidate(in: mesh) { members[name] = Self.lastCandidateRisk(name) }
    for name in mesh.seats.compactMap(\.name) {
      guard let risk = mesh.voterCount(besides: name)?.risk(ofLosing: name) else { continue }
      members[name] = "\(name) is a voter, and \(risk)"
    }
  }

  package func risk(of name: String) -> String? { members[name] ?? all }

  static func wouldNotStart(_ failure: String) -> String { "it would not start again: \(failure)" }

  /// The only member that can coordinate a quorum of three or more voters, because the others are drained.
  /// Nil if there is no such member.
  package static func lastCandidate(in mesh: Mesh) -> String? {
    let eligible =
      mesh.seats.count < 3 ? [] : mesh.members.filter { $0.role == .member && !$0.flags.contains(.notEligible) }
    let undrained = eligible.filter { !$0.isDrained }
    return undrained.count == 1 && eligible.count > 1 ? undrained[0].name : nil
  }

  package static func lastCandidateRisk(_ name: String) -> String {
    "only \(name) can coordinate, because the other servers are drained"
  }

  /// Why no member should be restarted; nil when there is no common reason.
  package static func commonRisk(in mesh: Mesh) async -> String? {
    guard await mesh.agreesWithPeers() else { return "membership has not converged" }
    let needsCoordinator = mesh.driver.read { $0.hasQuorum } || mesh.members.contains { $0.isEligible }
    return needsCoordinator && mesh.coordinator == nil ? "no coordinator" : nil
  }
}
