#if Tools
import Shoal

/// Why members should not be restarted now. Problems that a restart does not make worse do not count.
package struct RestartRisks: Codable, Sendable, Hashable {
  /// The reason why no member should be restarted; nil when there is none.
  package var all: String?
  /// Reasons why single members should not be restarted, by the members' names.
  package var members: [String: String] = [:]

  /// Why an agent without placement cannot judge a member with it.
  static let unknownPartitions =
    "it may hold partitions, which the asked agent does not know because it runs without placement; ask its own agent"

  init(in mesh: Mesh) {
    all = mesh.phase == .admitted ? Self.commonRisk(in: mesh) : "the node that was asked is \(mesh.phase)"
    let partitions = mesh.placement.isEnabled ? mesh.placement.partitionsAtRisk : [:]
    let living = mesh.members
    let ends = living.filter(\.hasBrokenLink).map(\.name)
    for member in ends.count >= 2 ? living : partitions.keys.compactMap({ mesh.member($0) }).filter(\.status.isLiving) {
      let others = ends.filter { $0 != member.name }
      if others.count >= 2 {
        members[member.name] = "it may be relaying around broken links of \(others.prefix(5).joined(separator: ", "))"
      }
      if let count = partitions[member.id] {
        members[member.name] = "\(count) of its partitions are not whole at other members"
      }
    }
    if !mesh.placement.isEnabled {
      for member in living where member.runsPlacement { members[member.name] = Self.unknownPartitions }
    }
    for (id, region) in mesh.placement.neededByRegion {
      guard let name = mesh.member(id)?.name else { continue }
      members[name] = "stores are bound to \(region), and take no writes with fewer than two members there"
    }
    let seats = mesh.seats
    for name in seats.compactMap(\.name) {
      let away = mesh.missingVoters(besides: name)
      guard !Self.allowsLoss(seats: seats.count, present: seats.count - away.count) else { continue }
      let names = away.map(\.description).joined(separator: ", ")
      members[name] = "\(name) votes, and \(away.count) of \(seats.count) voters are away: \(names)"
    }
  }

  func risk(of name: String) -> String? { members[name] ?? all }

  /// Why no member should be restarted; nil when there is no common reason.
  static func commonRisk(in mesh: Mesh) -> String? {
    if !mesh.isConverged { return "members do not agree yet on who is there" }
    let mayCoordinate = mesh.members.contains { $0.isEligible }
    return mayCoordinate && mesh.coordinator == nil ? "nobody coordinates" : nil
  }

  /// Whether one more voter may be stopped: a majority stays, or all voters are there. With one or two voters, every
  /// restart costs the majority.
  package static func allowsLoss(seats: Int, present: Int) -> Bool {
    present >= seats || present > seats / 2 + 1
  }
}
#endif
