import Shoal
import ShoalActors
import ShoalTesting
import Testing

/// Two releases of a service whose types differ, in one cluster.
@Suite(.timeLimit(.minutes(20))) struct ReleaseTests {
  distributed actor Cart {
    typealias ActorSystem = MeshActorSystem

    struct Item: Codable, Equatable { var name: String }
    struct TooMany: Error, Codable, Equatable { var limit: Int }
    struct Content: Codable {
      enum Status: String, Codable { case open, closed }
      var count = 0
      var status = Status.open
    }

    private let content = Persisted("content", default: Content())

    distributed func addToCart(_ item: Item, times: Int) async throws -> [Item] {
      guard times < 10 else { throw TooMany(limit: 10) }
      try await content.update { $0.count += times }
      return [item]
    }
    distributed func close() async throws { try await content.update { $0.status = .closed } }
    distributed func echo<Value: Codable & Sendable>(_ value: Value) -> Value { value }
    distributed func meet(_ other: Cart) -> String { other.id.key }
    distributed var text: String { "\(content.value.count) \(content.value.status)" }
  }

  /// The next release of `Cart`, with another name, two more properties and one more status.
  distributed actor ShoppingCart: NamedActor {
    typealias ActorSystem = MeshActorSystem
    static let actorName = "ReleaseTests.Cart"

    struct Item: Codable, Equatable { var name: String }
    struct TooMany: Error, Codable, Equatable { var limit: Int }
    struct Content: Codable {
      enum Status: String, Codable { case open, closed, frozen }
      var count = 0
      var status = Status.open
      var tier: String?
      var currency = "EUR"
    }

    private let content = Persisted("content", default: Content())

    distributed func addToCart(_ item: Item, times: Int) async throws -> [Item] {
      guard times < 10 else { throw TooMany(limit: 10) }
      try await content.update { $0.count += times }
      return [item]
    }
    distributed func promote() async throws { try await content.update { ($0.tier, $0.currency) = ("gold", "CHF") } }
    distributed func freeze() async throws { try await content.update { $0.status = .frozen } }
    distributed func echo<Value: Codable & Sendable>(_ value: Value) -> Value { value }
    distributed func meet(_ other: ShoppingCart) -> String { other.id.key }
    distributed var text: String {
      let content = content.value
      return "\(content.count) \(content.status) \(content.tier ?? "-") \(content.currency)"
    }
  }

  /// A release in which the type has become private.
  private distributed actor HiddenCart: NamedActor {
    typealias ActorSystem = MeshActorSystem
    static let actorName = "ReleaseTests.Cart"
    distributed var text: String { "hidden" }
  }

  /// Runs a test with the old release on member 0, and the new one on member 1.
  private func run(
    test: @escaping @Sendable (TestCluster, _ old: MeshActorSystem, _ new: MeshActorSystem) async throws -> Void
  ) async throws {
    try await withActors(2) { cluster, systems in
      systems[0].host(Cart.self) { _, actors in Cart(actorSystem: actors) }
      systems[1].host(ShoppingCart.self) { _, actors in ShoppingCart(actorSystem: actors) }
      try await test(cluster, systems[0], systems[1])
    }
  }

  @Test("updates by the old release keep the fields and values that only the new release knows")
  func unknownFields() async throws {
    try await run { cluster, old, new in
      let key = try cluster.key(at: 1)
      try await new.actor(ShoppingCart.self, key).promote()
      try await new.actor(ShoppingCart.self, key).freeze()
      await cluster.leave(1)
      let cart = try old.actor(Cart.self, key)
      for _ in 0..<2 { _ = try await cart.addToCart(Cart.Item(name: "a"), times: 2) }
      let error = await #expect(throws: ActorCallError.self) { try await cart.close() }
      #expect(error?.message.contains("that this release cannot read") == true)
      let stored = try #require(
        try await cluster[0].store("ReleaseTests.Cart.content", of: ShoppingCart.Content.self).get(key)?.value)
      #expect(stored.count == 4 && stored.tier == "gold" && stored.currency == "CHF" && stored.status == .frozen)
    }
  }

  @Test("properties that the old release has not written come from the default", arguments: [0, 3])
  func newFields(count: Int) async throws {
    try await run { cluster, old, new in
      let key = try cluster.key(at: 0)
      if count > 0 { _ = try await old.actor(Cart.self, key).addToCart(Cart.Item(name: "a"), times: count) }
      #expect(try await old.actor(Cart.self, key).text == "\(count) open")
      await cluster.leave(0)
      let cart = try new.actor(ShoppingCart.self, key)
      #expect(try await cart.text == "\(count) open - EUR")
      try await cart.promote()
      #expect(try await cart.text == "\(count) open gold CHF")
    }
  }

  @Test("a stored value of another kind keeps the actor from starting, and stays as it is")
  func unreadable() async throws {
    try await run { cluster, old, _ in
      let (key, store) = (try cluster.key(at: 0), cluster[0].store("ReleaseTests.Cart.content", of: [Int].self))
      try await store.set(key, [1])
      let error = await #expect(throws: ActorCallError.self) { try await old.actor(Cart.self, key).text }
      #expect(error?.code == .cannotStart)
      #expect(try await store.get(key)?.value == [1])
    }
  }

  #if os(Linux)
  @Test("a renamed type is called in both directions, and errors that it declares keep their type")
  func renamed() async throws {
    try await run { cluster, old, new in
      let atNew = try old.actor(Cart.self, try cluster.key(at: 1))
      let atOld = try new.actor(ShoppingCart.self, try cluster.key(at: 0))
      for round in 1...2 {
        #expect(try await atNew.addToCart(.init(name: "a"), times: 1) == [.init(name: "a")])
        #expect(try await atOld.addToCart(.init(name: "b"), times: 1) == [.init(name: "b")])
        #expect(try await [atNew.text, atOld.text] == ["\(round) open - EUR", "\(round) open"])
        #expect(try await [atNew.echo([1]), atOld.echo([2])] == [[1], [2]])
        #expect(try await [atNew.meet(atNew), atOld.meet(atOld)] == [atNew.id.key, atOld.id.key])
        await #expect(throws: Cart.TooMany(limit: 10)) { try await atNew.addToCart(.init(name: "a"), times: 10) }
        await #expect(throws: ShoppingCart.TooMany(limit: 10)) {
          try await atOld.addToCart(.init(name: "a"), times: 10)
        }
      }
      let error = await #expect(throws: ActorCallError.self) { try await atOld.promote() }
      #expect(error?.code == .noSuchMethod && error?.mayHaveRun == false)
    }
  }

  @Test("a private type answers under its name, and never runs a method of another type")
  func hidden() async throws {
    try await run { cluster, old, new in
      new.host(HiddenCart.self) { _, actors in HiddenCart(actorSystem: actors) }
      let key = try cluster.key(at: 1)
      #expect(
        try await [old.actor(Cart.self, key).text, old.actor(HiddenCart.self, key).text] == ["hidden", "hidden"])
      let error = await #expect(throws: ActorCallError.self) { try await old.actor(Cart.self, key).close() }
      #expect(error?.code == .noSuchMethod)
    }
  }

  @Test("a call in the form of Shoal 0.3, from a module with another name, is answered in that form")
  func earlierRelease() async throws {
    @Sendable func parts(_ texts: [String]) -> [UInt8] {
      texts.flatMap { [UInt8($0.utf8.count), 0, 0, 0] + $0.utf8 }
    }
    try await run { cluster, _, _ in
      var options = SendOptions()
      options.name = "actor ReleaseTests.Cart"
      // Shop.Cart.addToCart(_: Shop.Cart.Item, times: Int) -> [Shop.Cart.Item]
      let head = [
        "ReleaseTests.Cart/\(try cluster.key(at: 1))", "$s4Shop4CartC05addToB0_5timesSayAC4ItemVGAG_SitYaKFTE", "",
      ]
      let item = #"{"name":"a"}"#
      let result = try await cluster[0].request(parts(head + [item, "1"]), to: cluster[1].id, options: options)
      #expect(result == parts(["\0", "[\(item)]"]))
      let error = try await cluster[0].request(parts(head + [item, "10"]), to: cluster[1].id, options: options)
      #expect(error == parts(["\u{1}", "4Shop4CartC7TooManyV", #"{"limit":10}"#, "TooMany(limit: 10)"]))
    }
  }
  #endif
}
