/// A joiner that has just got the member list from this member, and the members that have changed since.
struct JoinerCatchUp {
  /// The most joiners and changes that are remembered. Anti-entropy brings the rest.
  static let joinerLimit = 64
  static let changeLimit = 256
  /// How long broadcast trees may miss a joiner, besides the round trips: their senders have yet to hear of it.
  static let window = Nanoseconds.milliseconds(150)

  let joiner: NodeID
  let due: Instant
  var changed: [SlotIndex] = []
}

/// Closes the gap between a joiner's member list and the broadcast trees. An update that is on its way during the join is
/// in neither. So the member that has served the list sends the joiner what it learns in the moment after.
extension Dissemination {
  mutating func beginCatchUp(of joiner: NodeID, in context: inout EngineContext) {
    guard context.isUsingTrees, catchUps.count < JoinerCatchUp.joinerLimit else { return }
    let due = context.now + JoinerCatchUp.window + 3 * context.longestRoundTripTimeout
    catchUps.append(JoinerCatchUp(joiner: joiner, due: due))
    context.timers.set(.catchUp, at: due)
  }

  mutating func noteForCatchUp(_ change: MemberChange, in context: borrowing EngineContext) {
    guard !change.origin.source.bringsOldUpdates, change.kind != .repeated else { return }
    for place in catchUps.indices where catchUps[place].joiner != context.members.id(change.index) {
      let isNoted = catchUps[place].changed.contains(change.index)
      if !isNoted, catchUps[place].changed.count < JoinerCatchUp.changeLimit {
        catchUps[place].changed.append(change.index)
      }
    }
  }

  /// Sends the changes to the joiners whose time has come, or to all if this member is leaving.
  mutating func finishCatchUps(in context: inout EngineContext) {
    let limit = context.phase == .leaving ? Instant(nanoseconds: .max) : context.now
    for catchUp in catchUps where catchUp.due <= limit { finish(catchUp, in: &context) }
    catchUps.removeAll { $0.due <= limit }
  }

  private mutating func finish(_ catchUp: JoinerCatchUp, in context: inout EngineContext) {
    guard let joiner = context.members.find(catchUp.joiner), context.members.status(joiner).isLiving else { return }
    var batch = UpdateBatch()
    for index in catchUp.changed where context.members.isOccupied(index) {
      batch.append(index, from: context.members.table, bornAt: context.now)
    }
    let position = RingRange.position(of: catchUp.joiner)
    for piece in batch.take(pieceBytes: pieceBytes(in: context)) {
      let parcel = tree.hold(piece.news.rawSpan, bornAt: nil)
      let range = RingRange(from: position, to: position &+ 1)
      begin(TreeForward(head: catchUp.joiner, range: range, members: 1, parcel: parcel), to: joiner, in: &context)
      tree.release(parcel)
    }
  }
}
