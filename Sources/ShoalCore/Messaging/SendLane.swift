/// Sending side of one message lane: every message that the peer has not acknowledged, cut into chunks with sequence
/// numbers from 0. Each message of a batch is one chunk.
///
/// ```
/// 0 ─────────── acked ──────────── next ────────────────── written ────────────── end
///     arrived           on the way         to be sent again          not sent yet
/// ```
///
/// The simulator checks these invariants:
///
/// - `acked` ≤ `next` ≤ `written` ≤ `end`.
/// - The queue has every chunk from `acked` to `end`, without a gap, so the lane can resume on any new connection.
/// - `cost` is that of the queued messages, and `inFlight` that of the chunks from `acked` to `next`.
struct SendLane {
  private struct Entry {
    let message: Message
    let first: UInt64
    let isPressing: Bool

    var chunks: UInt64 { UInt64(message.isBatch ? message.count : ChunkLimits.count(of: message.payload.count)) }
    var end: UInt64 { first + chunks }

    func cost(from start: UInt64, to stop: UInt64) -> Int {
      let places = Int(start - first)..<Int(stop - first)
      guard !message.isBatch else { return message.cost(of: places) }
      let bytes =
        min(message.payload.count, places.upperBound * ChunkLimits.bytes) - places.lowerBound * ChunkLimits.bytes
      return bytes + places.count * ChunkLimits.overhead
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
  /// The part of `cost` that the messages of components take.
  private(set) var componentCost = 0
  /// Bytes that this lane may still send before it is another lane's turn.
  var deficit = 0

  init(_ lane: MessageLane) { self.lane = lane }

  var isEmpty: Bool { queue.isEmpty }
  var isUnacknowledged: Bool { next > acked }
  var hasUnsent: Bool { next < end }
  /// The numbers of the chunks that the peer has not acknowledged, while its window has no room for the next one.
  var blockedChunks: Range<UInt64>? { next < end && !isUnacknowledged && nextCost == nil ? acked..<end : nil }

  /// Whether the peer has acknowledged chunks from this number on.
  func isAcknowledged(from sequence: UInt64) -> Bool { sequence < acked }

  /// The invariant that this lane breaks; nil if all hold.
  var brokenInvariant: String? {
    guard acked <= next, next <= written, written <= end else { return "the positions of a lane are out of order" }
    let entries = (0..<queue.count).compactMap { queue[$0] }
    var position = acked
    var sentCost = 0
    for entry in entries {
      guard (entry.first..<entry.end).contains(position) else { return "a lane lacks an unacknowledged chunk" }
      if position < next { sentCost += entry.cost(from: position, to: min(next, entry.end)) }
      position = entry.end
    }
    if position != end { return "a lane lacks an unacknowledged chunk" }
    let queuedCost = entries.reduce(0) { $0 + $1.message.cost }
    return cost == queuedCost && inFlight == sentCost ? nil : "a lane has miscounted its bytes"
  }

  mutating func append(_ message: Message, isPressing: Bool) {
    let entry = Entry(message: message, first: end, isPressing: isPressing)
    end = entry.end
    cost += message.cost
    if message.kind == .component { componentCost += message.cost }
    queue.append(entry)
  }

  // MARK: Sending messages in chunks

  /// Bytes that the next chunk takes of the peer's window; nil when no chunk waits, or when the window has no room for
  /// it.
  var nextCost: Int? {
    guard next < end, let entry = queue[cursor] else { return nil }
    let cost = entry.cost(from: next, to: next + 1)
    return inFlight + cost <= min(window, flightLimit) ? cost : nil
  }

  /// Writes the next chunk. Of a batch, it writes further messages while the window, the lane's `deficit` and `limit` allow.
  ///
  /// - Parameter limit: the length that `bytes` and the cost of a chunk may have together.
  mutating func writeNext(into bytes: inout [UInt8], upTo limit: Int) {
    guard let entry = queue[cursor] else { return }
    let start = next
    if entry.message.isBatch { writeBatch(entry, into: &bytes, upTo: limit) } else { writeChunk(entry, into: &bytes) }
    let cost = entry.cost(from: start, to: next)
    inFlight += cost
    deficit -= cost
    written = max(written, next)
    if next == entry.end { cursor += 1 }
  }

  private mutating func writeBatch(_ entry: Entry, into bytes: inout [UInt8], upTo limit: Int) {
    let (marks, payload) = (entry.message.marks, entry.message.payload)
    var (place, sequence) = (Int(next - entry.first), next)
    var spent = entry.message.cost(of: 0..<place)
    let allowed = spent + min(deficit, min(window, flightLimit) - inFlight)
    let tag = MessageConnectionRecord.firstChunk.tag(lane: lane)
    while place < marks.count, marks[place].cost <= allowed, bytes.count + Int(marks[place].cost) - spent <= limit {
      let mark = marks[place]
      (place, spent) = (place + 1, Int(mark.cost))
      bytes.write(entry.isPressing && place == marks.count ? tag | MessageConnectionRecord.pressingBit : tag)
      bytes.writeVarint(sequence)
      bytes.write(payload.rawSpan.extracting(Int(mark.start)..<Int(mark.end)))
      sequence += 1
    }
    next = sequence
  }

  private mutating func writeChunk(_ entry: Entry, into bytes: inout [UInt8]) {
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
    next += 1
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
      let stop = min(sequence, entry.end)
      inFlight -= entry.cost(from: acked, to: stop)
      acked = stop
      if acked == entry.end { finish(finished) }
    }
    window = Int(clamping: newWindow)
    return isProgress
  }

  private mutating func finish(_ finished: (Message) -> Void) {
    guard let entry = queue.popFirst() else { return }
    cost -= entry.message.cost
    if entry.message.kind == .component { componentCost -= entry.message.cost }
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
    while let entry = queue.popFirst() {
      for (place, message) in entry.message.unpacked.enumerated() {
        let end = entry.message.isBatch ? entry.first + UInt64(place + 1) : entry.end
        ended(message, end <= acked ? .delivered : end <= written ? .unknown : .notDelivered)
      }
    }
    self = SendLane(lane)
  }
}
