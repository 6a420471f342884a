/// The member that gathers all membership updates of a busy cluster and broadcasts them together. It has this task for
/// ten seconds, then a hash chooses the next member. While the member lists or the clocks of members differ, several
/// members may have this task at once.
struct AggregatorAssignment {
  static let epochMilliseconds: UInt64 = 10_000
  /// How long the gathering member collects the updates of a busy cluster before it broadcasts them.
  static let gatherTime = Nanoseconds.milliseconds(300)
  /// In clusters smaller than this, every member broadcasts its own updates.
  static let membersFrom = 9
  /// How many times updates are sent to the gathering member without an answer, before their sender broadcasts them
  /// itself.
  static let handoverLimit = 2

  let epoch: UInt64
  let index: SlotIndex
  let id: NodeID

  static func epoch(at now: Now) -> UInt64 { now.wallMilliseconds / epochMilliseconds }

  static func weight(of id: NodeID, epoch: UInt64) -> UInt64 {
    StableHash.combine(StableHash.combine(StableHash.finalize(epoch), id.high), id.low)
  }
}
