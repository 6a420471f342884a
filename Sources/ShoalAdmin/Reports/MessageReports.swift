#if Tools
package import Shoal

/// Answer to `POST /v1/members/{name}/messages`, once the agent has accepted the message.
package struct SendReport: Codable, Sendable, Hashable {
  package var receiver: MemberRecordReport.Node
  /// Whether the receiver's process has acknowledged the message. If not, the agent retries until it arrives, or
  /// until the agent or the receiver stops.
  package var acknowledged: Bool
  /// 32 hexadecimal digits that logs and spans about this message share.
  package var correlation: String
}

/// `POST /v1/broadcast`: which other living members have the message, and why the rest does not.
package struct BroadcastReport: Codable, Sendable, Hashable {
  package struct Missing: Codable, Sendable, Hashable {
    package var node: MemberRecordReport.Node
    /// Why the member does not have the message: the name of a `MessageError.Code`, such as `timedOut`.
    package var code: String
    /// Why the member does not have the message, in a sentence for operators.
    package var reason: String
  }

  package var acknowledged: [MemberRecordReport.Node]
  package var missing: [Missing]
  package var complete: Bool
  /// 32 hexadecimal digits that logs and spans about this message share.
  package var correlation: String

  package init(_ receipt: BroadcastReceipt, correlation: CorrelationID, names: (NodeID) -> String?) {
    func node(_ id: NodeID) -> MemberRecordReport.Node { MemberRecordReport.Node(id: id.description, name: names(id)) }
    acknowledged = receipt.acknowledged.map(node)
    missing = receipt.missing.sorted { $0.key < $1.key }.map { id, error in
      // The sentence names the member by its short id, since `node` has the full one.
      Missing(
        node: node(id), code: error.code.rawValue, reason: error.message.replacing(id.description, with: id.short))
    }
    complete = receipt.isComplete
    self.correlation = correlation.description
  }
}

/// `POST /v1/listen`: one message that the reporting member has received, as one line.
package struct ReceivedMessageReport: Codable, Sendable, Hashable {
  package var sender: MemberRecordReport.Node
  /// When the message was received, by the agent's wall clock: milliseconds since 1970.
  package var time: UInt64
  /// The topic of a publication; nil for messages that were sent or broadcast without a topic.
  package var topic: String?
  /// How many of the publisher's messages the reporting member has missed just before this one.
  package var missed: UInt64
  /// The publication's place in a topic with total order, as `epoch/number`; nil in topics with another order.
  package var position: String?
  /// If the reporting member has missed totally ordered publications just before this message: the position of the
  /// latest publication before the gap. Otherwise nil.
  package var orderBroken: String?
  /// Length of the whole message, in bytes.
  package var bytes: Int
  /// The message, or its beginning. If it is not UTF-8, `\xNN` stands for every byte beyond printable ASCII.
  package var text: String
  /// The payload in base64 when it is not UTF-8; nil when `text` holds it.
  package var base64: String?
  /// 32 hexadecimal digits that logs and spans about this message share.
  package var correlation: String
  /// How many messages were dropped before this one, because the listener read too slowly.
  package var lost: UInt64

  /// Longest message that listeners get whole, in bytes. Longer ones are cut.
  package static let textLimit = 65_536

  /// Reports a message that the member has received.
  ///
  /// - Parameter time: when it was received, in milliseconds since 1970.
  package init(_ bytes: [UInt8], from sender: MemberRecordReport.Node, correlation: CorrelationID, at time: UInt64) {
    self.sender = sender
    self.time = time
    self.bytes = bytes.count
    let part = TerminalText.beginning(of: bytes, limit: Self.textLimit)
    let isText = TerminalText.isText(part)
    text = isText ? String(decoding: part, as: UTF8.self) : TerminalText.line(part)
    base64 = isText ? nil : TerminalText.base64(part)
    self.correlation = correlation.description
    missed = 0
    lost = 0
  }
}
#endif
