#if Tools
import Foundation

/// Publishes to one durable topic and writes to a store in turns, over the HTTP API of three agents.
struct TopicScenario {
  let seconds: Double
  let bytes: Int
  let rounds: Int

  static let clients = 24
  static let writes = Metric("writes", "1/s")
  static let publications = Metric("publications", "1/s")
  static let ratio = Metric("publications_over_writes", "1")

  func play(in folder: URL) async throws -> Samples {
    let subject = try await ShoalSubject.start(in: folder)
    var samples = Samples()
    do {
      let agents = try (0..<3).map { try AgentAPI(in: folder.appendingPathComponent("\($0)")) }
      for _ in 0..<rounds {
        let writes = try await rate(at: agents) { "PUT /v1/stores/bench/entries/\($0 % 1_000)" }
        let publications = try await rate(at: agents) { _ in "POST /v1/topics/bench/publications" }
        samples.add(Self.writes, writes)
        samples.add(Self.publications, publications)
        samples.add(Self.ratio, publications / writes)
      }
    } catch {
      await subject.stop()
      throw error
    }
    await subject.stop()
    return samples
  }

  /// Returns the requests a second of all clients, which each send one request after the other.
  private func rate(at agents: [AgentAPI], _ request: @escaping @Sendable (Int) -> String) async throws -> Double {
    let (body, start) = ([UInt8](repeating: 120, count: bytes), ContinuousClock.now)
    let count = try await withThrowingTaskGroup(of: Int.self) { group in
      for client in 0..<Self.clients {
        group.addTask {
          let (agent, connection) = (agents[client % 3], try await agents[client % 3].connect())
          defer { connection.close() }
          var count = 0
          while ContinuousClock.now - start < .seconds(seconds) {
            _ = try await agent.ask(request(client * 41 + count), body: body, on: connection)
            count += 1
          }
          return count
        }
      }
      return try await group.reduce(0, +)
    }
    return Double(count) / ((ContinuousClock.now - start) / .seconds(1))
  }
}
#endif
