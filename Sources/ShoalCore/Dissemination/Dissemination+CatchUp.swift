/// A member that broadcast trees may miss for a moment, and the members that have changed in that moment.
struct CatchUp {
  /// The most receivers and changes that are remembered. Anti-entropy brings the rest.
  static let receiverLimit = 64
  static let changeLimit = 256

  /// How long trees may miss a member that has joined or moved, because their senders have yet to hear of that.
  static func window(in context: borrowing EngineContext) -> Nanoseconds {
    .milliseconds(150) + 3 * context.longestRoundTripTimeout
  }

  let receiver: NodeID
  let due: Instant
  var changed: [SlotIndex] = []
}

/// Closes the gap between a joiner's member list and the broadcast trees. An update that is on its way during the join is
/// in neither. So the member that has served the list sends the joiner what it learns in the moment after.
extension Dissemination {
  mutating func beginCatchUp(of receiver: NodeID, in context: inout EngineContext) {
    guard context.isUsingTrees, catchUps.count < CatchUp.receiverLimit else { return }
    let due = context.now + CatchUp.window(in: context)
    catchUps.append(CatchUp(receiver: receiver, due: due))
    context.timers.set(.catchUp, at: due)
  }

  mutating func noteForCatchUp(_ change: MemberChange, in context: borrowing EngineContext) {
    guard !change.origin.source.bringsOldUpdates, change.kind != .repeated else { return }
    for place in catchUps.indices where catchUps[place].receiver != context.members.id(change.index) {
      let isNoted = catchUps[place].changed.contains(change.index)
      if !isNoted, catchUps[place].changed.count < CatchUp.changeLimit {
        catchUps[place].changed.append(change.index)
      }
    }
  }

  /// Sends the changes to the receivers whose time has come, or to all if this member is leaving.
  mutating func finishCatchUps(in context: inout EngineContext) {
    let limit = context.phase == .leaving ? Instant(nanoseconds: .max) : context.now
    for catchUp in catchUps where catchUp.due <= limit { finish(catchUp, in: &context) }
    catchUps.removeAll { $0.due <= limit }
  }

  private mutating func finish(_ catchUp: CatchUp, in context: inout EngineContext) {
    guard let receiver = context.members.find(catchUp.receiver), context.members.status(receiver).isLiving else {
      return
    }
    var batch = UpdateBatch()
    for index in catchUp.changed where context.members.isOccupied(index) {
      // A suspicion is sent without the record, which the receiver may lack too.
      if context.members.status(index) == .suspect {
        batch.append(context.members.record(index), at: index, bornAt: context.now)
      }
      batch.append(index, from: context.members.table, bornAt: context.now)
    }
    let position = RingRange.position(of: catchUp.receiver)
    for piece in batch.take(pieceBytes: pieceBytes(in: context)) {
      let parcel = tree.hold(piece.news.rawSpan, bornAt: nil)
      let range = RingRange(from: position, to: position &+ 1)
      begin(TreeForward(head: catchUp.receiver, range: range, members: 1, parcel: parcel), to: receiver, in: &context)
      tree.release(parcel)
    }
  }
}
