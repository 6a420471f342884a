// swift-tools-version: 6.2
import PackageDescription

func shoal(_ product: String) -> Target.Dependency { .product(name: product, package: "shoal") }
let lifecycle = Target.Dependency.product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let hummingbird = Target.Dependency.product(
  name: "Hummingbird", package: "hummingbird", condition: .when(traits: ["Tools"]))
let sockets = ["NIOCore", "NIOPosix"].map { Target.Dependency.product(name: $0, package: "swift-nio") }

func example(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .executableTarget(name: name, dependencies: [shoal("Shoal")] + dependencies, path: name)
}

// Hello and Demo belong to Shoal's own package.
let package = Package(
  name: "Examples",
  platforms: [.macOS(.v15)],
  traits: [
    .trait(
      name: "Tools",
      description: "The HTTP API and the live page, which StoreService needs, and Hummingbird for ShardedCache.")
  ],
  dependencies: [
    .package(name: "shoal", path: "..", traits: [.trait(name: "Tools", condition: .when(traits: ["Tools"]))]),
    .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1"),
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
  ],
  targets: [
    example("Chat"),
    example("Orders", [lifecycle]),
    example("Nightly", [lifecycle]),
    example("Inference"),
    example("Training"),
    example("Carts", [shoal("ShoalActors"), lifecycle]),
    example("Mail", [shoal("ShoalRecipes"), lifecycle] + sockets),
    example("StoreService", [shoal("ShoalAdmin"), lifecycle]),
    example("ShardedCache", [hummingbird, lifecycle]),
    example("RedisStorage", sockets),
    example("Swarm", [shoal("ShoalCRDT"), shoal("ShoalRecipes")]),
    example("Registers", [shoal("ShoalRaft")] + sockets),
  ]
)
