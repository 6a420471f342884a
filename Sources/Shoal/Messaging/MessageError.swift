import ShoalCore

/// The reason why a message was not sent, did not arrive, or was not answered: a code for programs, and a sentence for
/// people.
public struct MessageError: Error, Sendable, Hashable, CustomStringConvertible {
  /// The kinds of failure that a program can distinguish.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: String, Sendable, Hashable, CaseIterable {
    /// The peer is not a living member. Nothing was sent.
    case notMember
    /// The message is longer than `messaging.messageLimit`, or its name is longer than 255 bytes. Nothing was sent.
    case tooLong
    /// The member refused this client, for instance because it is at its limit of clients. The member never got the
    /// message.
    case refused
    /// The outbox is full, or too many pings wait for answers, and the sender chose not to wait. Nothing was sent.
    case outboxFull
    /// This member has stopped.
    case stopped
    /// The peer is leaving the cluster and takes no new requests. It did not act on this one; ask another member.
    case leaving
    /// The peer died, left, or declared this member dead before it got the message. The message will never arrive.
    case notDelivered
    /// The peer went away after the message was sent and before it was acknowledged. The message may have arrived.
    case unknown
    /// No answer came in time. The request may have been carried out.
    case timedOut
    /// The waiting task was cancelled.
    case cancelled
    /// The peer has no handler for the request.
    case noHandler
    /// The peer's handler has thrown an error: `message` is its description, and `remoteError(as:)` the error itself.
    case remoteFailure
    /// A topic's name is empty, too long, or has control characters. Nothing was sent.
    case badTopic
    /// There was no coordinator, or this member could not reach it, so a totally ordered publication was not sent.
    case noCoordinator
    /// A value could not be encoded, or its name has control characters. Nothing was sent.
    case notEncodable
    /// The peer could not decode the request, or this member could not decode the reply.
    case notDecodable
  }

  /// The kind of failure, for programs that react to it.
  public let code: Code
  /// What was wrong and what to do, in a sentence for people.
  public let message: String
  /// Whether a handler of the peer may have got the message. When false, it is safe to send the message again, to this
  /// peer or to another.
  public let mayHaveArrived: Bool
  private let remote: Remote?

  /// An error that a remote handler threw, still encoded.
  struct Remote: Sendable, Hashable {
    let thrown: RequestFailure.Thrown
    let serializer: any MessageSerializer

    static func == (left: Self, right: Self) -> Bool { left.thrown == right.thrown }
    func hash(into hasher: inout Hasher) { hasher.combine(thrown) }
  }

  /// Creates an error, for instance for a fake mesh in a unit test.
  ///
  /// - Parameter mayHaveArrived: default false.
  public init(_ code: Code, _ message: String, mayHaveArrived: Bool = false) {
    self.init(code, message, mayHaveArrived: mayHaveArrived, remote: nil)
  }

  init(_ code: Code, _ message: String, mayHaveArrived: Bool, remote: Remote?) {
    self.code = code
    self.message = message
    self.mayHaveArrived = mayHaveArrived
    self.remote = remote
  }

  /// The error that the peer's handler threw, if it is `Codable` and of this type; otherwise nil.
  ///
  /// ```swift
  /// do { try await mesh.request(order, to: owner) as Receipt } catch {
  ///   if let shortage = error.remoteError(as: OutOfStock.self) { … }
  /// }
  /// ```
  public func remoteError<Failure: Error & Decodable>(as type: Failure.Type = Failure.self) -> Failure? {
    guard let remote, remote.thrown.name == MessageTypeName.of(type) else { return nil }
    return try? remote.serializer.decode(type, from: remote.thrown.bytes)
  }

  public var description: String { message }
}

extension MessageError {
  init(_ refusal: SendRefusal, peer: NodeID) {
    switch refusal {
    case .notMember: self = .notMember(peer)
    case .tooLong: self = .tooLong
    case .full: self = .outboxFull(peer)
    case .stopped: self = .stopped
    }
  }

  /// Translates the outcome of a message for its sender; nil when the message arrived.
  ///
  /// - Parameter refusal: why the peer refuses this client; nil when it does not.
  init?(_ outcome: MessageOutcome, peer: NodeID, refusal: Refusal? = nil) {
    switch outcome {
    case .delivered: return nil
    case .notDelivered where refusal != nil:
      self.init(.refused, "node \(peer) rejected this client: \(refusal?.clientReason ?? "")")
    case .notDelivered:
      self.init(.notDelivered, "node \(peer) died or left, or declared this node dead, before it got the message")
    case .unknown:
      self = .unknown(peer)
    }
  }

  static let tooLong = MessageError(
    .tooLong,
    "the message is longer than messaging.messageLimit, or its name than \(Message.nameLimit) bytes; send it in parts, or raise the "
      + "limit at both ends")

  static let ownQueueFull = MessageError(
    .outboxFull,
    "the queue of this member's messages to itself is full, and their own handler would deadlock if it waited; send from another task"
  )

  static func noRoom(within timeout: Duration) -> MessageError {
    MessageError(
      .outboxFull,
      "earlier publications have filled the outbox for \(timeout), and this one was not sent; mesh.health names slow subscribers"
    )
  }

  static func badName(_ name: String) -> MessageError {
    guard name.utf8.count <= Message.nameLimit else { return .tooLong }
    return MessageError(
      .notEncodable, "\(name.debugDescription) cannot name a message: leave out the control characters")
  }

  static func replyTooLong(_ peer: NodeID) -> MessageError {
    MessageError(
      .notDecodable, "the reply of node \(peer) is longer than messaging.messageLimit; set the same limit at both ends",
      mayHaveArrived: true)
  }

  static func notMember(_ peer: NodeID) -> MessageError {
    MessageError(.notMember, "no live member has the NodeID \(peer); look it up in mesh.members")
  }

  static func outboxFull(_ peer: NodeID) -> MessageError {
    let whom = peer == .unknown ? "for publications" : "for node \(peer)"
    return MessageError(
      .outboxFull,
      "the send queue \(whom) is full, or all queues together are; retry later, or raise messaging.outboxLimit")
  }

  static func noCoordinator(_ timeout: Duration) -> MessageError {
    MessageError(
      .noCoordinator,
      "no coordinator accepted the publication within \(timeout), and it was not sent; see mesh.coordinator, and try again"
    )
  }

  static let tooManyPings = MessageError(
    .outboxFull, "too many pings are in flight; send fewer at once")

  static let stopped = MessageError(.stopped, "the node has already stopped")
  static let stoppedMeanwhile = MessageError(
    .stopped, "the node stopped before the peer replied", mayHaveArrived: true)
  static let cancelled = MessageError(.cancelled, "the waiting task was cancelled", mayHaveArrived: true)
  static let cancelledBeforeSending = MessageError(.cancelled, "the task was cancelled before the message was sent")

  static func unknown(_ peer: NodeID) -> MessageError {
    MessageError(
      .unknown, "node \(peer) died or left, or declared this node dead; the message may or may not have arrived",
      mayHaveArrived: true)
  }

  static func timedOut(_ peer: NodeID, _ timeout: Duration) -> MessageError {
    MessageError(.timedOut, "node \(peer) has not answered within \(timeout)", mayHaveArrived: true)
  }
}
