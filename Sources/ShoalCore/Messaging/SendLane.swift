/// Sending side of one message lane: every message that the peer has not acknowledged, cut into chunks with sequence
/// numbers from 0.
///
/// ```
/// 0 ─────────── acked ──────────── next ────────────────── written ────────────── end
///     arrived           on the way         to be sent again          not sent yet
/// ```
struct SendLane {
  private struct Entry {
    let message: Message
    let first: UInt64
    let isPressing: Bool

    var chunks: UInt64 { UInt64(ChunkLimits.count(of: message.payload.count)) }
    var end: UInt64 { first + chunks }

    func chunkCost(_ sequence: UInt64) -> Int {
      ChunkLimits.length(of: Int(sequence - first), total: message.payload.count) + ChunkLimits.overhead
    }
  }

  private let lane: MessageLane
  private var queue = MessageQueue<Entry>()
  private var acked: UInt64 = 0
  private var next: UInt64 = 0
  /// Number of the first chunk that was never written to any connection.
  private var written: UInt64 = 0
  private var end: UInt64 = 0
  /// Position in `queue` of the message whose chunk is sent next.
  private var cursor = 0
  /// Bytes that the peer accepts beyond the chunks that it has acknowledged. `inFlight` of them were sent already.
  private var window = 0
  private var inFlight = 0
  /// Most bytes that may be under way on the present connection, whatever the peer accepts.
  var flightLimit = Int.max
  /// Bytes of all messages in this lane that the peer has not acknowledged, including overhead.
  private(set) var cost = 0
  /// Bytes that this lane may still send before it is another lane's turn.
  var deficit = 0

  init(_ lane: MessageLane) { self.lane = lane }

  var isEmpty: Bool { queue.isEmpty }
  var isUnacknowledged: Bool { next > acked }
  /// The numbers of the chunks that the peer has not acknowledged, while its window has no room for the next one.
  var blockedChunks: Range<UInt64>? { next < end && !isUnacknowledged && nextCost == nil ? acked..<end : nil }

  /// Whether the peer has acknowledged chunks from this number on.
  func isAcknowledged(from sequence: UInt64) -> Bool { sequence < acked }

  mutating func append(_ message: Message, isPressing: Bool) {
    let entry = Entry(message: message, first: end, isPressing: isPressing)
    end = entry.end
    cost += ChunkLimits.cost(of: message.payload.count)
    queue.append(entry)
  }

  // MARK: Sending messages in chunks

  /// Bytes that the next chunk takes of the peer's window; nil when no chunk waits, or when the window has no room for
  /// it.
  var nextCost: Int? {
    guard next < end, let entry = queue[cursor] else { return nil }
    let cost = entry.chunkCost(next)
    return inFlight + cost <= min(window, flightLimit) ? cost : nil
  }

  mutating func writeNext(into bytes: inout [UInt8]) {
    guard let entry = queue[cursor] else { return }
    let position = Int(next - entry.first)
    let payload = entry.message.payload
    let total = payload.count
    let start = position * ChunkLimits.bytes
    let length = ChunkLimits.length(of: position, total: total)
    let isLast = next + 1 == entry.end
    let kind: MessageConnectionRecord = position == 0 ? .firstChunk : .furtherChunk
    bytes.write(kind.tag(lane: lane, isPressing: isLast && entry.isPressing))
    bytes.writeVarint(next)
    if position == 0 {
      entry.message.head.write(to: &bytes)
      bytes.writeVarint(UInt64(total))
    }
    bytes.writeVarint(UInt64(length))
    bytes.write(payload.rawSpan.extracting(start..<start + length))
    inFlight += length + ChunkLimits.overhead
    next += 1
    written = max(written, next)
    if isLast { cursor += 1 }
  }

  // MARK: Acknowledgements, and the end of the session

  /// Handles an acknowledgement: the peer has all chunks below `sequence`, and accepts `window` more bytes.
  mutating func acknowledge(
    _ sequence: UInt64, window newWindow: UInt64, finished: (Message) -> Void
  ) throws(ChannelFault) -> Bool {
    guard sequence <= next else { throw .futureSequence }
    // A connection keeps everything in order, so an acknowledgement never names a lower number than an earlier one.
    guard sequence >= acked else { throw .contradiction }
    let isProgress = sequence > acked
    while acked < sequence, let entry = queue.first {
      inFlight -= entry.chunkCost(acked)
      acked += 1
      if acked == entry.end { finish(finished) }
    }
    window = Int(clamping: newWindow)
    return isProgress
  }

  private mutating func finish(_ finished: (Message) -> Void) {
    guard let entry = queue.popFirst() else { return }
    cost -= ChunkLimits.cost(of: entry.message.payload.count)
    cursor -= 1
    finished(entry.message)
  }

  /// Continues on a new connection. Drops the messages that the peer has received, and sends all chunks again that it
  /// lacks.
  mutating func resume(
    at position: ChannelHello.Position, finished: (Message) -> Void
  ) throws(ChannelFault) {
    guard position.expected <= written else { throw .futureSequence }
    guard position.expected >= acked else { throw .contradiction }
    while acked < position.expected, let entry = queue.first {
      acked += 1
      if acked == entry.end { finish(finished) }
    }
    next = acked
    cursor = 0
    inFlight = 0
    deficit = 0
    window = Int(clamping: position.window)
  }

  /// Empties the lane when its session ends, and reports for each message whether it may have arrived.
  mutating func endAll(_ ended: (Message, MessageOutcome) -> Void) {
    while let entry = queue.popFirst() { ended(entry.message, entry.end <= written ? .unknown : .notDelivered) }
    self = SendLane(lane)
  }
}
