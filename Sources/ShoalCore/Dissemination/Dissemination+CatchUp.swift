/// A member that broadcast trees may miss for a moment, and the changes that wait to be sent to it.
struct CatchUp {
  /// The most receivers and changes that are remembered. Anti-entropy brings the rest.
  static let receiverLimit = 64
  static let changeLimit = 256
  /// Changes within this time share a datagram, so that a busy cluster does not send a joiner one for each change.
  static let gatherTime = Nanoseconds.milliseconds(10)

  /// How long trees may miss a member that has joined or moved, because their senders have yet to hear of that.
  static func window(in context: borrowing EngineContext) -> Nanoseconds {
    .milliseconds(150) + 3 * context.longestRoundTripTimeout
  }

  let receiver: NodeID
  let end: Instant
  var changed: [SlotIndex] = []
}

/// Closes the gap between a joiner's member list and the broadcast trees. An update that is on its way during the join is
/// in neither. So the member that has served the list sends the joiner what it learns in the moment after.
extension Dissemination {
  mutating func beginCatchUp(of receiver: NodeID, in context: inout EngineContext) {
    guard context.isUsingTrees, catchUps.count < CatchUp.receiverLimit else { return }
    let end = context.now + CatchUp.window(in: context)
    catchUps.append(CatchUp(receiver: receiver, end: end))
    context.timers.set(.catchUp, at: end)
  }

  mutating func noteForCatchUp(_ change: MemberChange, in context: inout EngineContext) {
    guard !change.origin.source.bringsOldUpdates, change.kind != .repeated else { return }
    let isPlanned = catchUps.contains { !$0.changed.isEmpty }
    for place in catchUps.indices where catchUps[place].receiver != context.members.id(change.index) {
      let isNoted = catchUps[place].changed.contains(change.index)
      if !isNoted, catchUps[place].changed.count < CatchUp.changeLimit {
        catchUps[place].changed.append(change.index)
      }
    }
    if !isPlanned, catchUps.contains(where: { !$0.changed.isEmpty }) {
      context.timers.set(.catchUp, at: context.now + CatchUp.gatherTime)
    }
  }

  /// Sends the noted changes, and forgets the receivers that broadcast trees reach by now.
  mutating func sendCatchUps(in context: inout EngineContext) {
    for place in catchUps.indices where !catchUps[place].changed.isEmpty {
      send(catchUps[place], in: &context)
      catchUps[place].changed = []
    }
    let now = context.now
    catchUps.removeAll { $0.end <= now }
  }

  private mutating func send(_ catchUp: CatchUp, in context: inout EngineContext) {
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
