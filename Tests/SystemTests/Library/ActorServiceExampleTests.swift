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
@Suite(.timeLimit(.minutes(5)))
struct ActorServiceExampleTests {
  @Test("the service of the documentation runs")
  func service() async throws {
    // docs: begin
    var configuration = MeshConfiguration(name: "shop-1", key: nil, bind: "127.0.0.1:0")
    configuration.insecure = true  // for a first try, alone
    configuration.placement = PlacementConfiguration()  // on all members: keys get owners
    configuration.placement?.storeMemoryLimit = 256 << 20  // bytes for what actors keep
    let mesh = try await Mesh.start(configuration)
    let actors = try MeshActorSystem(mesh)
    actors.host(Cart.self) { key, actors in Cart(actorSystem: actors) }  // on every member that may run carts

    let cart = try actors.actor(Cart.self, "customer:7")  // no network; the cart starts with its first call
    print(try await cart.add("apple"), "in the cart")
    await mesh.leave()
    // docs: end
  }
}
