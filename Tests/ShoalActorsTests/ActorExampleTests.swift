import Shoal
import ShoalActors
import Testing

// docs: begin
/// The cart of one customer. The cluster has one for each customer, wherever it is called from.
distributed actor Cart {
  typealias ActorSystem = MeshActorSystem
  private let articles = Persisted("articles", default: [String: Int]())

  struct TooMany: Error, Codable {}

  /// Adds an article, and returns how many of it are in the cart. When this returns, the change is on two members.
  distributed func add(_ article: String) async throws -> Int {
    try await articles.update { articles in
      guard articles[article, default: 0] < 10 else { throw TooMany() }
      articles[article, default: 0] += 1
      return articles[article, default: 0]
    }
  }

  distributed var content: [String: Int] { articles.value }
}
// docs: end

/// The code that docs/guides/ACTORS.md shows, compiled and run as it stands there.
@Suite("Actor example", .timeLimit(.minutes(20)))
struct ActorExampleTests {
  // docs: begin
  @Test("a cart takes ten of an article")
  func tenApples() async throws {
    let actors = MeshActorSystem.local()
    actors.host(Cart.self) { key, actors in Cart(actorSystem: actors) }
    let cart = try actors.actor(Cart.self, "customer:7")
    for count in 1...10 { #expect(try await cart.add("apple") == count) }
    await #expect(throws: Cart.TooMany.self) { try await cart.add("apple") }
    #expect(try await cart.content == ["apple": 10])
  }
  // docs: end
}
