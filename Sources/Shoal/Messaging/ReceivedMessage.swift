public import ShoalCore

/// Identifies one message in the whole mesh: its sender, and its number among the messages of that process.
public struct MessageID: Hashable, Sendable, CustomStringConvertible {
  /// The process that sent the message.
  public let sender: NodeID
  /// The message's number among those of its sender.
  public let number: UInt64

  /// Creates an ID from a sender and a number.
  public init(sender: NodeID, number: UInt64) {
    self.sender = sender
    self.number = number
  }

  public var description: String { "\(sender.short)/\(number)" }
}

/// A message as its handler gets it.
public struct ReceivedMessage: Sendable {
  /// Identifies the message in the whole mesh; logs use the same ID.
  public let id: MessageID
  /// Links messages that have one cause. Messages that a handler sends get the correlation of the one it handles,
  /// unless they set their own.
  public let correlation: CorrelationID
  /// The name under which the message was sent; empty for raw bytes.
  public let name: String
  /// The content, as it was sent.
  public let bytes: [UInt8]
  /// How long the sender of a request waits for the reply; nil for a one-way message.
  public let timeout: Duration?
  /// The member that received the message; nil in the handlers of a client, and in a message that a test created
  /// without one.
  let node: (any MessageHandlerNode)?
  /// Whether the receiving member has made the broadcast itself, so that only its observers get it.
  package var isEcho = false

  /// The process that sent the message: a member or a client.
  public var sender: NodeID { id.sender }

  init(
    _ bytes: [UInt8], id: MessageID, name: String, correlation: CorrelationID, timeout: Duration?,
    node: (any MessageHandlerNode)?
  ) {
    self.id = id
    self.correlation = correlation
    self.name = name
    self.bytes = bytes
    self.timeout = timeout
    self.node = node
  }

  init(_ message: Message, from sender: NodeID, at node: (any MessageHandlerNode)?) {
    self.init(
      message.payload, id: MessageID(sender: sender, number: message.number), name: message.name,
      correlation: message.correlation,
      timeout: message.kind == .request ? .milliseconds(Int64(message.timeoutMilliseconds)) : nil, node: node)
  }

  init(_ broadcast: Publication, isEcho: Bool, at node: (any MessageHandlerNode)?) {
    self.init(
      broadcast.payload, id: MessageID(sender: broadcast.key.publisher, number: broadcast.message),
      name: broadcast.name, correlation: broadcast.correlation, timeout: nil, node: node)
    self.isEcho = isEcho
  }

  /// The memory that is counted for a request while it is answered: its bytes, and 2 KiB for its task.
  package static func runningCost(of bytes: Int) -> Int { bytes + 2_048 }

  /// The correlation of the message that the current task handles; nil in other tasks.
  @TaskLocal public static var currentCorrelation: CorrelationID?
}

/// The member that received a message, as far as handlers use it.
protocol MessageHandlerNode: AnyObject, MessageSender {
  var id: NodeID { get }
  func member(_ id: NodeID) -> Member?
  /// Returns the answer to a question that an operator asks through another member; nil for an unreadable question.
  func answer(operators question: [UInt8]) async -> [UInt8]?
}
