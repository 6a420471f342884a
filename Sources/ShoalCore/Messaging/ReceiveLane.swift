/// Receiving side of one message lane: joins chunks to messages in order, drops duplicates, and limits what the peer
/// may send.
struct ReceiveLane {
  /// Partly received message. Its memory grows with the received bytes, not with the length that the peer has
  /// announced.
  struct Partial {
    let head: MessageHead
    var payload: [UInt8]
    let total: Int
    /// Whether the message is longer than this node accepts, so that further chunks are dropped.
    let isDropped: Bool
    var chunks = 1
  }

  /// What became of a received chunk, which is a message or a piece of one.
  enum Taken {
    /// The chunk had been received before.
    case duplicate
    /// The chunk's message is still incomplete.
    case partial
    /// The chunk's message is still incomplete, and its payload is not kept.
    case dropped
    /// - Parameter assembled: bytes of earlier chunks that have counted as incomplete until now.
    case whole(Message, assembled: Int)
  }

  /// Number of the chunk that the peer has to send next.
  private(set) var expected: UInt64 = 0
  private(set) var partial: Partial?
  /// Bytes of received messages that the application has not handled yet, including overhead.
  private(set) var held = 0
  /// Bytes that the peer may still send, by the largest window that it was told. More bytes end the connection.
  private var credit = 0
  /// Bytes that the peer may still send, by the latest window that it was told. If an earlier window was larger, this
  /// is less than `credit`.
  private var offered = 0
  /// Bytes received since the last acknowledgement.
  private(set) var unacknowledged = 0
  /// Whether the peer has asked for an acknowledgement at once.
  var isPressing = false

  /// Whether a message has been received in part, and takes memory.
  var isAssembling: Bool { partial?.isDropped == false }
  /// Whether received chunks are not acknowledged yet, or the peer has asked for an acknowledgement.
  var owesAcknowledgement: Bool { unacknowledged > 0 || isPressing }

  /// Received bytes of the incomplete message; 0 if there is none.
  var assembling: Int { isAssembling ? partial?.payload.count ?? 0 : 0 }

  /// Bytes that the peer may send now, if this lane may hold `share` bytes. Incomplete messages do not count. Otherwise
  /// a message longer than the window could never arrive.
  func window(share: Int) -> Int { max(0, share - held) }

  /// Notes how many more bytes an acknowledgement has just allowed the peer to send.
  mutating func told(window: Int) {
    // The peer may still send what an earlier, larger window allowed.
    credit = max(credit, window)
    offered = window
    unacknowledged = 0
    isPressing = false
  }

  /// Begins flow control anew for a new connection. This node's hello has allowed the peer to send `window` bytes.
  mutating func restart(window: Int) {
    credit = window
    offered = window
    unacknowledged = 0
    isPressing = false
  }

  /// Whether the peer may send many more bytes than it was told. Then it is told at once, even without a chunk to
  /// acknowledge.
  func wantsUpdate(share: Int) -> Bool {
    let window = window(share: share)
    return window >= offered + share / 2 || (offered < ChunkLimits.largestCost && window >= ChunkLimits.largestCost)
  }

  /// - Parameter limit: longest payload that is kept, in bytes. A longer message arrives under `Message.tooLongName`,
  ///   and empty, except for the beginning of a publication. Closing the connection would not help, because the sender would repeat the message.
  mutating func takeFirst(
    _ sequence: UInt64, head: MessageHead, total: Int, limit: Int, chunk: RawSpan
  ) throws(ChannelFault) -> Taken {
    guard try isNew(sequence) else { return .duplicate }
    guard partial == nil else { throw .malformed }
    guard chunk.byteCount == ChunkLimits.length(of: 0, total: total) else { throw .wrongLength }
    try charge(chunk.byteCount, at: sequence)
    var payload: [UInt8] = []
    let isDropped = total > limit
    if !isDropped || head.kind == .publication { payload.write(chunk) }
    let head = isDropped ? head.tooLong : head
    guard total > chunk.byteCount else { return .whole(Message(head, payload: payload), assembled: 0) }
    partial = Partial(head: head, payload: payload, total: total, isDropped: isDropped)
    return isDropped ? .dropped : .partial
  }

  mutating func takeFurther(
    _ sequence: UInt64, chunk: RawSpan
  ) throws(ChannelFault) -> Taken {
    guard try isNew(sequence) else { return .duplicate }
    guard let position = partial?.chunks, let total = partial?.total else { throw .malformed }
    guard chunk.byteCount == ChunkLimits.length(of: position, total: total) else { throw .wrongLength }
    try charge(chunk.byteCount, at: sequence)
    if isAssembling { partial?.payload.write(chunk) }
    partial?.chunks += 1
    guard position + 1 == ChunkLimits.count(of: total), let whole = partial else {
      return isAssembling ? .partial : .dropped
    }
    partial = nil
    return .whole(Message(whole.head, payload: whole.payload), assembled: whole.isDropped ? 0 : total - chunk.byteCount)
  }

  /// Takes the records that continue a message which has just arrived, as one batch; nil when there are none.
  mutating func takeFollowers(of message: Message, lane: MessageLane, in records: RawSpan) -> Message? {
    let tag = MessageConnectionRecord.firstChunk.tag(lane: lane)
    guard let batch = message.followers(in: records, tag: tag, from: expected, credit: credit) else { return nil }
    charge(cost: batch.cost, upTo: expected + UInt64(batch.count))
    return batch
  }

  /// Counts the bytes of a message that was handed to the application, until `release` frees their space.
  mutating func hold(_ cost: Int) { held += cost }

  mutating func release(_ cost: Int) { held = max(0, held - cost) }

  private func isNew(_ sequence: UInt64) throws(ChannelFault) -> Bool {
    guard sequence <= expected else { throw .futureSequence }
    return sequence >= expected
  }

  private mutating func charge(_ bytes: Int, at sequence: UInt64) throws(ChannelFault) {
    let cost = bytes + ChunkLimits.overhead
    guard cost <= credit else { throw .overWindow }
    charge(cost: cost, upTo: sequence + 1)
  }

  private mutating func charge(cost: Int, upTo sequence: UInt64) {
    credit -= cost
    offered = max(0, offered - cost)
    unacknowledged += cost
    expected = sequence
  }
}
