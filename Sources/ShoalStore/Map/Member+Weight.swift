package import ShoalCore

extension Member {
  /// The member's share of the partitions relative to other members: its `weight`. Observers, members without
  /// placement, and members that are drained or leave get nothing.
  package var placementWeight: Int { isDrained ? 0 : undrainedWeight }

  fileprivate var undrainedWeight: Int { role == .member && !flags.contains(.leaving) && !lacksPlacement ? weight : 0 }

  /// The value of the member's tag `weight`: 0 to 1,000, default 1. A member of weight 2 gets twice as many partitions
  /// as a member of weight 1.
  package var weight: Int {
    tags["weight"].flatMap { Int($0) }.map { min(max($0, 0), 1_000) } ?? 1
  }
}

extension PlacementMap {
  /// Returns the drained member that keeps the second replicas, because only one member can take partitions; nil if
  /// there is no need, or no such member. It is the one with the most replicas, so that little is copied.
  package func reserve(among living: [Member]) -> Member? {
    guard living.count(where: { $0.placementWeight > 0 }) == 1 else { return nil }
    func replicas(at member: Member) -> Int {
      partitions.count { $0.holders.contains(member.id) || $0.moves.contains { $0.target == member.id } }
    }
    return living.filter { $0.isDrained && $0.undrainedWeight > 0 }.max {
      (replicas(at: $0), $0.id) < (replicas(at: $1), $1.id)
    }
  }
}
