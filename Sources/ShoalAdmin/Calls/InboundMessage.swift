#if Tools
import Foundation
package import Shoal
import ShoalCore

/// A message that this member has received, for clients that listen.
package struct InboundMessage: Sendable, Equatable {
  /// The content of the message, as it was sent.
  package let bytes: [UInt8]
  /// The name under which the message was sent; empty for raw bytes and for publications.
  package let name: String
  package let sender: MemberRecordReport.Node
  /// When the message was received, in milliseconds since 1970.
  package let time: UInt64
  package let correlation: CorrelationID
  /// The topic of a publication; nil for other messages.
  package private(set) var topic: String?
  /// Above 0 if publications may be missing before this one; see `TopicMessage.missed`.
  package private(set) var missed: UInt64 = 0
  package private(set) var position: String?
  package var orderBroken: String?
  package var lost: UInt64 = 0

  init(_ message: ReceivedMessage, in mesh: Mesh) {
    self.init(message.bytes, named: message.name, from: message.sender, message.correlation, in: mesh)
  }

  init(_ message: TopicMessage, in mesh: Mesh) {
    self.init(message.bytes, named: "", from: message.publisher, message.correlation, in: mesh)
    topic = message.topic.name
    missed = message.missed
    position = message.position?.description
  }

  private init(
    _ bytes: [UInt8], named name: String, from sender: NodeID, _ correlation: CorrelationID, in mesh: Mesh
  ) {
    self.bytes = bytes
    self.name = name
    self.sender = MemberRecordReport.Node(id: sender.description, name: mesh.member(sender)?.name)
    self.correlation = correlation
    time = UInt64(max(0, Date().timeIntervalSince1970 * 1_000))
  }
}

extension InboundMessage: QueuedMessage {
  /// Longest payload for gRPC clients, in bytes. With its other fields, a message stays within their limit of 4 MiB.
  package static let payloadLimit = (4 << 20) - 1_024

  package static var byteLimit: Int { 8 << 20 }
  package var fits: Bool { bytes.count <= Self.payloadLimit }
  package var size: Int { bytes.count }

  package init(_ message: InboundMessage) { self = message }
}

extension ReceivedMessageReport: QueuedMessage {
  package static var byteLimit: Int { 1 << 20 }
  package var fits: Bool { true }
  package var size: Int { text.utf8.count }

  package init(_ message: InboundMessage) {
    self.init(message.bytes, from: message.sender, correlation: message.correlation, at: message.time)
    topic = message.topic
    missed = message.missed
    position = message.position
  }
}
#endif
