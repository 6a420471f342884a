import Shoal
import ShoalActors
import ShoalTesting
import Testing

/// Calls of keyed actors, and what callers learn about them.
@Suite(.timeLimit(.minutes(20))) struct CallTests {
  distributed actor Cart {
    typealias ActorSystem = MeshActorSystem

    struct Item: Codable, Equatable {
      var name: String
      var price = 100
    }

    struct Full: Error, Codable, Equatable {
      var limit: Int
    }

    struct Unspeakable: Error {}
    private struct Hidden: Error, Codable {}

    private var items: [Item] = []

    distributed func add(_ item: Item) throws -> Int {
      guard items.count < 3 else { throw Full(limit: 3) }
      items.append(item)
      return items.count
    }

    distributed func first<Value: Codable & Sendable>(of values: [Value]) -> Value? { values.first }
    distributed func clear() { items = [] }
    distributed func fail() throws { throw Unspeakable() }
    distributed func failInPrivate() throws { throw Hidden() }
    distributed var content: [Item] { items }
  }

  private func run(_ count: Int, test: @escaping ActorTest) async throws {
    try await withActors(count, host: { $0.host(Cart.self) { _, actors in Cart(actorSystem: actors) } }, test: test)
  }

  @Test("all members reach one actor by its key, and actors of other keys are other actors")
  func oneActor() async throws {
    try await run(3) { _, systems in
      for (place, system) in systems.enumerated() {
        let cart = try system.actor(Cart.self, "user:7")
        #expect(try await cart.add(Cart.Item(name: "item \(place)")) == place + 1)
      }
      for system in systems {
        #expect(try await system.actor(Cart.self, "user:7").content.map(\.name) == ["item 0", "item 1", "item 2"])
        #expect(try await system.actor(Cart.self, "user:8").content.isEmpty)
      }
    }
  }

  @Test("generic arguments, results and errors arrive with their types, from this process and from others")
  func types() async throws {
    try await run(2) { cluster, systems in
      for place in 0..<2 {
        let cart = try systems[0].actor(Cart.self, try cluster.key(at: place))
        #expect(try await cart.first(of: ["a", "b"]) == "a")
        #expect(try await cart.first(of: [Cart.Item(name: "c")]) == Cart.Item(name: "c"))
        #expect(try await cart.first(of: [Int]()) == nil)
        for _ in 0..<3 { _ = try await cart.add(Cart.Item(name: "d")) }
        await #expect(throws: Cart.Full(limit: 3)) { try await cart.add(Cart.Item(name: "e")) }
        try await cart.clear()
        #expect(try await cart.add(Cart.Item(name: "f")) == 1)
        // Of errors that are not Codable or private, only the description arrives. The method has run.
        let error = await #expect(throws: ActorCallError.self) { try await cart.fail() }
        #expect(error?.code == .failed && error?.mayHaveRun == true)
        #expect(error?.message.contains("Unspeakable") == true)
        let hidden = await #expect(throws: ActorCallError.self) { try await cart.failInPrivate() }
        #expect(hidden?.code == .failed && hidden?.message.contains("Hidden") == true)
      }
    }
  }

  @Test("an unknown method and wrong arguments fail without running anything")
  func unknownMethod() async throws {
    try await run(2) { cluster, systems in
      for place in 0..<2 {
        let system = systems[0]
        let cart = try system.actor(Cart.self, try cluster.key(at: place))
        for name in ["$s4Shop4CartC4sellyyYaKFTE", "sell", ""] {
          var invocation = system.makeInvocationEncoder()
          let error = await #expect(throws: ActorCallError.self) {
            try await system.remoteCallVoid(
              on: cart, target: RemoteCallTarget(name), invocation: &invocation, throwing: Never.self)
          }
          #expect(error?.code == .noSuchMethod && error?.mayHaveRun == false)
        }
      }
    }
  }

  /// Has the name of `Cart` on the wire, as a type of another release may.
  distributed actor Impostor: NamedActor {
    typealias ActorSystem = MeshActorSystem
    static let actorName = "CallTests.Cart"
    distributed func add(_ item: Cart.Item) -> String { "" }
    distributed func first<Value: Codable & Sendable>(in values: [Value]) -> Value? { nil }
  }

  @Test("a method with another result or other labels does not run")
  func impostor() async throws {
    try await run(2) { cluster, systems in
      for place in 0..<2 {
        let cart = try systems[0].actor(Impostor.self, try cluster.key(at: place))
        let error = await #expect(throws: ActorCallError.self) { try await cart.add(Cart.Item(name: "a")) }
        #expect(error?.code == .noSuchMethod && error?.mayHaveRun == false)
        let other = await #expect(throws: ActorCallError.self) { try await cart.first(in: [1]) }
        #expect(other?.code == .noSuchMethod && other?.mayHaveRun == false)
      }
    }
  }

  @Test("calls wait until the owner hosts the type, and say so when it never does")
  func notHosted() async throws {
    try await withActors(2) { cluster, systems in
      for place in 0..<2 {
        let cart = try systems[0].actor(Cart.self, try cluster.key(at: place))
        let error = await #expect(throws: ActorCallError.self) {
          try await systems[0].withCalls(timeout: .seconds(1)) { try await cart.add(Cart.Item(name: "a")) }
        }
        #expect(error?.code == .notHosted && error?.mayHaveRun == false)
      }
      let early = cluster.task(on: 0) { _ in
        try await systems[0].actor(Cart.self, try cluster.key(at: 1)).add(Cart.Item(name: "b"))
      }
      try await cluster.run(for: .seconds(1))
      for system in systems { system.host(Cart.self) { _, actors in Cart(actorSystem: actors) } }
      #expect(try await early.value == 1)
    }
  }

  @Test("keys that a store would refuse are refused at once")
  func keys() async throws {
    let actors = MeshActorSystem.local()
    for key in ["a\nb", String(repeating: "x", count: MeshActorSystem.keyLimit + 1)] {
      let error = #expect(throws: ActorCallError.self) { try actors.actor(Cart.self, key) }
      #expect(error?.code == .invalidIdentity)
    }
  }

  @Test("an identity reads its own text")
  func identities() throws {
    for text in ["Cart/user:7", "Shop.Cart/", "Cart/a/b@c", "Worker@0123456789abcdef0123456789abcdef/3"] {
      let identity = try #require(ActorIdentity(text))
      #expect(identity.description == text)
      #expect((identity.node == nil) == !text.hasPrefix("Worker"))
    }
    #expect(ActorIdentity("Cart") == nil)
  }
}
