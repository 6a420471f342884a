/// Message between two processes, as sessions carry it. Sessions do not interpret the payload.
///
/// ```
/// sender ── send ─────────▶ receiver         one way
/// asker  ── request ──────▶ answerer         with the time that the asker will wait
/// asker  ◀── reply, failure ── answerer      names the request by its number
/// asker  ── cancellation ─▶ answerer         no task waits for that reply any more
/// ```
///
/// A class, so that all queues between a task and the network share one copy.
package final class Message: Sendable {
  package let head: MessageHead
  package let payload: [UInt8]
  /// The places of the messages in a batch; empty for a single message.
  let marks: [Mark]
  /// Bytes that the message or batch counts against memory limits.
  package let cost: Int

  package static let nameLimit = 255
  /// The name of requests that a node answers by itself, with an empty reply, so that the sender measures the round
  /// trip.
  package static let pingName = "shoal/ping"
  /// The name of requests for a member's wall clock. The reply holds the milliseconds since 1970, as decimal digits.
  package static let clockName = "shoal/clock"
  /// The name of requests for a member's list of members: a `MemberListPageRequest`, answered with a `MemberListPage`.
  package static let membersName = "shoal/members"
  /// The name of requests that list NodeIDs. The reply lists those of them whose members were evicted.
  package static let evictedName = "shoal/evicted"
  /// The name of requests that distribute the cluster's keys. The reply holds the keys that the receiver has kept.
  package static let keysName = "shoal/keys"
  /// The name of requests that distribute bans, and whether identities are required. The reply holds what the receiver
  /// has kept.
  package static let trustName = "shoal/trust"
  /// The name of requests that members make for operators: see `PeerQuestion`.
  package static let operatorsName = "shoal/operators"
  /// The name of a client's last message to a member, with which the client ends their session.
  package static let goodbyeName = "shoal/goodbye"
  /// The name that a receiver gives to a message whose own name it cannot read. No handler has this name.
  package static let unreadableName = "(a name with control characters)"
  /// The name that a receiver gives to a message whose payload it has dropped. No handler has this name.
  package static let tooLongName = "(longer than messaging.messageLimit)"

  /// Whether receivers can read a message's name.
  package static func isValid(name: String) -> Bool { WireTextValidator.isValid(name, limit: nameLimit) }

  init(_ head: MessageHead, payload: [UInt8], marks: [Mark] = []) {
    self.head = head
    self.payload = payload
    self.marks = marks
    cost = marks.last.map { Int($0.cost) } ?? ChunkLimits.cost(of: payload.count)
  }

  package convenience init(
    _ kind: MessageKind, number: UInt64, correlation: CorrelationID, request: UInt64 = 0,
    timeoutMilliseconds: UInt32 = 0, name: String = "", context: MessageTraceContext = MessageTraceContext(),
    payload: [UInt8]
  ) {
    self.init(
      MessageHead(
        kind: kind, number: number, correlation: correlation, request: request,
        timeoutMilliseconds: timeoutMilliseconds, name: name, context: context), payload: payload)
  }

  package var kind: MessageKind { head.kind }
  package var number: UInt64 { head.number }
  package var correlation: CorrelationID { head.correlation }
  package var request: UInt64 { head.request }
  package var timeoutMilliseconds: UInt32 { head.timeoutMilliseconds }
  package var name: String { head.name }
  package var context: MessageTraceContext { head.context }
}

extension Message: Equatable {
  package static func == (first: Message, second: Message) -> Bool {
    first === second || (first.head == second.head && first.payload == second.payload)
  }
}

/// Head of a message: everything but the payload.
package struct MessageHead: Sendable, Equatable {
  package let kind: MessageKind
  /// Number that the sender has given the message. With the sender's NodeID, it is unique.
  package let number: UInt64
  /// Id that all messages with the same original cause share. A handler's own messages inherit it.
  package let correlation: CorrelationID
  /// Number of the request that this message answers or cancels; 0 for none.
  package let request: UInt64
  /// For how long a request's sender waits, in milliseconds; 0 for other kinds.
  package let timeoutMilliseconds: UInt32
  /// Name of the handler at the receiver, usually the name of a type. At most `Message.nameLimit` bytes. Empty in
  /// replies, failures and cancellations.
  package let name: String
  /// Trace context for the receiver; mostly empty.
  package let context: MessageTraceContext
}

package enum MessageKind: UInt8, Sendable, CaseIterable {
  case send = 1
  case request = 2
  case reply = 3
  /// The request could not be answered; the payload says why.
  case failure = 4
  case cancellation = 5
  /// Publication for the receiver, and for the members to which the receiver relays it. The payload is a
  /// `PublicationEnvelope`.
  case publication = 6
  /// Outcome of a publication at the members to which the sender of this report relayed it.
  case spreadReport = 7
  /// Asks a publisher for the number of its first publication that the asking member gets.
  case seriesQuery = 8
  case seriesStart = 9
  /// Message about totally ordered topics; the payload is an `TotalOrderMessage`.
  case order = 10
  /// The sender's last publication in a `.latest` topic, for a member that joined later. The payload is a
  /// `PublicationEnvelope`.
  case latest = 11
  /// Message for a component of the node, such as its stores.
  case component = 12

  /// Whether the message is for the broadcaster or a component, and not for the application.
  package var isForComponents: Bool { rawValue >= Self.publication.rawValue }

  /// Whether the message refers to an earlier request of the receiver or the sender.
  var namesRequest: Bool {
    switch self {
    case .send, .request, .publication, .spreadReport, .seriesQuery, .seriesStart, .order, .latest, .component: false
    case .reply, .failure, .cancellation: true
    }
  }
}

/// Id that all messages, log lines and spans with the same cause share. 128 bits.
public struct CorrelationID: Hashable, Sendable, BitwiseCopyable {
  /// The first 8 of the identifier's 16 bytes.
  public let high: UInt64
  /// The last 8 of the identifier's 16 bytes.
  public let low: UInt64

  /// Makes an identifier from its 16 bytes.
  public init(high: UInt64, low: UInt64) {
    self.high = high
    self.low = low
  }
}

extension CorrelationID: CustomStringConvertible {
  /// 32 lower-case hexadecimal digits.
  public var description: String { Hexadecimal.digits(high) + Hexadecimal.digits(low) }
}

/// Outcome of a message. Each accepted message gets exactly one.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum MessageOutcome: UInt8, Sendable, Hashable, CaseIterable {
  /// The peer's process received the message, whole and in order.
  case delivered
  /// The peer did not get the message, and never will.
  case notDelivered
  /// The session ended after the message was written and before the peer acknowledged it. The message may have arrived.
  case unknown
}

extension MessageHead {
  /// Writes all of a message but the payload and its length.
  func write(to bytes: inout [UInt8]) {
    bytes.write(context.isEmpty ? kind.rawValue : kind.rawValue | Self.contextFlag)
    bytes.writeVarint(number)
    bytes.write(correlation.high)
    bytes.write(correlation.low)
    if kind.namesRequest { bytes.writeVarint(request) } else { bytes.writeString(name) }
    if kind == .request { bytes.writeVarint(UInt64(timeoutMilliseconds)) }
    if !context.isEmpty { context.write(to: &bytes) }
  }

  /// This head for a message whose payload the receiver drops, because it is too long.
  var tooLong: MessageHead {
    MessageHead(
      kind: kind, number: number, correlation: correlation, request: request, timeoutMilliseconds: timeoutMilliseconds,
      name: Message.tooLongName, context: context)
  }

  /// Bit in the byte of the message's kind. It says that the head ends with a trace context.
  private static let contextFlag: UInt8 = 0x80
  /// Limit for the name and the trace context of a message together, in bytes. The other fields of a message's head are
  /// a few numbers.
  static let byteLimit = Message.nameLimit + MessageTraceContext.byteLimit

  /// Reads the head of a message, as `write` writes it.
  init(from reader: inout ByteReader) throws(WireError) {
    let tag = try reader.readUInt8()
    guard let kind = MessageKind(rawValue: tag & ~Self.contextFlag) else { throw .unknownType }
    self.kind = kind
    number = try reader.readVarint()
    correlation = CorrelationID(high: try reader.readUInt64(), low: try reader.readUInt64())
    request = kind.namesRequest ? try reader.readVarint() : 0
    name = kind.namesRequest ? "" : try reader.readStringIfValid(limit: Message.nameLimit) ?? Message.unreadableName
    let timeout = kind == .request ? try reader.readVarint() : 0
    guard let timeout = UInt32(exactly: timeout) else { throw .malformed }
    timeoutMilliseconds = timeout
    context = tag & Self.contextFlag == 0 ? MessageTraceContext() : try MessageTraceContext(from: &reader)
  }
}
