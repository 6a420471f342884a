package import ShoalCore

/// Takes work from impaired members, as far as other members can do it. A working replica is never dropped before its
/// successor is complete, and no data moves while most members are impaired.
extension PlacementPlanner {
  /// How much of its work a member should give up, the least first.
  package enum Relief: Comparable, Sendable {
    case none
    /// The member's service fails. It keeps its replicas, and other members own the partitions.
    case ownership
    /// The member is a poor replica. Other members replace it, if there are enough of them.
    case replicas
    /// The member cannot store writes, and would block them. It counts as failed while two other members remain.
    case everything

    package init(for member: Member?, _ configuration: PlacementConfiguration) {
      let condition = member?.record.condition ?? MemberCondition()
      if condition.impairments.isEmpty {
        self = .none
      } else if condition.impairments.contains(.disk), configuration.isOnDisk {
        self = .everything
      } else if !condition.impairments.isDisjoint(with: .ofMachine) || !configuration.hasData {
        self = .replicas
      } else {
        self = condition.checksOtherProcess ? .none : .ownership
      }
    }
  }

  /// Sets the weight of the members that need at least this relief to 0, if `remaining` other members keep theirs.
  static func retire(_ relief: Relief, among nodes: inout [Node], remaining: Int, hasData: Bool) {
    let hit = nodes.indices.filter { nodes[$0].weight > 0 && nodes[$0].relief >= relief }
    let others = nodes.count { $0.weight > 0 } - hit.count
    guard others >= remaining, others >= hit.count || !hasData else { return }
    for node in hit { nodes[node].weight = 0 }
  }

  /// Whether a member can get partitions, and is not impaired.
  func isHealthyTaker(_ node: Int) -> Bool { nodes[node].weight > 0 && nodes[node].relief == .none }

  /// Gives partitions whose owner is impaired to a healthy holder. Without one, a healthy member gets the owner's replica.
  mutating func relieveOwners() {
    let healthy = nodes.indices.count(where: isHealthyTaker)
    let mayCopy = 2 * healthy >= nodes.count { $0.weight > 0 }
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
