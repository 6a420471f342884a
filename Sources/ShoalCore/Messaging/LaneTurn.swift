/// The message lane whose turn it is to send.
struct LaneTurn {
  var lane = MessageLane.messages
  /// Whether the last frame was full, so that the lane continues its turn in the next frame.
  var isUnfinished = false
}

extension PerLane<SendLane> {
  /// Fills a frame with messages of all lanes by deficit round robin (Shreedhar and Varghese 1995), until it is full or
  /// nothing more may be sent. Returns whether anything was written.
  mutating func fill(_ bytes: inout [UInt8], frameStart: Int, turn: inout LaneTurn) -> Bool {
    guard turn.isUnfinished || contains(where: { $0.hasUnsent }) else { return false }
    // A chunk's cost covers a short head, and `byteLimit` also a long name and a trace context.
    let (start, limit) = (bytes.count, frameStart + MessagingSettings.frameBytes - MessageHead.byteLimit)
    var idleLanes = 0
    while idleLanes < MessageLane.allCases.count {
      let before = bytes.count
      turn.isUnfinished = self[turn.lane].spend(isUnfinished: turn.isUnfinished, into: &bytes, upTo: limit)
      guard !turn.isUnfinished else { break }
      idleLanes = bytes.count > before ? 0 : idleLanes + 1
      turn.lane = turn.lane.next
    }
    return bytes.count > start
  }
}

extension SendLane {
  /// Writes chunks within this lane's byte allowance, `deficit`. Returns whether the next chunk no longer fits the frame.
  fileprivate mutating func spend(isUnfinished: Bool, into bytes: inout [UInt8], upTo limit: Int) -> Bool {
    guard nextCost != nil else {
      deficit = 0
      return false
    }
    if !isUnfinished { deficit += MessagingSettings.quantum }
    while let cost = nextCost, cost <= deficit {
      guard bytes.count + cost <= limit else { return true }
      writeNext(into: &bytes, upTo: limit)
    }
    return false
  }
}
