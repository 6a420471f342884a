/// Independent flow of messages between two processes. Messages keep their order within a lane. Lanes share a
/// connection fairly, by bytes.
///
/// Acknowledgements and pings have a flow of their own, which always goes first and carries no messages.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum MessageLane: UInt8, Sendable, Hashable, CaseIterable {
  /// Ordinary messages. The default lane.
  case messages = 0
  /// Lane for large transfers. They do not delay messages in the lane `messages`.
  case bulk = 1
  /// Replies to requests. They are accepted at once, so that no reply waits behind messages that handlers have not
  /// read.
  case replies = 2
  /// Lane for publications (pub/sub). They do not delay messages in the lane `messages`.
  case broadcasts = 3

  /// Next lane in the round robin for sending.
  var next: MessageLane {
    switch self {
    case .messages: .bulk
    case .bulk: .replies
    case .replies: .broadcasts
    case .broadcasts: .messages
    }
  }
}

/// Sizes of message chunks, and what they count against memory limits.
package enum ChunkLimits {
  /// Longest chunk of a message, in bytes. Four chunks with their heads fill a frame.
  package static let bytes = 16_128
  /// Bytes that a chunk counts against memory limits besides its content, so that empty messages count too.
  package static let overhead = 64
  /// Largest number of bytes that one chunk counts against memory limits. No lane gets less memory than this.
  package static let largestCost = bytes + overhead
  /// Free bytes that a frame must have left for acknowledgements to be added to it.
  package static let headBytes = overhead + Message.nameLimit

  /// Number of chunks of a message of `bytes` bytes, at least one.
  package static func count(of bytes: Int) -> Int { max(1, (bytes + Self.bytes - 1) / Self.bytes) }

  /// Bytes that a message with `bytes` bytes of payload counts against memory limits.
  package static func cost(of bytes: Int) -> Int { bytes + count(of: bytes) * overhead }

  /// The payload of a message whose `cost(of:)` is known, in bytes.
  package static func bytes(costing cost: Int) -> Int { cost - (cost + largestCost - 1) / largestCost * overhead }

  /// Number of bytes that chunk `position` of a message of `total` bytes holds.
  package static func length(of position: Int, total: Int) -> Int {
    min(bytes, total - position * bytes)
  }
}
