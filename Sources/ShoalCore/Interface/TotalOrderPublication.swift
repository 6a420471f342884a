/// Publication of a totally ordered topic, with its place in the order.
package struct TotalOrderPublication: Sendable, Equatable {
  /// Place in total order, from 1. It is the same at every member and under every coordinator. 0 before the entry has a
  /// place.
  package var number: UInt64 = 0
  package let publisher: NodeID
  /// The publication's number among the totally ordered ones of its publisher.
  package let publisherNumber: UInt64
  /// The publication's number among all messages of its publisher.
  package let message: UInt64
  package let correlation: CorrelationID
  package let topicName: String
  package let context: MessageTraceContext
  package let payload: [UInt8]

  var topic: Topic { Topic(topicName, order: .total) }

  /// Bytes that the entry counts against memory limits.
  var cost: Int { ChunkLimits.cost(of: payload.count) + topicName.utf8.count }

  func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(number)
    bytes.write(publisher)
    bytes.writeVarint(publisherNumber)
    bytes.writeVarint(message)
    bytes.write(correlation.high)
    bytes.write(correlation.low)
    bytes.writeString(topicName)
    context.write(to: &bytes)
    bytes.writeVarint(UInt64(payload.count))
    bytes.append(contentsOf: payload)
  }
}

extension TotalOrderPublication {
  init(from reader: inout ByteReader) throws(WireError) {
    number = try reader.readOrderNumber()
    publisher = try reader.readNodeID()
    publisherNumber = try reader.readOrderNumber()
    message = try reader.readVarint()
    correlation = CorrelationID(high: try reader.readUInt64(), low: try reader.readUInt64())
    topicName = try reader.readString(limit: Message.nameLimit)
    context = try MessageTraceContext(from: &reader)
    var bytes: [UInt8] = []
    bytes.write(try reader.readSpan(try reader.readLength()))
    payload = bytes
  }
}

/// Place in total order of a publication for the application, and the coordinator's term in which it arrived.
package struct TotalOrderPosition: Equatable, Sendable, BitwiseCopyable {
  package let reign: SequencerTerm
  package let number: UInt64
}

/// Place of a publication in total order, as the coordinator sends it with the publication.
struct TotalOrderStamp: Equatable, Sendable, BitwiseCopyable {
  let epoch: UInt64
  let number: UInt64
  /// Every member has the totally ordered publications up to this number, as far as the coordinator knows.
  let stable: UInt64
  /// Member that has published the entry.
  let publisher: NodeID
  let publisherNumber: UInt64

  init(epoch: UInt64, number: UInt64, stable: UInt64, publisher: NodeID, publisherNumber: UInt64) {
    self.epoch = epoch
    self.number = number
    self.stable = stable
    self.publisher = publisher
    self.publisherNumber = publisherNumber
  }

  func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(epoch)
    bytes.writeVarint(number)
    bytes.writeVarint(stable)
    bytes.write(publisher)
    bytes.writeVarint(publisherNumber)
  }

  init(from reader: inout ByteReader) throws(WireError) {
    epoch = try reader.readVarint()
    number = try reader.readOrderNumber()
    stable = try reader.readOrderNumber()
    publisher = try reader.readNodeID()
    publisherNumber = try reader.readOrderNumber()
  }
}

extension ByteReader {
  /// Reads the number of a totally ordered publication. The limit of 62 bits ensures that adding 1 never overflows.
  mutating func readOrderNumber() throws(WireError) -> UInt64 {
    let number = try readVarint()
    guard number < 1 << 62 else { throw .malformed }
    return number
  }
}
