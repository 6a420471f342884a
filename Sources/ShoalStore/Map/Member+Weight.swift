package import ShoalCore

extension Member {
  /// The member's share of the partitions relative to other members: its `weight`. Observers, members without
  /// placement, and members that are drained or leave get nothing.
  package var placementWeight: Int {
    role == .member && !flags.contains(.leaving) && !isDrained && !lacksPlacement ? weight : 0
  }

  /// The value of the member's tag `weight`: 0 to 1,000, default 1. A member of weight 2 gets twice as many partitions
  /// as a member of weight 1.
  package var weight: Int {
    tags["weight"].flatMap { Int($0) }.map { min(max($0, 0), 1_000) } ?? 1
  }
}
