import Shoal
import ShoalTesting
import Synchronization
import Testing

/// Small requests that begin together travel as batches, but each must end as it would alone.
@Suite(.timeLimit(.minutes(20))) struct ConcurrentRequestTests {
  private typealias Outcome = Result<[UInt8], MessageError>

  /// Counts the requests that a handler has got, by their first byte.
  private final class Calls: Sendable {
    let counts = Mutex([Int](repeating: 0, count: 200))

    /// Echoes a request, unless its first byte is a multiple of 7.
    func answer(_ message: ReceivedMessage) throws -> [UInt8] {
      counts.withLock { $0[Int(message.bytes[0])] += 1 }
      guard ReceivedMessage.currentCorrelation == message.correlation, message.bytes[0] % 7 != 0 else {
        throw CancellationError()
      }
      return message.bytes
    }

    init(at mesh: Mesh, isInline: Bool) {
      guard isInline else {
        mesh.handlers.onRequest { try self.answer($0) }
        return
      }
      mesh.handlers.onInlineRequest { try self.answer($0) }
    }
  }

  private static func payload(_ number: Int) -> [UInt8] {
    [UInt8](repeating: UInt8(number), count: number % 50 == 49 ? 5_000 : 1 + 4 * number)
  }

  private static func begin(
    in cluster: TestCluster, to receiver: NodeID, timeout: @escaping @Sendable (Int) -> Duration = { _ in .seconds(30) }
  ) -> [Task<Outcome, any Error>] {
    (0..<200).map { number in
      cluster.task(on: 0) { mesh in
        do throws(MessageError) {
          return .success(try await mesh.request(payload(number), to: receiver, timeout: timeout(number)))
        } catch { return .failure(error) }
      }
    }
  }

  /// Checks that each request has its own answer, or else one of these errors. Returns the numbers with those errors.
  @discardableResult
  private static func check(
    _ requests: [Task<Outcome, any Error>], _ calls: Calls, orElse codes: [MessageError.Code] = []
  ) async throws -> [Int] {
    var failed: [Int] = []
    for (number, request) in requests.enumerated() {
      let outcome = try await request.value
      let count = calls.counts.withLock { $0[number] }
      switch outcome {
      case .success(let bytes): #expect(bytes == payload(number) && count == 1 && number % 7 != 0)
      case .failure(let error) where error.code == .remoteFailure: #expect(count == 1 && number % 7 == 0)
      case .failure(let error):
        #expect(codes.contains(error.code) && count <= (error.mayHaveArrived ? 1 : 0), "request \(number): \(error)")
        failed.append(number)
      }
    }
    return failed
  }

  @Test("each request gets its own reply, also through a small window", arguments: [false, true], [0, 1])
  func replies(isInline: Bool, receiver: Int) async throws {
    try await withCluster(2) { configuration in
      configuration.messaging.receiveLimit = 64 << 10
    } test: { cluster in
      // Credit that a round failed to return would stall a later one.
      for _ in 0..<5 {
        let calls = Calls(at: cluster[receiver], isInline: isInline)
        try await Self.check(Self.begin(in: cluster, to: cluster[receiver].id), calls)
      }
    }
  }

  @Test("a cancellation or a timeout ends only its own request", arguments: [false, true])
  func cancellations(isInline: Bool) async throws {
    try await withCluster(2) { cluster in
      let calls = Calls(at: cluster[1], isInline: isInline)
      cluster.setLink(from: 0, to: 1, delay: .milliseconds(20))
      let requests = Self.begin(in: cluster, to: cluster[1].id) {
        (100..<110).contains($0) ? .milliseconds(10) : .seconds(30)
      }
      try await cluster.run(for: .milliseconds(5))
      for number in [0, 1, 30, 199] { requests[number].cancel() }
      let failed = try await Self.check(requests, calls, orElse: [.cancelled, .timedOut])
      #expect(failed == [0, 1, 30] + Array(100..<110) + [199])
    }
  }

  @Test("requests survive a broken connection, and run once", arguments: [false, true], [5, 30])
  func brokenLink(isInline: Bool, milliseconds: Int) async throws {
    try await withCluster(2) { cluster in
      cluster[1].handlers.onRequest { _ in [] }
      _ = try await cluster[0].request([0], to: cluster[1].id)
      let calls = Calls(at: cluster[1], isInline: isInline)
      for (one, other) in [(0, 1), (1, 0)] { cluster.setLink(from: one, to: other, delay: .milliseconds(20)) }
      let requests = Self.begin(in: cluster, to: cluster[1].id)
      try await cluster.run(for: .milliseconds(milliseconds))
      cluster.reject([0], from: [1])
      try await cluster.run(for: .milliseconds(100))
      cluster.heal()
      try await Self.check(requests, calls)
    }
  }

  @Test("all requests end when their receiver leaves or crashes", arguments: [false, true], [false, true])
  func departure(isInline: Bool, crashes: Bool) async throws {
    try await withCluster(3) { cluster in
      let calls = Calls(at: cluster[1], isInline: isInline)
      cluster.setLink(from: 0, to: 1, delay: .milliseconds(20))
      let requests = Self.begin(in: cluster, to: cluster[1].id)
      try await cluster.run(for: .milliseconds(5))
      if crashes { await cluster.crash(1) } else { await cluster.leave(1) }
      let failed = try await Self.check(requests, calls, orElse: [.leaving, .notDelivered, .unknown])
      #expect(failed.count == 200 || !crashes)
    }
  }
}
