public import ShoalTesting
import Testing

// The code that docs/guides/TESTING.md shows.

// docs: begin
public struct Order: Codable, Equatable, Sendable {
  public var article: String
  public init(article: String) { self.article = article }
}

public enum OrderService {
  /// The settings that every member needs, in production and in tests.
  public static func configure(_ configuration: inout MeshConfiguration) {
    configuration.coordination.quorum = .expectedSize(5)
    configuration.placement = configuration.placement ?? PlacementConfiguration()
    configuration.placement?.copies = 3
    configuration.placement?.storeMemoryLimit = 64 << 20
  }

  public static func orders(at mesh: Mesh) -> Store<Order> { mesh.store("orders", of: Order.self) }
}
// docs: end

// docs: begin
@Test("only the larger side of a partition takes orders, and none is lost")
func ordersInPartition() async throws {
  try await TestCluster.run(members: 5, seed: 7, configure: OrderService.configure) { cluster in
    try await OrderService.orders(at: cluster[0]).set("7", Order(article: "tea"))

    cluster.partition([0, 1], from: [2, 3, 4])
    try await cluster.run(for: .seconds(30))
    try await OrderService.orders(at: cluster[4]).set("8", Order(article: "milk"))
    await #expect(throws: StoreError.self) {
      try await OrderService.orders(at: cluster[0]).set("9", Order(article: "rice"))
    }

    cluster.heal()
    try await cluster.restart(2)
    try await cluster.settle()
    #expect(try await OrderService.orders(at: cluster[0]).entries().keys.sorted() == ["7", "8"])
  }
}
// docs: end

// docs: begin
@Test("no acknowledged order is lost under random faults", arguments: [1, 2, 3] as [UInt64])
func ordersUnderFaults(seed: UInt64) async throws {
  try await TestCluster.run(members: 5, seed: seed, configure: OrderService.configure) { cluster in
    let orders = try await cluster.connectClient().store("orders", of: Order.self)
    async let faults: Void = cluster.injectFaults(for: .seconds(60))
    var acknowledged: [String] = []
    for number in 0..<60 {
      if (try? await orders.set("\(number)", Order(article: "tea"))) != nil { acknowledged.append("\(number)") }
      try await cluster.run(for: .seconds(1))
    }
    try await faults
    try await cluster.settle()
    for key in acknowledged { try #require(try await orders.get(key) != nil) }
  }
}
// docs: end
