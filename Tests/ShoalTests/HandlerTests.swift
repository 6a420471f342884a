import Logging
import Shoal
import ShoalTesting
import Synchronization
import Testing

private struct Secret: Codable { var id: Int }
private struct Page<Value: Codable>: Codable { struct Line: Codable { var value: Value } }

@Suite("Handlers, and the names of messages", .timeLimit(.minutes(20)))
struct HandlerTests {
  private struct Quote: Codable, NamedMessage {
    static let messageName = "shop.quote"
    var id: Int
  }

  @Test(
    "a type's name is the same in every process and module",
    arguments: [
      ("Shop.Quote", "Quote"), ("Shop.Order.Line", "Order.Line"),
      ("Shop.(unknown context at $7f01ab).Secret", "Secret"),
      ("Shop.(unknown context at $7f01ab).Secret.Inner", "Secret.Inner"),
      ("Shop.Page<Shop.(unknown context at $7f01ab).Secret>.Line", "Page<Secret>.Line"),
      ("Swift.Dictionary<Swift.String, Shop.Quote>", "Dictionary<String, Quote>"),
      ("(extension in Shop):Swift.Array<Swift.Int>.Page", "Array<Int>.Page"), ("Quote", "Quote"),
    ])
  func portableNames(reflected: String, name: String) { #expect(MessageTypeName.portable(reflected) == name) }

  @Test("private and generic types have names, and a type may state its own")
  func names() {
    #expect(MessageTypeName.of(Secret.self) == "Secret")
    #expect(MessageTypeName.of(Page<Secret>.Line.self) == "Page<Secret>.Line")
    #expect(MessageTypeName.of(Quote.self) == "shop.quote")
  }

  @Test(
    "messages under a type's full name, as members of Shoal 0.1 send them, reach its handler, and similar names do not")
  func fullNames() async throws {
    try await withCluster(1) {
      $0.handlers.onRequest(Secret.self) { secret, _ in secret.id + 1 }
    } test: { cluster in
      let mesh = cluster[0]
      var options = SendOptions()
      options.name = String(reflecting: Secret.self)
      let answer = try await mesh.request(Secret(id: 7), to: mesh.id, expecting: Int.self, options: options)
      #expect(answer == 8)
      options.name = "vault.Secret"
      var code: MessageError.Code?
      do throws(MessageError) {
        let _: Int = try await mesh.request(Secret(id: 7), to: mesh.id, options: options)
      } catch { code = error.code }
      #expect(code == .noHandler)
    }
  }

  @Test("a node answers itself, and a handler can ask others and publish")
  func oneself() async throws {
    try await withCluster(2) { cluster in
      cluster[1].handlers.onRequest(Secret.self) { secret, _ in secret.id * 2 }
      let other = cluster[1].id
      cluster[0].handlers.onRequest(named: "ask") { message in
        let answer: Int = try await #require(message.mesh).request(Secret(id: 21), to: other, timeout: .seconds(60))
        return Array("\(answer)".utf8)
      }
      var options = SendOptions()
      options.name = "ask"
      #expect(
        try await cluster[0].request([], to: cluster[0].id, timeout: .seconds(60), options: options) == Array("42".utf8)
      )
      let count = Mutex(0)
      cluster[0].handlers.onMessage { message in count.withLock { $0 += message.bytes.count } }
      for _ in 0..<100 { try await cluster[0].send([1, 2], to: cluster[0].id, options: .acknowledged) }
      try await cluster.wait { count.withLock { $0 } == 200 }
      // Messages that wait for a handler count against the sender's room, as between two members.
      await cluster.leave(0)
    }
  }

  private struct OutOfStock: Error, Codable, Equatable { var left: Int }
  private struct Opaque: Error {}

  @Test("an error that a handler throws arrives as what it was, where it can be encoded")
  func remoteErrors() async throws {
    try await withCluster(2) { cluster in
      cluster[1].handlers.onRequest { message -> [UInt8] in
        if message.bytes.isEmpty { throw Opaque() }
        throw OutOfStock(left: Int(message.bytes[0]))
      }
      let typed = await #expect(throws: MessageError.self) { try await cluster[0].request([3], to: cluster[1].id) }
      #expect(typed?.code == .remoteFailure)
      #expect(typed?.mayHaveArrived == true)
      #expect(typed?.remoteError(as: OutOfStock.self) == OutOfStock(left: 3))
      #expect(typed?.remoteError(as: MemberFailure.self) == nil)
      let opaque = await #expect(throws: MessageError.self) { try await cluster[0].request([], to: cluster[1].id) }
      #expect(opaque?.code == .remoteFailure)
      #expect(opaque?.message.contains("Opaque") == true)
      #expect(opaque?.remoteError(as: OutOfStock.self) == nil)
    }
  }

  private struct MemberFailure: Error, Codable {}

  @Test("code that sends messages can be tested without a mesh")
  func standIn() async throws {
    struct Fake: MessageSender {
      func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] {
        guard message.timeout != nil else { throw .init(.notMember, "nobody", mayHaveArrived: false) }
        return Array("\(message.bytes.count)".utf8)
      }
    }
    func ask(_ sender: some MessageSender) async throws -> Int {
      try await sender.request(Quote(id: 7), to: NodeID(high: 1, low: 1))
    }
    #expect(try await ask(Fake()) == 8)
    let error = await #expect(throws: MessageError.self) { try await Fake().send([1], to: NodeID(high: 1, low: 1)) }
    #expect(error?.mayHaveArrived == false)
  }

  @Test("messages of a burst keep their order, names, correlations and bytes, also when the handler keeps them")
  func burst() async throws {
    try await withCluster(3) { cluster throws in
      let received = Mutex<[NodeID: [ReceivedMessage]]>([:])
      for (member, name) in cluster.members.flatMap({ [($0, "a"), ($0, "b")] }) {
        member.handlers.onMessage(named: name) { [id = member.id] message in
          #expect(ReceivedMessage.currentCorrelation == message.correlation)
          received.withLock { $0[id, default: []].append(message) }
        }
      }
      var sent: [NodeID: [(bytes: [UInt8], options: SendOptions)]] = [:]
      for number in 0..<3_000 {
        var options = number % 701 == 0 ? SendOptions.acknowledged : SendOptions()
        options.name = number / 170 % 2 == 0 ? "a" : "b"
        options.correlation = CorrelationID(high: 7, low: UInt64(number))
        let size = number % 211 == 0 ? 1_025 : number / 50 % 3 * 512
        let (bytes, receiver) = ([UInt8](repeating: UInt8(number % 256), count: size), cluster[number / 400 % 3].id)
        try await cluster[0].send(bytes, to: receiver, options: options)
        sent[receiver, default: []].append((bytes, options))
      }
      try await cluster.wait { received.withLock { $0.values.joined().count } == 3_000 }
      for (receiver, expected) in sent {
        let messages = received.withLock { $0[receiver] ?? [] }
        #expect(
          messages.elementsEqual(expected) {
            $0.bytes == $1.bytes && $0.name == $1.options.name && $0.correlation == $1.options.correlation
          })
      }
      #expect(received.withLock { Set($0.values.joined().map(\.id)).count } == 3_000)
    }
  }

  @Test("a quick handler answers requests, fails, and is replaced, as any other")
  func quick() async throws {
    try await withCluster(2) { cluster throws in
      cluster[1].handlers.onInlineRequest { message in
        guard !message.bytes.isEmpty else { throw CancellationError() }
        return message.bytes + [UInt8(ReceivedMessage.currentCorrelation == message.correlation ? 1 : 0)]
      }
      cluster[1].handlers.onInlineRequest(Secret.self) { secret, _ in secret.id * 2 }
      for number in UInt8(1)..<100 {
        #expect(try await cluster[0].request([number], to: cluster[1].id) == [number, 1])
      }
      #expect(try await cluster[0].request(Secret(id: 4), to: cluster[1].id, expecting: Int.self) == 8)
      do throws(MessageError) {
        _ = try await cluster[0].request([UInt8](), to: cluster[1].id)
        Issue.record("An error of a handler did not arrive.")
      } catch { #expect(error.code == .remoteFailure) }
      cluster[1].handlers.onRequest { _ in [7] }
      #expect(try await cluster[0].request([1], to: cluster[1].id) == [7])
    }
  }
}
