import Distributed
import Programs
import Shoal
import ShoalActors
import ShoalAdmin
import Testing

/// What operators see of distributed actors.
@Suite(.timeLimit(.minutes(5))) struct ActorListTests {
  distributed actor Till: NamedActor {
    typealias ActorSystem = MeshActorSystem
    static let actorName = "Till"

    distributed func pay() {}
    /// Runs until the test ends it.
    distributed func audit() async { for await _ in ActorListTests.audit.stream {} }
  }

  private static let audit = AsyncStream.makeStream(of: Void.self)

  @Test("`shoal actors` counts the actors of other programs, and names their slow calls")
  func list() async throws {
    try await AgentHarness.run(placement: PlacementConfiguration()) { agent in
      let options = ["actors", "--admin", "\(agent.server.address)"]
      #expect(try await FinishedProgram.run([BuiltPrograms.shoal] + options).text == "No member runs actors.\n")

      let shop = try await AgentHarness.mesh(
        named: "shop", seeds: [agent.mesh.endpoint], placement: PlacementConfiguration())
      let actors = try MeshActorSystem(shop)
      actors.host(Till.self) { _, actors in Till(actorSystem: actors) }
      #expect(try await agent.waits { shop.placement.map.partitions.contains { $0.owner == shop.id } })
      let keys = (0..<10_000).lazy.map { "till-\($0)" }.filter { shop.placement.isOwner(of: $0) }.prefix(3)
      for key in keys { try await actors.actor(Till.self, key).pay() }
      func table() async throws -> [String] {
        try await FinishedProgram.run([BuiltPrograms.shoal] + options).text.split(separator: "\n")
          .map { $0.split(separator: " ", omittingEmptySubsequences: true).joined(separator: " ") }
      }
      let till = try actors.actor(Till.self, try #require(keys.first))
      async let audit: Void = till.audit()
      while try await !table().contains("Till 3 1 shop 3") {}
      // Calls of 100 ms count as slow.
      let slow = ContinuousClock.now + .milliseconds(100)
      while .now < slow { #expect(try await table().contains("Till 3 1 shop 3")) }
      Self.audit.continuation.finish()
      try await audit
      let lines = try await table()
      #expect(lines.contains("Till 3 0 shop 3"))
      #expect(lines.contains { $0.hasPrefix("Till.audit shop 1 ") } && !lines.contains { $0.contains("pay") })
      await shop.shutdown()
    }
  }
}
