import Programs
import Foundation
import Logging
import PlayedFaults
import Shoal
import ShoalAdmin
import ShoalCore
import Testing
import Tracing

/// A member in this process with its control API on a free port. Its name is `a` by default.
struct AgentHarness {
  let mesh: Mesh
  let server: AdminServer
  /// The token that the server has drawn.
  let token: AdminToken

  static var silent: Logger { Logger(label: "test") { _ in SwiftLogNoOpLogHandler() } }

  static func mesh(
    named name: String = "a", seeds: [Endpoint] = [], placement: PlacementConfiguration? = nil,
    voters: Int? = nil, tracer: (any Tracer)? = nil
  ) async throws -> Mesh {
    var configuration = MeshConfiguration(
      name: name, key: nil, bind: "127.0.0.1:0", seeds: seeds.map(\.description))
    configuration.insecure = true
    configuration.tags = ["zone": "eu1"]
    configuration.placement = placement
    if let voters { configuration.coordination.quorum = .expectedSize(voters) }
    configuration.tracer = tracer
    configuration.logger = silent
    configuration.allowPlayedFaults()
    return try await Mesh.start(configuration)
  }

  /// Runs `body` with a new agent, whose token file is in a temporary folder. Both are removed afterwards.
  static func run<Result>(
    named name: String = "a", seeds: [Endpoint] = [], placement: PlacementConfiguration? = nil,
    tracer: (any Tracer)? = nil, _ body: (AgentHarness) async throws -> Result
  ) async throws -> Result {
    try await withFolder { folder in
      let mesh = try await mesh(named: name, seeds: seeds, placement: placement, tracer: tracer)
      let server = try await AdminServer.start(
        .init(address: AdminAddress("127.0.0.1:0"), logger: silent, tokenPath: { "\(folder)/\($0).token" }), for: mesh)
      let file = try #require(server.writtenTokenFile)
      do {
        let result = try await body(
          AgentHarness(mesh: mesh, server: server, token: #require(AdminTokens.read(from: file).strongest)))
        await server.shutdown()
        await mesh.shutdown()
        #expect(!FileManager.default.fileExists(atPath: file))
        return result
      } catch {
        await server.shutdown()
        await mesh.shutdown()
        throw error
      }
    }
  }
}

extension AgentHarness {
  /// Runs an agent in a cluster with members that have no control API.
  static func run<Result>(
    beside names: [String], _ body: (AgentHarness, [Mesh]) async throws -> Result
  ) async throws -> Result {
    try await run { agent in
      var others: [Mesh] = []
      for name in names { others.append(try await mesh(named: name, seeds: [agent.mesh.endpoint])) }
      for mesh in others + [agent.mesh] {
        for await _ in mesh.events where mesh.members.count == names.count + 1 { break }
      }
      do {
        let result = try await body(agent, others)
        for mesh in others { await mesh.shutdown() }
        return result
      } catch {
        for mesh in others { await mesh.shutdown() }
        throw error
      }
    }
  }

  var client: AdminClient { AdminClient(address: server.address, token: token, timeout: .seconds(60)) }

  /// Repeats a check until it succeeds, at most 60,000 times, with a request to the agent after each failure.
  func waits(for condition: () async throws -> Bool) async throws -> Bool {
    for _ in 0..<60_000 {
      if try await condition() { return true }
      _ = try await client.members()
    }
    return try await condition()
  }
}
