import Shoal
import ShoalTesting
import Synchronization
import Testing

/// A message that its receiver cannot read fails alone.
@Suite(.timeLimit(.minutes(20))) struct UnreadableMessageTests {
  private func named(_ name: String) -> SendOptions {
    var options = SendOptions.acknowledged
    options.name = name
    return options
  }

  @Test("the sender refuses a name that the receiver would refuse", arguments: ["Order\n", "\0", "a\u{7F}b"])
  func name(name: String) async throws {
    try await withCluster(2) { cluster in
      let (a, b) = (cluster[0], cluster[1])
      let errors = [
        await #expect(throws: MessageError.self) { try await a.send([1], to: b.id, options: named(name)) },
        await #expect(throws: MessageError.self) {
          try await a.request([1] as [UInt8], to: b.id, options: named(name)) as [UInt8]
        },
        await #expect(throws: MessageError.self) { try await a.broadcast([1] as [UInt8], options: named(name)) },
      ]
      #expect(errors.allSatisfy { $0?.code == .notEncodable && $0?.mayHaveArrived == false })
      try await a.send([1], to: b.id, options: named("Bestellung é \u{9B}"))
    }
  }

  private struct Odd: EntryUpdate, NamedMessage {
    static let messageName = "odd\n"
    func apply(to entry: inout UpdatedEntry<Int>) -> Int { 1 }
  }

  @Test("an update with such a name is refused at once")
  func update() async throws {
    try await withStores(2) { cluster in
      let error = await #expect(throws: StoreError.self) {
        try await cluster[0].store("s", of: Int.self).update("k", Odd())
      }
      #expect(error?.code == .invalidInput)
    }
  }

  @Test(
    "a message over the receiver's limit is refused and logged, and later ones arrive", arguments: [2_000, 3_000_000])
  func tooLong(bytes: Int) async throws {
    let lengths = Mutex<[Int]>([])
    let isFirst = Atomic(true)
    try await withCluster(2) { configuration in
      if isFirst.exchange(false, ordering: .relaxed) { configuration.messaging.messageLimit = 1_024 }
      configuration.handlers.onMessage { message in lengths.withLock { $0.append(message.bytes.count) } }
      configuration.handlers.onRequest { _ in [UInt8](repeating: 1, count: bytes) }
    } test: { cluster in
      let (small, large, long) = (cluster[0], cluster[1], [UInt8](repeating: 0, count: bytes))
      let send = await #expect(throws: MessageError.self) {
        try await large.send(long, to: small.id, options: .acknowledged)
      }
      #expect(send?.code == .tooLong && send?.mayHaveArrived == false)
      let request = await #expect(throws: MessageError.self) { try await large.request(long, to: small.id) as [UInt8] }
      #expect(request?.code == .notDecodable && request?.mayHaveArrived == false)
      let reply = await #expect(throws: MessageError.self) {
        try await small.request([1] as [UInt8], to: large.id) as [UInt8]
      }
      #expect(reply?.code == .notDecodable && reply?.mayHaveArrived == true)
      try await large.send([1, 2, 3], to: small.id, options: .acknowledged)
      try await cluster.wait { lengths.withLock { $0 == [3] } }
      #expect(cluster.logCount(with: "no handler for a message", "messaging.messageLimit") == 1)
    }
  }

  @Test("a publication over one member's limit counts as missed there, and holds up no later ones", arguments: [2, 24])
  func publication(members: Int) async throws {
    let heard = Mutex<[Int: [String]]>([:])
    let started = Atomic(0)
    try await withCluster(members) { configuration in
      let number = started.add(1, ordering: .relaxed).oldValue
      if number % 2 == 0 { configuration.messaging.messageLimit = 1_024 }
      configuration.handlers.onTopic(Topic("news")) { message in
        heard.withLock { $0[number, default: []].append("\(message.bytes.count) after \(message.missed)") }
      }
    } test: { cluster in
      for count in [1, 300_000, 3] {
        let receipt = try await cluster[1].publish([UInt8](repeating: 0, count: count), to: Topic("news"))
        #expect(receipt.missing.values.map(\.code) == Array(repeating: .tooLong, count: count > 3 ? members / 2 : 0))
      }
      try await cluster.wait {
        heard.withLock { $0.values.count { $0.last?.hasPrefix("3 after") == true } == members - 1 }
      }
      #expect(heard.withLock { $0[0] } == ["1 after 0", "3 after 1"])
      #expect(heard.withLock { $0.values.allSatisfy { $0[1] == "300000 after 0" || $0[1] == "3 after 1" } })
    }
  }
}
