/// Message that a publisher sends to all members, under a topic.
package struct Publication: Sendable, Equatable {
  /// Publisher and number of a publication. A publisher's numbers rise by one, over all topics that are not totally
  /// ordered.
  package struct Key: Hashable, Sendable, BitwiseCopyable {
    package let publisher: NodeID
    package let number: UInt64

    package init(publisher: NodeID, number: UInt64) {
      self.publisher = publisher
      self.number = number
    }
  }

  /// For a publication in a causal topic: another publication that receivers must get first. It is the last one of
  /// `publisher` that the sender had received before it published.
  package struct Dependency: Equatable, Sendable, BitwiseCopyable {
    package let publisher: NodeID
    package let number: UInt64
  }

  package let key: Key
  /// Number of the publication among all messages of its publisher.
  package let message: UInt64
  package let correlation: CorrelationID
  package let topic: Topic
  /// Name of the handler at the receiver, as in `MessageHead`. Only broadcasts have one.
  package let name: String
  /// Trace context for the receivers, as in `MessageHead`. It may also have the field `echoField`.
  package let context: MessageTraceContext
  /// In a causal topic: the last publication of each other publisher that receivers must get before this one (a vector
  /// clock), sorted by NodeID. Empty in other topics.
  package let dependencies: [Dependency]
  /// Place in total order, as the coordinator sends it with the publication. Nil in topics without total order.
  var stamp: TotalOrderStamp?
  /// Place in total order, set when the publication is handed to the application. Nil in topics without total order.
  package var place: TotalOrderPosition?
  package let payload: [UInt8]

  /// Position in total order; nil in topics without total order.
  package var position: TopicPosition? { place.map { TopicPosition(epoch: $0.reign.epoch, number: $0.number) } }
}

/// Member that a publication is to reach.
struct BroadcastTarget: Equatable, Sendable, BitwiseCopyable {
  let id: NodeID
  /// Number of the first publication that the publisher sends to this member. The publisher did not know the member
  /// before.
  let first: UInt64
}

/// Publication on its way to one member, which relays it to others.
///
/// | bytes | |
/// |---|---|
/// | 16 | publisher |
/// | varint | number of the publication |
/// | varint | how many of its publications before this one the receiver gets |
/// | varint | number among all messages of the publisher |
/// | 1, varint, … | order and name of the topic |
/// | varint, (16, varint) × | dependencies |
/// | varint, varint, varint, 16, varint | of order `total`: epoch, place, stable number, publisher and its number |
/// | varint, (16, varint) × | members to relay to, each with how many publications before this one it gets |
/// | rest | payload |
struct PublicationEnvelope {
  var publication: Publication
  var first: UInt64
  var targets: [BroadcastTarget]

  /// Limit for an envelope without its payload, in bytes. A larger one is malformed.
  static let limit = 262_144
  /// Smallest size of an encoded `Dependency` or `BroadcastTarget`, in bytes.
  private static let entryBytes = 17

  init(_ publication: Publication, first: UInt64, targets: [BroadcastTarget]) {
    self.publication = publication
    self.first = first
    self.targets = targets
  }

  /// The envelope as payload of a message of kind `publication` or `latest`.
  func payload() -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(
      publication.payload.count + 64 + publication.topic.name.utf8.count
        + (publication.dependencies.count + targets.count) * (Self.entryBytes + 4))
    bytes.write(publication.key.publisher)
    bytes.writeVarint(publication.key.number)
    bytes.writeVarint(publication.key.number - first)
    bytes.writeVarint(publication.message)
    bytes.write(publication.topic.order.rawValue)
    bytes.writeString(publication.topic.name)
    bytes.writeVarint(UInt64(publication.dependencies.count))
    for dependency in publication.dependencies {
      bytes.write(dependency.publisher)
      bytes.writeVarint(dependency.number)
    }
    publication.stamp?.write(to: &bytes)
    bytes.writeVarint(UInt64(targets.count))
    for target in targets {
      bytes.write(target.id)
      bytes.writeVarint(publication.key.number - target.first)
    }
    bytes.append(contentsOf: publication.payload)
    return bytes
  }

  init(of message: Message) throws(WireError) {
    let envelope = message.payload
    var reader = ByteReader(envelope.rawSpan)
    let publisher = try reader.readNodeID()
    let number = try reader.readVarint()
    first = try Self.readFirst(&reader, number)
    let messageNumber = try reader.readVarint()
    guard let order = TopicOrder(rawValue: try reader.readUInt8()) else { throw .unknownType }
    let topic = Topic(try reader.readString(limit: Message.nameLimit), order: order)
    var dependencies: [Publication.Dependency] = []
    for _ in 0..<(try Self.readCount(&reader)) {
      let dependency = Publication.Dependency(publisher: try reader.readNodeID(), number: try reader.readVarint())
      guard dependency.number < .max else { throw .malformed }
      dependencies.append(dependency)
    }
    let stamp = order == .total ? try TotalOrderStamp(from: &reader) : nil
    targets = []
    for _ in 0..<(try Self.readCount(&reader)) {
      targets.append(BroadcastTarget(id: try reader.readNodeID(), first: try Self.readFirst(&reader, number)))
    }
    // Refuse an envelope that names a member twice, because that member would get the publication twice.
    guard envelope.count - reader.remaining <= Self.limit, Set(targets.map(\.id)).count == targets.count else {
      throw .malformed
    }
    var payload: [UInt8] = []
    payload.write(try reader.readSpan(reader.remaining))
    publication = Publication(
      key: .init(publisher: publisher, number: number), message: messageNumber, correlation: message.correlation,
      topic: topic, name: message.name, context: message.context, dependencies: dependencies, stamp: stamp,
      payload: payload)
  }

  private static func readFirst(_ reader: inout ByteReader, _ number: UInt64) throws(WireError) -> UInt64 {
    let before = try reader.readVarint()
    // Publications are numbered from 1, and the highest number is never used.
    guard number < .max, before < number else { throw .malformed }
    return number - before
  }

  private static func readCount(_ reader: inout ByteReader) throws(WireError) -> Int {
    let count = try reader.readVarint()
    guard count <= UInt64(reader.remaining / entryBytes) else { throw .truncated }
    return Int(count)
  }
}

/// Outcome of a publication at the members that a relay serves. The relay sends it to the member from which it got the
/// publication.
struct RelayDeliveryReport: Equatable {
  var key: Publication.Key
  /// Members whose processes have the publication.
  var acknowledged: [NodeID] = []
  /// Members that the relay, which sends this report, could not reach.
  var failed: [NodeID] = []

  init(_ key: Publication.Key) { self.key = key }

  var isEmpty: Bool { acknowledged.isEmpty && failed.isEmpty }

  func payload() -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(key.publisher)
    bytes.writeVarint(key.number)
    for list in [acknowledged, failed] {
      bytes.writeVarint(UInt64(list.count))
      for id in list { bytes.write(id) }
    }
    return bytes
  }

  init(of message: Message) throws(WireError) {
    let payload = message.payload
    var reader = ByteReader(payload.rawSpan)
    self.init(.init(publisher: try reader.readNodeID(), number: try reader.readVarint()))
    acknowledged = try Self.readList(&reader)
    failed = try Self.readList(&reader)
    guard reader.isAtEnd else { throw .malformed }
  }

  private static func readList(_ reader: inout ByteReader) throws(WireError) -> [NodeID] {
    let count = try reader.readVarint()
    guard count <= UInt64(reader.remaining / 16) else { throw .truncated }
    var ids: [NodeID] = []
    for _ in 0..<count { ids.append(try reader.readNodeID()) }
    return ids
  }
}
