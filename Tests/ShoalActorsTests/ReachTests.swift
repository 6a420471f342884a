import Shoal
import ShoalActors
import ShoalTesting
import Testing

/// Callers that are no members, callers without the actor's type, and tests without a network.
@Suite(.timeLimit(.minutes(20))) struct ReachTests {
  distributed actor Greeting: Greeter {
    typealias ActorSystem = MeshActorSystem
    private let count = Persisted("count", default: 0)

    distributed func greet(_ name: String) async throws -> String {
      "Hello \(name), you are number \(try await count.update { count in count += 1; return count })."
    }
    distributed func echo<Value: Codable & Sendable>(_ value: Value) -> Value { value }
  }

  private func run(_ count: Int, test: @escaping ActorTest) async throws {
    try await withActors(
      count, host: { $0.host(Greeting.self) { _, actors in Greeting(actorSystem: actors) } }, test: test)
  }

  @Test("a client calls actors without being a member, also after their member has left")
  func client() async throws {
    try await run(3) { cluster, systems in
      let client = try await cluster.connectClient()
      let actors = MeshActorSystem(client)
      let keys = try (0..<3).map { try cluster.key(at: $0) }
      for key in keys { #expect(try await actors.actor(Greeting.self, key).greet("Ann").contains("number 1")) }
      await cluster.leave(1)
      for key in keys { #expect(try await actors.actor(Greeting.self, key).greet("Ann").contains("number 2")) }
      await client.close()
      let error = await #expect(throws: ActorCallError.self) {
        try await actors.withCalls(timeout: .milliseconds(50)) {
          try await actors.actor(Greeting.self, "a").greet("Ann")
        }
      }
      #expect(error?.mayHaveRun == false)
    }
  }

  @Test("a caller needs only the protocol of an actor")
  func resolvable() async throws {
    try await run(2) { cluster, systems in
      for place in 0..<2 {
        let greeter: any Greeter = try systems[0].actor($Greeter.self, try cluster.key(at: place))
        #expect(try await greeter.greet("Bob") == "Hello Bob, you are number 1.")
        let error = await #expect(throws: ActorCallError.self) { try await greeter.echo(1) }
        #expect(error?.code == .notCodable && error?.mayHaveRun == false)
      }
    }
  }

  @Test("a unit test needs no network: actors start, keep state and find each other")
  func local() async throws {
    let actors = MeshActorSystem.local()
    actors.host(Greeting.self) { _, actors in Greeting(actorSystem: actors) }
    #expect(try await actors.actor(Greeting.self, "a").greet("Cy") == "Hello Cy, you are number 1.")
    #expect(try await actors.actor(Greeting.self, "a").greet("Cy") == "Hello Cy, you are number 2.")
    #expect(try await actors.actor(Greeting.self, "b").greet("Cy") == "Hello Cy, you are number 1.")
    let greeting = Greeting(actorSystem: actors)
    actors.checkIn(greeting, as: "greetings")
    var lists = actors.listing(of: Greeting.self, as: "greetings").makeAsyncIterator()
    #expect(await lists.next() == [greeting])
  }
}

/// A protocol that callers share with the actor. Its name is that of all actors that conform.
@Resolvable
protocol Greeter: DistributedActor, NamedActor where ActorSystem == MeshActorSystem {
  distributed func greet(_ name: String) async throws -> String
  distributed func echo<Value: Codable & Sendable>(_ value: Value) async throws -> Value
}

extension Greeter {
  static var actorName: String { "greeter" }
}
