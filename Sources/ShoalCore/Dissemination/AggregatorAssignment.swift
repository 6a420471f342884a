/// The member that gathers all membership updates of a busy cluster and broadcasts them together. It has this task for
/// ten seconds, then a hash chooses the next member. While the member lists or the clocks of members differ, several
/// members may have this task at once.
struct AggregatorAssignment {
  static let epochMilliseconds: UInt64 = 10_000
  /// In clusters smaller than this, every member broadcasts its own updates.
  static let membersFrom = 9
  /// How many times updates are sent to the gathering member without an answer, before their sender broadcasts them
  /// itself.
  static let handoverLimit = 2
  /// The most handovers that wait for their acknowledgement at the gathering member. Further ones get it at once.
  static let unacknowledgedLimit = 1_024

  let epoch: UInt64
  let index: SlotIndex
  let id: NodeID

  static func epoch(at now: Now) -> UInt64 { now.wallMilliseconds / epochMilliseconds }

  static func weight(of id: NodeID, epoch: UInt64) -> UInt64 {
    StableHash.combine(StableHash.combine(StableHash.finalize(epoch), id.high), id.low)
  }
}
