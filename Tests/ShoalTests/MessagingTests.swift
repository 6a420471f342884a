import NIOCore
import Shoal
import ShoalCore
import ShoalSecurity
import ShoalTesting
import Synchronization
import Testing

@Suite("Messages", .timeLimit(.minutes(20)))
struct MessagingTests {
  private struct Quote: Codable, Sendable, Equatable { var id: Int }
  private struct Price: Codable, Sendable, Equatable { var cents: Int }
  private struct Sorry: Error, CustomStringConvertible { let description = "sold out" }

  /// What handlers have seen, in order.
  private final class Record: Sendable {
    private let seen = Mutex<[[UInt8]]>([])
    func note(_ bytes: [UInt8]) { seen.withLock { $0.append(bytes) } }
    var all: [[UInt8]] { seen.withLock { $0 } }
    var count: Int { seen.withLock { $0.count } }
  }

  private static func number(_ bytes: [UInt8]) -> Int { bytes.prefix(4).reduce(0) { $0 << 8 | Int($1) } }

  private static func message(_ number: Int, bytes: Int) -> [UInt8] {
    (0..<4).map { UInt8(truncatingIfNeeded: number >> (24 - 8 * $0)) } + [UInt8](repeating: 7, count: max(0, bytes - 4))
  }

  @Test("requests of values are answered, and what a handler throws reaches the asker")
  func requests() async throws {
    try await withCluster(2) { cluster in
      let (asker, answerer) = (cluster[0], cluster[1])
      answerer.handlers.onRequest(Quote.self) { quote, message -> Price in
        guard quote.id > 0 else { throw Sorry() }
        return Price(cents: quote.id * 100)
      }
      let price: Price = try await asker.request(Quote(id: 7), to: answerer.myself.id, timeout: .seconds(60))
      #expect(price == Price(cents: 700))
      let failure = await #expect(throws: MessageError.self) {
        _ = try await asker.request(Quote(id: 0), to: answerer.myself.id, expecting: Price.self, timeout: .seconds(60))
      }
      #expect(failure?.code == .remoteFailure)
      #expect(failure?.message == "sold out")
      let unhandled = await #expect(throws: MessageError.self) {
        _ = try await asker.request([1, 2, 3], to: answerer.myself.id, timeout: .seconds(60))
      }
      #expect(unhandled?.code == .noHandler)
      let unreadable = await #expect(throws: MessageError.self) {
        var options = SendOptions()
        options.name = "MessagingTests.Quote"
        _ = try await asker.request([1, 2, 3], to: answerer.myself.id, timeout: .seconds(60), options: options)
      }
      #expect(unreadable?.code == .notDecodable)
    }
  }

  @Test("a request ends at its deadline or with its task, and its handler is cancelled")
  func deadlines() async throws {
    try await withCluster(2) { cluster in
      let (asker, answerer) = (cluster[0], cluster[1])
      let begun = Mutex<Set<UInt8>>([])
      let cancelled = Mutex<Set<UInt8>>([])
      answerer.handlers.onRequest { message in
        begun.withLock { _ = $0.insert(message.bytes[0]) }
        // Waits until the handler is cancelled.
        let (nothing, source) = AsyncStream<Void>.makeStream()
        for await _ in nothing {}
        source.finish()
        cancelled.withLock { _ = $0.insert(message.bytes[0]) }
        return []
      }
      let late = await #expect(throws: MessageError.self) {
        _ = try await asker.request([1], to: answerer.myself.id, timeout: .milliseconds(50))
      }
      #expect(late?.code == .timedOut)
      let id = answerer.myself.id
      let task = cluster.task(on: 0) { _ in try await asker.request([2], to: id, timeout: .seconds(600)) }
      try await cluster.wait { begun.withLock { $0.contains(2) } }
      task.cancel()
      let result = await task.result
      #expect(throws: MessageError.self) { _ = try result.get() }
      try await cluster.wait { cancelled.withLock { $0 } == [1, 2] }
    }
  }

  @Test("a broadcast reaches every other member, and its receipt names who has it and who has not")
  func broadcast() async throws {
    try await withCluster(4) { cluster in
      let record = Record()
      for node in cluster.members { node.handlers.onMessage { record.note($0.bytes) } }
      let receipt = try await cluster[0].broadcast([1, 2, 3])
      #expect(receipt.isComplete)
      #expect(receipt.acknowledged == cluster.members.dropFirst().map(\.myself.id).sorted())
      try await cluster.wait { record.count == 3 }
      #expect(record.all == [[1, 2, 3], [1, 2, 3], [1, 2, 3]])
      let victim = cluster[3].myself.id
      await cluster.crash(3)
      let partial = try await cluster[0].broadcast([4], timeout: .seconds(60))
      #expect(partial.acknowledged == cluster.members[1...2].map(\.myself.id).sorted())
      #expect(Array(partial.missing.keys) == [victim])
    }
  }

  @Test("a peer that dies: everything that waited ends, with what became of it, and nothing more is accepted")
  func death() async throws {
    try await withCluster(2) { cluster in
      let (sender, receiver) = (cluster[0], cluster[1])
      let id = receiver.myself.id
      try await sender.send([1], to: id, options: .acknowledged)
      await cluster.crash(receiver)
      let error = await #expect(throws: MessageError.self) {
        try await sender.send([2], to: id, options: .acknowledged)
      }
      let codes: [MessageError.Code] = [.notDelivered, .unknown, .notMember]
      #expect(error.map { codes.contains($0.code) } == true)
      try await cluster.wait { sender.status(of: id) == .dead }
      let refused = await #expect(throws: MessageError.self) { try await sender.send([3], to: id) }
      #expect(refused?.code == .notMember)
      await cluster.crash(sender)
      let stopped = await #expect(throws: MessageError.self) { try await sender.send([4], to: id) }
      #expect(stopped?.code == .stopped)
    }
  }

  @Test("what is sent while a message is handled belongs to the same cause")
  func correlation() async throws {
    try await withCluster(2) { cluster in
      let (first, second) = (cluster[0], cluster[1])
      let record = Mutex<[CorrelationID]>([])
      second.handlers.onMessage { message in
        record.withLock { $0.append(message.correlation) }
        try? await second.send([2], to: message.sender)
      }
      first.handlers.onMessage { message in record.withLock { $0.append(message.correlation) } }
      var options = SendOptions()
      options.correlation = CorrelationID(high: 1, low: 2)
      try await first.send([1], to: second.myself.id, options: options)
      try await cluster.wait { record.withLock { $0.count } == 2 }
      #expect(record.withLock { $0 } == [CorrelationID(high: 1, low: 2), CorrelationID(high: 1, low: 2)])
    }
  }
}
