import ShoalCore

/// A publication that a member makes for a client.
///
/// | bytes | field |
/// |---|---|
/// | 1 | 1 if the publication may wait for room in the member's outbox; plus 2 if it skips slow subscribers |
/// | 1, varint + n | order and name of the topic |
/// | rest | payload |
struct ClientPublication {
  /// The receipt, or why nothing was sent.
  typealias Outcome = Result<BroadcastReceipt, MessageError>

  let waitsForRoom: Bool
  let topic: Topic
  let payload: [UInt8]

  var bytes: [UInt8] {
    var bytes: [UInt8] = [(waitsForRoom ? 1 : 0) | (topic.skipsSlowSubscribers ? 2 : 0), topic.order.rawValue]
    bytes.writeString(topic.name)
    return bytes + payload
  }
}

extension ClientPublication {
  init(_ bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes.rawSpan)
    let flags = try reader.readUInt8()
    let named = try Topic(from: &reader)
    (waitsForRoom, topic) = (flags & 1 != 0, flags & 2 != 0 ? named.skippingSlowSubscribers() : named)
    payload = Array(bytes.suffix(reader.remaining))
  }
}

/// The outcome of a client's publication, as bytes.
///
/// | bytes | field |
/// |---|---|
/// | varint, 16 × | members that have acknowledged the publication |
/// | varint, (16, error) × | members that have not |
/// | error | only if nothing was sent: the reason |
///
/// An error is the name of its code, whether the message may have arrived, and a sentence.
extension ClientPublication.Outcome {
  var bytes: [UInt8] {
    var bytes: [UInt8] = []
    let receipt = (try? get()) ?? BroadcastReceipt(acknowledged: [])
    bytes.writeVarint(UInt64(receipt.acknowledged.count))
    for id in receipt.acknowledged { bytes.write(id) }
    bytes.writeVarint(UInt64(receipt.missing.count))
    for (id, error) in receipt.missing {
      bytes.write(id)
      error.write(to: &bytes)
    }
    if case .failure(let error) = self { error.write(to: &bytes) }
    return bytes
  }

  init(_ bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes.rawSpan)
    var acknowledged: [NodeID] = []
    for _ in 0..<(try Self.readCount(&reader)) { acknowledged.append(try reader.readNodeID()) }
    var missing: [NodeID: MessageError] = [:]
    for _ in 0..<(try Self.readCount(&reader)) {
      let id = try reader.readNodeID()
      missing[id] = try MessageError(from: &reader)
    }
    self =
      reader.isAtEnd
      ? .success(BroadcastReceipt(acknowledged: acknowledged, missing: missing))
      : .failure(try MessageError(from: &reader))
  }

  /// Reads how many members follow, and throws if the remaining bytes cannot hold them.
  private static func readCount(_ reader: inout ByteReader) throws(WireError) -> Int {
    let count = try reader.readVarint()
    guard count <= UInt64(reader.remaining / 16) else { throw .truncated }
    return Int(count)
  }
}

extension MessageError {
  fileprivate func write(to bytes: inout [UInt8]) {
    bytes.writeString(code.rawValue)
    bytes.write(UInt8(mayHaveArrived ? 1 : 0))
    bytes.writeVarint(UInt64(message.utf8.count))
    bytes.append(contentsOf: message.utf8)
  }

  /// Reads an error. A code that only later releases know counts as `.unknown`.
  fileprivate init(from reader: inout ByteReader) throws(WireError) {
    let code = Code(rawValue: try reader.readString(limit: Message.nameLimit)) ?? .unknown
    let mayHaveArrived = try reader.readUInt8() != 0
    var text: [UInt8] = []
    text.write(try reader.readSpan(try reader.readLength()))
    self.init(code, String(decoding: text, as: UTF8.self), mayHaveArrived: mayHaveArrived)
  }
}
