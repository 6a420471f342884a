public import Shoal

/// A topic that keeps its publications in stores, so that consumers resume where they stopped.
///
/// ```swift
/// DurableTopics.register(in: &configuration.handlers)              // before the member starts, on all members
/// let orders = DurableTopic("orders", on: mesh, of: Order.self)
/// try await orders.publish(order)
/// try await orders.consumer("billing").run { batch in
///   for publication in batch.publications { try await bill(publication.value) }
/// }
/// ```
/// All publications of a topic have one order, and are as safe as other store entries. The guarantees need a quorum.
public struct DurableTopic<Value: Codable & Sendable>: Sendable {
  let log: DurableTopicLog
  let cursors: Store<ConsumerCursor>

  /// Names a topic. It is created by the first `publish` or `setRetention`.
  ///
  /// - Parameters:
  ///   - name: 1 to 200 bytes without "/".
  ///   - mesh: a member of a cluster with stores.
  ///   - type: the type of the publications. Values of `[UInt8]` are stored as they are.
  public init(_ name: String, on mesh: Mesh, of type: Value.Type) {
    self.init(name, on: mesh, clock: mesh.clock) { mesh.store($0) }
  }

  /// Names a topic, for a client.
  public init(_ name: String, on client: MeshClient, of type: Value.Type) {
    self.init(name, on: client, clock: client.clock) { client.store($0) }
  }

  private init(_ name: String, on node: any AnyObject & MessageSender, clock: MeshClock, store: (String) -> ByteStore) {
    log = DurableTopicLog(
      name: name, heads: Store(bytes: store(DurableTopics.headStore), serializer: node.serializer),
      segments: store("shoal.topics.segments"), node: node, clock: clock)
    cursors = Store(bytes: store("shoal.topics.consumers"), serializer: node.serializer)
  }

  /// Appends a value, and returns its offset when the replicas have it. Offsets count from 1, without gaps.
  ///
  /// - Throws: `StoreError`. If its `mayBeApplied` is true, publishing again may append the value twice.
  @discardableResult
  public func publish(_ value: Value) async throws(StoreError) -> UInt64 {
    let payload: [UInt8]
    do {
      payload = try (Value.self == [UInt8].self ? value as? [UInt8] : nil) ?? log.node.serializer.encode(value)
    } catch {
      throw StoreError(.notCodable, "the publication to \(log.name) cannot be encoded: \(error)")
    }
    guard payload.count <= DurableTopics.payloadLimit else {
      throw StoreError(
        .invalidInput,
        "the publication to \(log.name) has \(payload.count) bytes, but the limit is \(DurableTopics.payloadLimit)")
    }
    do {
      let offset = try await log.append(payload)
      log.activity?.note(.published, in: log.name)
      return offset
    } catch {
      log.activity?.note(.failedPublication, in: log.name)
      guard error.code == .full else { throw error }
      throw StoreError(
        .full,
        "the stores have no room for the topic \(log.name); lower its retention, or raise placement.storeMemoryLimit (--store-limit)"
      )
    }
  }

  /// Replaces the topic's retention, for all members and also for the publications that it has already.
  public func setRetention(_ retention: TopicRetention) async throws(StoreError) {
    guard retention.count ?? 1 > 0, retention.bytes > 0, retention.age.map({ $0 > .zero }) ?? true else {
      throw StoreError(.invalidInput, "each limit in the retention of \(log.name) must be above 0")
    }
    let numbers = retention.numbers
    try await log.change(.retain(count: numbers[0], bytes: numbers[1], age: numbers[2]))
  }

  /// Reads consecutive publications without a consumer, for instance to rebuild state from events.
  ///
  /// - Parameters:
  ///   - offset: where to begin. The result begins later if this publication is no longer retained.
  ///   - limit: the most publications, 1 to 1,000. The result also ends after 1 MiB. It is empty at the end of the topic.
  public func read(from offset: UInt64 = 1, limit: Int = 100) async throws(StoreError) -> [DurablePublication<Value>] {
    try DurableTopics.check(limit, "limit")
    return publications(try await log.read(offset ..< .max, limit: limit, in: log.head().head).records)
  }

  /// Names a consumer, with 1 to 200 bytes without "/". Its first fetch creates it, at the oldest retained publication.
  public func consumer(_ name: String) -> TopicConsumer<Value> { TopicConsumer(topic: self, name: name) }

  /// Returns what the topic holds, and how far its consumers are; nil if the topic does not exist.
  public func status() async throws(StoreError) -> TopicStatus? {
    let head = try await log.head().head
    guard head.generation != 0 else { return nil }
    let first = try await log.read(0 ..< .max, limit: 1, in: head).records.first?.mark
    let consumers = try await cursors.entries(under: "\(log.name)/").map { key, entry in
      (
        String(decoding: key.utf8.dropFirst(log.name.utf8.count + 1), as: UTF8.self),
        entry.value.following(head).resumeOffset
      )
    }
    return TopicStatus(
      offsets: min(first?.offset ?? .max, head.nextOffset)..<head.nextOffset,
      bytes: Int(clamping: first.map { head.nextPosition &- $0.position } ?? 0), retention: head.retention,
      consumers: Dictionary(consumers) { min($0, $1) })
  }

  /// Removes the topic with its publications, its retention and its consumers. After an error, call it again.
  public func delete() async throws(StoreError) {
    try await log.delete()
    for key in try await cursors.bytes.keys(under: "\(log.name)/") { try await cursors.remove(key) }
  }

  func publications(_ records: [DurableTopicRecord]) -> [DurablePublication<Value>] {
    records.map {
      DurablePublication(
        offset: $0.mark.offset, timeSince1970: .milliseconds($0.mark.time), bytes: Array($0.payload),
        serializer: log.node.serializer)
    }
  }
}

/// What all durable topics have in common.
public enum DurableTopics {
  /// The longest publication, in bytes: 512 KiB. Longer ones are refused.
  public static let payloadLimit: Int = 1 << 19

  /// Lets a member append to the topics that it owns. Without it, publishers fall back to compare-and-set, which is slow
  /// when several publish at once.
  public static func register(in handlers: inout MessageHandlers) { handlers.onUpdate(LogHead.Change.self) }

  /// The store with one entry for each topic.
  static let headStore = "shoal.topics"

  /// The names of all durable topics, sorted.
  package static func names(on mesh: Mesh) async throws(StoreError) -> [String] {
    try await mesh.store(headStore).keys().sorted()
  }

  static func check(_ count: Int, _ name: String) throws(StoreError) {
    guard (1...1_000).contains(count) else {
      throw StoreError(.invalidInput, "\(name) is \(count), but must be 1 to 1000")
    }
  }
}

/// A publication of a durable topic.
public struct DurablePublication<Value: Codable & Sendable>: Sendable {
  /// The publication's number in its topic, from 1. A repeated delivery has the same offset.
  public let offset: UInt64
  /// When it was published, by the publisher's clock, or by the other members' clocks if that one was off by over 2 s.
  public let timeSince1970: Duration
  /// The encoded value.
  public let bytes: [UInt8]
  let serializer: any MessageSerializer

  /// Decodes the value. After an error, the consumer decides whether to skip the publication or to stop.
  public var value: Value {
    get throws(StoreError) {
      do {
        return try (Value.self == [UInt8].self ? bytes as? Value : nil) ?? serializer.decode(Value.self, from: bytes)
      } catch {
        throw StoreError(.notCodable, "the publication at offset \(offset) is not a \(Value.self): \(error)")
      }
    }
  }
}

/// What a durable topic holds, and how far its consumers are.
public struct TopicStatus: Sendable, Hashable {
  /// The offsets of the retained publications. The upper bound is the offset of the next publication.
  public let offsets: Range<UInt64>
  /// The size of the retained publications, as `TopicRetention.bytes` counts it.
  public let bytes: Int
  /// The topic's limits.
  public let retention: TopicRetention
  /// For each consumer, the first offset that it has not acknowledged.
  public let consumers: [String: UInt64]
}
