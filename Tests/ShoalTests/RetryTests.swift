import Shoal
import ShoalTesting
import Synchronization
import Testing

/// Requests that are repeated while they have certainly not run.
@Suite(.timeLimit(.minutes(20))) struct RetryTests {
  private struct Quote: Codable, Sendable { var id: Int }

  /// Fails the first requests with these errors, and then answers.
  private final class Unsteady: ClockedSender {
    let clock: MeshClock
    private let errors: Mutex<[MessageError]>
    private let receivers = Mutex<[NodeID]>([])

    init(_ errors: [MessageError], in cluster: TestCluster) {
      self.errors = Mutex(errors)
      clock = cluster.clock
    }

    var asked: [NodeID] { receivers.withLock { $0 } }

    func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] {
      receivers.withLock { $0.append(message.receiver) }
      if let error = errors.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) { throw error }
      return Array("7".utf8)
    }
  }

  private static func member(_ number: UInt64) -> NodeID { NodeID(high: 1, low: number) }

  @Test("a request that no handler has got is repeated, each time to the member that is named then")
  func repeated() async throws {
    try await withCluster(1) { cluster in
      let codes: [MessageError.Code] = [.notMember, .refused, .outboxFull, .leaving, .notDelivered, .noHandler]
      let sender = Unsteady(codes.map { MessageError($0, "") }, in: cluster)
      var number: UInt64 = 0
      let price: Int = try await sender.request(
        Quote(id: 7),
        retrying: {
          number += 1
          return number == 3 ? nil : Self.member(number)
        })
      #expect(price == 7)
      #expect(sender.asked == [1, 2, 4, 5, 6, 7, 8].map(Self.member))
    }
  }

  @Test("a request is not repeated when its handler may have run, or when it cannot succeed")
  func once() async throws {
    try await withCluster(1) { cluster in
      for error in [
        MessageError(.unknown, "", mayHaveArrived: true), MessageError(.timedOut, "", mayHaveArrived: true),
        MessageError(.remoteFailure, "", mayHaveArrived: true), MessageError(.tooLong, ""), MessageError(.stopped, ""),
      ] {
        let sender = Unsteady([error], in: cluster)
        let thrown = await #expect(throws: MessageError.self) {
          try await sender.request([1], retrying: { Self.member(1) })
        }
        #expect(thrown?.code == error.code && sender.asked.count == 1)
      }
    }
  }

  @Test("after the timeout the last error is thrown, and a cancelled task stops at once")
  func timeout() async throws {
    try await withCluster(1) { cluster in
      let sender = Unsteady(Array(repeating: MessageError(.leaving, ""), count: 1_000), in: cluster)
      let last = await #expect(throws: MessageError.self) {
        try await sender.request([1], retrying: { Self.member(1) }, timeout: .milliseconds(100))
      }
      #expect(last?.code == .leaving && sender.asked.count > 2)
      let nobody = await #expect(throws: MessageError.self) {
        try await sender.request([1], retrying: { nil }, timeout: .milliseconds(10))
      }
      #expect(nobody?.code == .notMember && nobody?.mayHaveArrived == false)
      let task = cluster.task { try await sender.request([1], retrying: { nil }, timeout: .seconds(600)) }
      task.cancel()
      let cancelled = await #expect(throws: MessageError.self) { try await task.value }
      #expect(cancelled?.code == .cancelled && cancelled?.mayHaveArrived == false)
    }
  }

  /// Asks for prices, by number, until the restarts are over. Counts what has been asked and answered.
  private final class Buyer: Sendable {
    private let isOver = Atomic(false)
    let handled = Atomic(0)

    func end() { isOver.store(true, ordering: .relaxed) }

    func buy(through sender: some MessageSender, at seller: @escaping @Sendable () -> NodeID?) async throws -> Int {
      var asked = 0
      while !isOver.load(ordering: .relaxed) {
        asked += 1
        let answer: Int = try await sender.request(Quote(id: asked), retrying: seller, timeout: .seconds(60))
        #expect(answer == asked)
      }
      return asked
    }
  }

  @Test("a member and a client get all answers while the members that they ask are restarted")
  func restarts() async throws {
    let buyer = Buyer()
    @Sendable func serve(_ configuration: inout MeshConfiguration) {
      configuration.tags = ["role": "prices"]
      configuration.handlers.onRequest(Quote.self) { quote, _ in
        buyer.handled.add(1, ordering: .relaxed)
        return quote.id
      }
    }
    try await withCluster(3) {
      if $0.name != "node-0" { serve(&$0) }
    } test: { cluster in
      let asker = cluster[0]
      let client = try await cluster.connectClient { $0.client.refreshInterval = .milliseconds(50) }
      for sender in ["node-0", "client"] { cluster.delayLinks(of: sender, by: .milliseconds(2)) }
      #expect(client.pick(tagged: ["role": "prices"])?.name == "node-1")
      #expect(client.pick(tagged: ["role": "none"]) == nil)
      #expect(Set((0..<10).map { _ in client.pick()?.name }) == ["node-0", "node-1", "node-2"])
      async let byMember = buyer.buy(through: asker) { asker.pick(tagged: ["role": "prices"])?.id }
      async let byClient = buyer.buy(through: client) { client.pick(tagged: ["role": "prices"])?.id }
      for place in 1...2 {
        await cluster.leave(place)
        let restarted = try await cluster.restart(place)
        try await cluster.wait { asker.status(of: restarted.id) == .alive }
      }
      buyer.end()
      let asked = try await (byMember, byClient)
      #expect(buyer.handled.load(ordering: .relaxed) == asked.0 + asked.1)
    }
  }
}
