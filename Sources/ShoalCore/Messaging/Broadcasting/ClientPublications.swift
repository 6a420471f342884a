/// Publications that members make for clients, or pass on to them.
///
/// ```
/// client ── request ─▶ member ── publication ─▶ other members ─▶ their clients
///                        └───────── echo ─────▶ its own handlers and clients
/// ```
extension Publication {
  /// Field of `context` that makes the publisher deliver a publication to its own application too. The value is the
  /// client for which the member publishes; empty for the member's own publication. Receivers ignore the field.
  package static let echoField = "shoal-echo"

  /// Field of `context` in publications to a topic that skips slow subscribers. Its value is empty.
  package static let skipField = "shoal-skip"

  /// The NodeID, as text, of the client for which a member has published this; nil for the member's own publication.
  package var client: String? { context[Self.echoField].flatMap { $0.isEmpty ? nil : $0 } }

  /// This publication without its payload and context.
  package var withoutContent: Publication {
    Publication(
      key: key, message: message, correlation: correlation, topic: topic, name: "", context: MessageTraceContext(),
      dependencies: [], place: place, payload: [])
  }

  /// Writes what a client needs of the publication.
  package func write(to bytes: inout [UInt8]) {
    bytes.write(key.publisher)
    bytes.writeVarint(key.number)
    bytes.writeVarint(message)
    bytes.write(correlation.high)
    bytes.write(correlation.low)
    bytes.write(topic.order.rawValue)
    bytes.writeString(topic.name)
    context.write(to: &bytes)
    if topic.order == .total {
      bytes.writeVarint(place?.reign.epoch ?? 0)
      bytes.writeVarint(place?.number ?? 0)
    }
    bytes.writeVarint(UInt64(payload.count))
    bytes.append(contentsOf: payload)
  }

  /// Reads a publication as `write` writes it.
  package init(from reader: inout ByteReader) throws(WireError) {
    key = Key(publisher: try reader.readNodeID(), number: try reader.readVarint())
    message = try reader.readVarint()
    correlation = CorrelationID(high: try reader.readUInt64(), low: try reader.readUInt64())
    topic = try Topic(from: &reader)
    context = try MessageTraceContext(from: &reader)
    if topic.order == .total {
      let reign = SequencerTerm(epoch: try reader.readVarint(), sequencer: .unknown)
      place = TotalOrderPosition(reign: reign, number: try reader.readOrderNumber())
    }
    var content: [UInt8] = []
    content.write(try reader.readSpan(try reader.readLength()))
    payload = content
    name = ""
    dependencies = []
  }
}

extension Topic {
  /// Reads a topic: its order, and its name.
  package init(from reader: inout ByteReader) throws(WireError) {
    guard let order = TopicOrder(rawValue: try reader.readUInt8()) else { throw .unknownType }
    self.init(try reader.readString(limit: Message.nameLimit), order: order)
  }
}
