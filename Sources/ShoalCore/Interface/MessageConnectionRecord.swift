/// Record on a messaging connection. Once both sides have sent a hello, every frame is a series of records. Each record
/// has a tag and a body.
///
/// | tag, low four bits | name | body |
/// |---|---|---|
/// | 1 | acknowledgement | next expected sequence number (varint), bytes that may follow (varint) |
/// | 2 | ping | token (8) |
/// | 3 | pong | the ping's token (8); the offer of `CompressedFrame`; `limitToken`; or `lastToken` |
/// | 4 | first chunk | sequence (varint), message head, length of all (varint), length of the chunk (varint), bytes |
/// | 5 | further chunk | sequence (varint), length (varint), bytes |
///
/// Bits 4 and 5 of the tag hold the lane (flow of messages) of acknowledgements and chunks. Bit 7 asks for an
/// acknowledgement at once; bit 6 is 0. The chunks of a message follow each other in its lane; records of the other
/// lanes may lie between them.
enum MessageConnectionRecord: UInt8 {
  case acknowledgement = 1
  case ping = 2
  case pong = 3
  case firstChunk = 4
  case furtherChunk = 5

  static let pressingBit: UInt8 = 0x80
  /// The token of a pong with which each side announces its `messageLimit`: `size` in ASCII, and the limit in the low
  /// 32 bits. Releases before 0.5 ignore it.
  static let limitToken: UInt64 = 0x7369_7A65 << 32
  /// The token of a pong with which a member that stops ends a client's connection: `last` in ASCII. The member has
  /// received no more than it has acknowledged. Releases before 0.5 ignore it.
  static let lastToken: UInt64 = 0x6C61_7374 << 32
  private static let laneShift: UInt8 = 4
  private static let kindMask: UInt8 = 0x0F

  /// The first byte of a record, which holds its kind and its lane. `isPressing` asks for an acknowledgement at once.
  func tag(lane: MessageLane = .messages, isPressing: Bool = false) -> UInt8 {
    rawValue | lane.rawValue << Self.laneShift | (isPressing ? Self.pressingBit : 0)
  }

  /// Reads the first byte of a record; nil when its kind, its lane or a flag is unknown here.
  static func parse(_ tag: UInt8) -> (kind: MessageConnectionRecord, lane: MessageLane, isPressing: Bool)? {
    guard let kind = MessageConnectionRecord(rawValue: tag & kindMask),
      let lane = MessageLane(rawValue: (tag & ~pressingBit) >> laneShift)
    else { return nil }
    return (kind, lane, tag & pressingBit != 0)
  }
}

/// Reason why this node closed a messaging connection, other than a network error. Each fault is counted under its
/// name. The session continues on the next connection, except after `contradiction`.
package enum ChannelFault: UInt8, Error, Sendable, Hashable, CaseIterable {
  /// A frame ends before its records do, or a value is out of range.
  case malformed
  /// The peer sent a lane, a record or a kind of message that is unknown here.
  case unknownKind
  /// The peer skipped a chunk of a message, or acknowledged a chunk that was not sent yet.
  case futureSequence
  /// The peer claims to have received less than it acknowledged before. Or the number of its session or connection has
  /// fallen, or jumped too far.
  case contradiction
  /// The peer sent more bytes than this node's receive window allowed.
  case overWindow
  /// The message is longer than any member may send.
  case messageTooLong
  /// A chunk is longer or shorter than its place in the message requires.
  case wrongLength
  /// The peer did not answer this node's hello in time.
  case greetingTimedOut
  /// A ping was not answered in time: the connection is half open.
  case silent
  /// Both sides opened a connection at the same time, and the other connection was kept.
  case duplicate
  /// This node no longer counts the peer as a member, or this node has stopped.
  case notMember

  init(_ error: WireError) {
    switch error {
    case .truncated, .malformed: self = .malformed
    case .unknownType: self = .unknownKind
    }
  }
}
