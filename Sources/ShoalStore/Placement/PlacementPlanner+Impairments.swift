package import ShoalCore

/// Takes work from impaired members, as far as other members can do it. A replica is
/// dropped only when its successor is complete. While most members are impaired, only missing replicas are copied.
extension PlacementPlanner {
  /// How much of its work a member should give up, the least first.
  package enum Relief: Comparable, Sendable {
    case none
    /// The member's service fails. It keeps its replicas, and other members own the partitions.
    case ownership
    /// The member is a poor replica. Other members replace it, if there are enough of them.
    case replicas

    package init(for member: Member?, _ configuration: PlacementConfiguration) {
      let condition = member?.record.condition ?? MemberCondition()
      if condition.impairments.isEmpty {
        self = .none
      } else if !condition.impairments.isDisjoint(with: .ofMachine) || !configuration.hasData {
        self = .replicas
      } else {
        self = condition.checksOtherProcess ? .none : .ownership
      }
    }
  }

  /// Whether a member can get partitions, and is not impaired.
  func isHealthyTaker(_ node: Int) -> Bool { nodes[node].weight > 0 && nodes[node].relief == .none }

  /// Gives partitions whose owner is impaired to a healthy holder. Without one, a healthy member gets the owner's replica.
  mutating func relieveOwners(mayCopy: Bool) {
    for number in partitions.indices where !isBlocked(number) {
      let holders = partitions[number].holders
      guard let owner = holders.first.flatMap({ places[$0] }), nodes[owner].relief != .none else { continue }
      if let next = places[leastOwning(holders)], isHealthyTaker(next) {
        handOver(number, to: next)
      } else if mayCopy, partitions[number].moves.isEmpty,
        let target = emptiest(for: number, besides: holders[0], among: nodes.indices.filter(isHealthyTaker)),
        hasRoom(target), staysSpread(number, from: owner, to: target)
      {
        move(number, to: target, replacing: holders[0])
      }
    }
  }
}
