import Foundation
import Shoal
import ShoalTesting
import Synchronization
import Testing

// docs: begin
/// A reading of a sensor: its number and its value, in two bytes.
struct Reading: ByteCodable, Equatable {
  var sensor: UInt8
  var value: UInt8

  init(sensor: UInt8, value: UInt8) { (self.sensor, self.value) = (sensor, value) }

  init(encodedBytes bytes: [UInt8]) throws {
    guard bytes.count == 2 else { throw WrongLength() }
    self.init(sensor: bytes[0], value: bytes[1])
  }

  func encodedBytes() -> [UInt8] { [sensor, value] }

  struct WrongLength: Error {}
}
// docs: end

/// Stands for the protocol of a library, to which the library's code generator has its types conform.
private protocol GeneratedMessage: Sendable {
  static var fullName: String { get }
  init(wire: [UInt8]) throws
  func wire() throws -> [UInt8]
}

/// Connects all messages of the library to Shoal.
private protocol ConnectedMessage: GeneratedMessage, ByteCodable, NamedMessage {}

extension ConnectedMessage {
  static var messageName: String { fullName }
  init(encodedBytes bytes: [UInt8]) throws { try self.init(wire: bytes) }
  func encodedBytes() throws -> [UInt8] { try wire() }
}

/// A generated message. As in Protobuf, one without content has no bytes, and fields of other releases are kept.
private struct Order: GeneratedMessage, Equatable {
  struct Unknown: Equatable { var bytes: [UInt8] = [] }  // not Codable
  struct Malformed: Error {}

  static let fullName = "shop.Order"
  var articles: [UInt8] = []
  var unknown = Unknown()
  var isComplete = true

  init(_ articles: UInt8...) { self.articles = articles }

  init(wire: [UInt8]) throws {
    guard wire.allSatisfy({ $0 < 200 }) else { throw Malformed() }
    articles = wire.filter { $0 < 100 }
    unknown.bytes = wire.filter { $0 >= 100 }
  }

  func wire() throws -> [UInt8] {
    guard isComplete else { throw Malformed() }
    return articles + unknown.bytes
  }
}

extension Order: ConnectedMessage {}

@Suite("Values with an encoding of their own", .timeLimit(.minutes(20)))
struct ByteCodableTests {
  private struct Parcel: Codable, Equatable {
    var order: Order
    var readings: [Reading]
    var gift: Order?
  }

  /// A serializer as a program for Shoal 0.3 may have it.
  private struct DatedSerializer: MessageSerializer {
    func encode(_ value: some Encodable) throws -> [UInt8] {
      let encoder = JSONEncoder()
      encoder.dateEncodingStrategy = .iso8601
      return Array(try encoder.encode(value))
    }
    func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
      let decoder = JSONDecoder()
      decoder.dateDecodingStrategy = .iso8601
      return try decoder.decode(type, from: Data(bytes))
    }
  }

  @Test("a value is its own bytes on the wire, and a block of bytes inside other values")
  func bytes() throws {
    let json = JSONMessageSerializer()
    func isKept<Value: Codable & Equatable>(_ value: Value, by serializer: some MessageSerializer) throws -> Bool {
      try serializer.decode(Value.self, from: serializer.encode(value)) == value
    }
    #expect(try json.encode(Order(1, 2)) == [1, 2])
    #expect(try json.encode(Reading(sensor: 3, value: 4)) == [3, 4])
    #expect(try String(decoding: json.encode([Order(1, 2)]), as: UTF8.self) == #"["AQI="]"#)
    #expect(try String(decoding: json.encode([Reading(sensor: 1, value: 2)]), as: UTF8.self) == #"["AQI="]"#)
    let parcel = Parcel(order: Order(), readings: [Reading(sensor: 3, value: 4)], gift: nil)
    #expect(try isKept(parcel, by: json))
    #expect(try isKept(parcel, by: DatedSerializer()))
    #expect(try isKept(Order(7), by: DatedSerializer()))
    for order in [Order(), Order(1), nil] { #expect(try isKept(order, by: json)) }
    // A caller may expect an optional value where the handler's answer is none, and the other way round.
    #expect(try json.decode(Order?.self, from: json.encode(Order(1))) == Order(1))
    #expect(try json.decode(Order.self, from: json.encode(Order?.some(Order(1)))) == Order(1))
  }

  @Test("values are sent, answered, broadcast and published, also to handlers of the plain bytes")
  func messages() async throws {
    let seen = Mutex<[String: Int]>([:])
    @Sendable func note(_ event: String) { seen.withLock { $0[event, default: 0] += 1 } }
    try await withCluster(3) { configuration in
      let name = configuration.name
      configuration.handlers.onMessage(Order.self) { order, _ in note("\(name) has \(order.articles)") }
      configuration.handlers.onTopic(Topic("orders"), of: Order.self) { order, _ in
        note("\(name) reads \(order.articles)")
      }
      configuration.handlers.onRequest(Order.self) { order, _ in order.articles.first.map { Order($0) } }
      configuration.handlers.onInlineRequest(Reading.self) { reading, _ in Order(reading.value) }
    } test: { cluster in
      // The third member knows the bytes, and not the type, as a program of another release or language does.
      cluster[2].handlers.onMessage(named: "shop.Order") { message in note("bytes \(message.bytes)") }

      try await cluster[0].send(Order(1, 2), to: cluster[1].id, options: .acknowledged)
      #expect(try await cluster[0].broadcast(Order(3)).isComplete)
      #expect(try await cluster[0].publish(Order(4), to: Topic("orders")).isComplete)
      let expected = [
        "node-1 has [1, 2]": 1, "node-1 has [3]": 1, "bytes [3]": 1, "node-1 reads [4]": 1, "node-2 reads [4]": 1,
      ]
      try await cluster.wait { seen.withLock { $0 == expected } }

      let answer: Order? = try await cluster[0].request(Order(5, 6), to: cluster[1].id)
      #expect(answer == Order(5))
      let nothing: Order? = try await cluster[0].request(Order(), to: cluster[1].id)
      #expect(nothing == nil)
      let client = try await cluster.connectClient()
      #expect(
        try await client.request(Reading(sensor: 1, value: 7), to: cluster[1].id, expecting: Order.self) == Order(7))
    }
  }

  @Test("what cannot be encoded is not sent, and bytes that are no value are refused")
  func malformed() async throws {
    try await withStores(1) { cluster in
      let mesh = cluster[0]
      mesh.handlers.onRequest(Order.self) { order, _ in order }
      mesh.handlers.onRequest(Reading.self) { _, _ in "no order" }
      var incomplete = Order(1)
      incomplete.isComplete = false
      func code(_ value: some Encodable & Sendable, name: String? = nil) async -> MessageError.Code? {
        var options = SendOptions()
        options.name = name
        do throws(MessageError) {
          let _: Reading = try await mesh.request(value, to: mesh.id, options: options)
          return nil
        } catch { return error.code }
      }
      #expect(await code(incomplete) == .notEncodable)
      #expect(await code(Reading(sensor: 1, value: 250), name: "shop.Order") == .notDecodable)
      #expect(await code(Reading(sensor: 1, value: 2)) == .notDecodable)
      #expect(await code(Order(1, 2)) == nil)

      let orders = mesh.store("orders", of: Order.self)
      let refused = await #expect(throws: StoreError.self) { try await orders.set("a", incomplete) }
      #expect(refused?.code == .notCodable)
      try await mesh.store("orders").set("a", [250])
      let unreadable = await #expect(throws: StoreError.self) { try await orders.get("a") }
      #expect(unreadable?.code == .notCodable)
    }
  }

  private struct Add: EntryUpdate {
    var order: Order
    func apply(to entry: inout UpdatedEntry<Order>) -> Order? {
      let former = entry.value
      entry.value = Order()
      entry.value?.articles = (former?.articles ?? []) + order.articles
      return former
    }
  }

  @Test("a store keeps values as their own bytes, and an update keeps what only another release knows")
  func stores() async throws {
    try await withStores(2) { cluster in
      for node in cluster.members { node.handlers.onUpdate(Add.self) }
      let orders = cluster[0].store("orders", of: Order.self)
      try await orders.set("empty", Order())
      #expect(try await cluster[1].store("orders", of: Order.self).get("empty")?.value == Order())
      try await cluster[1].store("orders").set("a", [1, 150])
      try await orders.update("a") { order in
        var order = order
        order?.articles.append(2)
        return order
      }
      #expect(try await cluster[1].store("orders").get("a")?.value == [1, 2, 150])
      #expect(try await orders.update("b", Add(order: Order(1))) == nil)
      #expect(try await orders.update("b", Add(order: Order(2))) == Order(1))
      #expect(try await orders.entries().mapValues(\.value.articles) == ["empty": [], "a": [1, 2], "b": [1, 2]])
    }
  }

  @Test("a value whose bytes look like JSON is stored as it is")
  func braces() async throws {
    struct Text: ByteCodable, Sendable, Equatable {
      var text: String
      init(_ text: String) { self.text = text }
      init(encodedBytes bytes: [UInt8]) { text = String(decoding: bytes, as: UTF8.self) }
      func encodedBytes() -> [UInt8] { Array(text.utf8) }
    }
    try await withStores(1) { cluster in
      let texts = cluster[0].store("texts", of: Text.self)
      try await texts.set("a", Text(#"{"old": 1}"#))
      try await texts.update("a") { _ in Text(#"{"new": 2}"#) }
      #expect(try await texts.get("a")?.value == Text(#"{"new": 2}"#))
    }
  }
}
