// swift-tools-version: 6.2
import PackageDescription

let settings: [SwiftSetting] = [
  .swiftLanguageMode(.v6),
  .strictMemorySafety(),
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("MemberImportVisibility"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  .enableUpcomingFeature("InferIsolatedConformances"),
]

/// Only the core's ByteReader holds a span, so only the core needs lifetime annotations.
let coreSettings = settings + [.enableExperimentalFeature("Lifetimes")]

/// Without optimising the tests themselves, a whole build takes two thirds of the time. What they test is optimised.
let testSettings = settings + [.unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"])]

/// Packages that only the tools need are fetched and built for the tools alone. A program that embeds the library does without them.
let tools = TargetDependencyCondition.when(traits: ["Tools"])
let bench = TargetDependencyCondition.when(traits: ["Bench"])
let configuration = TargetDependencyCondition.when(traits: ["Configuration"])

/// Returns products of another package.
func products(_ names: String..., of package: String, when condition: TargetDependencyCondition? = nil) -> [Target
  .Dependency]
{
  names.map { .product(name: $0, package: package, condition: condition) }
}

/// Returns modules of this package that only a trait needs.
func modules(_ names: String..., when condition: TargetDependencyCondition?) -> [Target.Dependency] {
  names.map { .target(name: $0, condition: condition) }
}

let nioCore = products("NIOCore", of: "swift-nio")
let nio = products("NIOCore", "NIOPosix", of: "swift-nio")
let http = products("NIOHTTP1", of: "swift-nio")
let tls = products("NIOSSL", of: "swift-nio-ssl", when: tools)
let deque = products("DequeModule", of: "swift-collections")
let heap = products("HeapModule", of: "swift-collections")
let logging = products("Logging", of: "swift-log")
let lifecycle = products("ServiceLifecycle", of: "swift-service-lifecycle")
let tracing = products("Tracing", of: "swift-distributed-tracing")
let testTracing = products("InMemoryTracing", "Tracing", of: "swift-distributed-tracing")
let metrics = products("CoreMetrics", of: "swift-metrics")
let testMetrics = products("CoreMetrics", "MetricsTestKit", of: "swift-metrics")
let arguments = products("ArgumentParser", of: "swift-argument-parser", when: tools)
let options = products("ArgumentParser", of: "swift-argument-parser", when: configuration)
let configurationFiles = products("Configuration", of: "swift-configuration", when: configuration)

/// Returns a module with the usual settings. `packageAccess: false` lets the compiler keep it to the public API.
func library(
  _ name: String, _ dependencies: [Target.Dependency]..., in folder: String? = nil, exclude: [String] = [],
  embedded: [String] = [], packageAccess: Bool = true
) -> Target {
  .target(
    name: name, dependencies: dependencies.flatMap { $0 }, path: folder.map { "\($0)/\(name)" }, exclude: exclude,
    resources: embedded.map { .embedInCode($0) }, packageAccess: packageAccess, swiftSettings: settings)
}

func program(_ name: String, _ dependencies: [Target.Dependency]..., path: String? = nil) -> Target {
  .executableTarget(name: name, dependencies: dependencies.flatMap { $0 }, path: path, swiftSettings: settings)
}

/// `make behaviour` names the examples of the last release here.
let examples = Context.environment["SHOAL_EXAMPLES"] ?? "Examples"

/// Returns an example, which has no settings, like a new user's program.
func example(_ name: String, _ dependencies: [Target.Dependency]..., folder: String? = nil) -> Target {
  .executableTarget(
    name: name, dependencies: ["Shoal"] + dependencies.flatMap { $0 }, path: "\(examples)/\(folder ?? name)")
}

func tests(
  _ name: String, _ dependencies: [Target.Dependency]..., path: String? = nil, exclude: [String] = [],
  resources: [Resource] = []
) -> Target {
  .testTarget(
    name: name, dependencies: ["TestSupport"] + dependencies.flatMap { $0 }, path: path, exclude: exclude,
    resources: resources, swiftSettings: testSettings)
}

/// The files of the agent's live page.
let pageFiles = [
  "page.html", "page.css", "tools.js", "words.js", "data.js", "timeline.js", "verdict.js", "attention.js", "facts.js",
  "regions.js", "members.js", "table.js", "keys.js", "details.js", "actions.js", "day.js", "link.js", "pools.js",
]

let libraries = [
  "Shoal", "ShoalRecipes", "ShoalCRDT", "ShoalRaft", "ShoalActors", "ShoalTesting", "ShoalCompression", "ShoalDisk",
  "ShoalConfiguration", "ShoalSimulator", "ShoalAdmin", "ShoalGRPC",
]

let libraryPackages: [Package.Dependency] = [
  .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
  .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
  .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
  .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
  .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
  .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
]

/// The packages that only a trait brings.
let toolPackages: [Package.Dependency] = [
  .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
  .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
  .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
  .package(
    url: "https://github.com/apple/swift-configuration", from: "1.4.0",
    traits: [
      .trait(name: "JSON", condition: .when(traits: ["Configuration"])),
      .trait(name: "YAML", condition: .when(traits: ["Configuration"])),
    ]),
  // Hummingbird's default traits would compile swift-configuration for the agent, which does not use it.
  .package(
    url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1",
    traits: [.trait(name: "FullFoundation", condition: .when(traits: ["Tools"]))]),
  .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
  .package(url: "https://github.com/grpc/grpc-swift-2", from: "2.4.3"),
  .package(url: "https://github.com/grpc/grpc-swift-nio-transport", from: "2.9.2"),
  .package(url: "https://github.com/grpc/grpc-swift-protobuf", from: "2.4.1"),
  .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0"),
]

let package = Package(
  name: "shoal",
  platforms: [.macOS(.v15)],
  products: libraries.map { .library(name: $0, targets: [$0]) } + [
    .executable(name: "shoal", targets: ["ShoalCLI"]),
    .executable(name: "shoal-bench", targets: ["ShoalBench"]),
    .executable(name: "shoal-bench-tls", targets: ["ShoalBenchTLS"]),
  ],
  traits: [
    .trait(
      name: "Tools",
      description:
        "The agent, its control API and the benchmark, with the packages that only they need. Off by default.",
      enabledTraits: ["Bench", "Configuration", "Disk", "GRPC"]),
    .trait(
      name: "Bench", description: "The commands of shoal-bench that need only the simulator. Off by default."),
    .trait(
      name: "Disk", description: "The setting store-file in ShoalConfiguration, which links SQLite. Off by default."),
    .trait(
      name: "Configuration",
      description: "A member's settings from files and variables: the product ShoalConfiguration. Off by default."),
    .trait(
      name: "GRPC",
      description: "Protobuf in the product ShoalGRPC, which also serves gRPC with the trait Tools. Off by default."),
  ],
  dependencies: libraryPackages + toolPackages,
  targets: [
    .systemLibrary(
      name: "CSodium", pkgConfig: "libsodium", providers: [.apt(["libsodium-dev"]), .brew(["libsodium"])]),
    .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
    .systemLibrary(name: "CShoalSQLite", providers: [.apt(["libsqlite3-dev"])]),
    .target(name: "CResolver", linkerSettings: [.linkedLibrary("resolv")]),
    .target(name: "CShoalSpawn"),
    .target(name: "ShoalCore", swiftSettings: coreSettings),
    library("ShoalSecurity", ["CSodium", "ShoalCore"]),
    library("ShoalStore", ["ShoalCore"], deque, heap),
    library("ShoalInput"),
    library(
      "Shoal", ["CResolver", "ShoalCore", "ShoalInput", "ShoalSecurity", "ShoalStore"], deque, nio, http, logging,
      lifecycle, tracing,
      metrics),
    library("ShoalRecipes", ["Shoal"]),
    library(
      "ShoalCRDT", ["Shoal"], products("HashTreeCollections", of: "swift-collections"), logging, lifecycle,
      packageAccess: false),
    library("ShoalRaft", ["Shoal"], nioCore, packageAccess: false),
    library("ShoalActors", ["Shoal"], deque, tracing, metrics),
    library("ShoalTesting", ["Shoal", "ShoalCore", "ShoalSecurity", "ShoalStore"], deque, heap, nio, logging),
    library("ShoalCompression", ["CZlib", "Shoal", "ShoalCore"]),
    library("ShoalDisk", ["CShoalSQLite", "Shoal", "ShoalInput"]),
    library(
      "ShoalOptions", ["Shoal", "ShoalCompression", "ShoalInput"], modules("ShoalDisk", when: .when(traits: ["Disk"])),
      options, logging, products("Yams", of: "Yams", when: tools)),
    library("ShoalConfiguration", ["Shoal", "ShoalOptions"], options, configurationFiles, logging),
    library(
      "ShoalAdmin", ["Shoal", "ShoalCore", "ShoalInput", "ShoalRecipes", "ShoalSecurity", "ShoalStore"], deque, heap,
      modules("ShoalIncidents", when: tools),
      products("Hummingbird", "HummingbirdCore", of: "hummingbird", when: tools),
      products("InMemoryTracing", of: "swift-distributed-tracing", when: tools), tls, tracing, nio, http, logging,
      lifecycle, embedded: pageFiles.map { "Page/\($0)" } + ["Server/openapi.yaml"]),
    library(
      "ShoalGRPC", ["Shoal", "ShoalCore"], modules("ShoalAdmin", "ShoalRecipes", when: tools),
      products("SwiftProtobuf", of: "swift-protobuf", when: .when(traits: ["GRPC"])),
      products("GRPCCore", of: "grpc-swift-2", when: tools),
      // Has the core of HTTP/2 that all systems share. The product for Linux would bring a second BoringSSL.
      products("GRPCNIOTransportHTTP2TransportServices", of: "grpc-swift-nio-transport", when: tools),
      products("GRPCProtobuf", of: "grpc-swift-protobuf", when: tools),
      products("NIOCore", "NIOPosix", of: "swift-nio", when: tools),
      products("NIOHTTP2", of: "swift-nio-http2", when: tools), tls,
      products("ServiceLifecycle", of: "swift-service-lifecycle", when: tools), exclude: ["generate", "grpc", "shoal"]),
    library("ShoalSimulator", ["ShoalCore", "ShoalSecurity", "ShoalStore"]),
    library("ShoalIncidents", ["ShoalCharts", "ShoalCore"]),
    library("ShoalCharts", embedded: ["Page/page.html", "Page/page.css", "Page/page.js"]),
    program(
      "ShoalCLI", ["Shoal", "ShoalAdmin", "ShoalCharts", "ShoalCore", "ShoalGRPC", "ShoalOptions", "ShoalSecurity"],
      ["CShoalSpawn", "ShoalIncidents", "ShoalInput"], arguments, logging),
    example("Hello"),
    example("ShoalDemo", folder: "Demo"),
  ]
)

// The benchmark. Tests use its supporting modules too.
let forInstrument: [Target.Dependency] =
  ["AllocationCounter", "Programs", "ShoalCharts", "ShoalCore", "ShoalIncidents", "ShoalInput", "ShoalSimulator"]
  + products("ArgumentParser", of: "swift-argument-parser", when: bench)
let forSuite: [Target.Dependency] =
  modules("Shoal", "ShoalActors", "ShoalCRDT", "ShoalOptions", "ShoalSecurity", "ShoalStore", when: tools)
  + modules("EngineWorkload", "PlayedFaults", "ShoalTesting", when: tools)
  + products("NIOCore", "NIOPosix", of: "swift-nio", when: tools) + products("Logging", of: "swift-log", when: tools)
package.targets += [
  .executableTarget(
    name: "ShoalBench",
    dependencies: forInstrument + forSuite,
    path: "bench", exclude: ["results", "rivals", "Support", "RESULTS.md"], resources: [.embedInCode("goals.json")],
    swiftSettings: settings),
  program(
    "ShoalBenchTLS", ["AllocationCounter"], nio, products("NIOTLS", of: "swift-nio"), tls, path: "bench/rivals/tls"),
  .target(name: "AllocationCounter", path: "bench/Support/AllocationCounter"),
  .target(name: "SlowClock", path: "bench/Support/SlowClock"),
  library("EngineWorkload", ["ShoalCore"], in: "bench/Support"),
  library("PlayedFaults", ["Shoal", "ShoalCore"], nioCore, in: "bench/Support"),
  program(
    "CallWorkload", ["AllocationCounter", "Shoal", "SlowClock"], nio, logging, path: "bench/Support/CallWorkload"),
  program(
    "EmptyServer", products("Hummingbird", of: "hummingbird", when: tools), nio, http, path: "bench/Support/EmptyServer"
  ),
  library("Programs", in: "bench/Support"),
]

package.targets += [
  // All tests compile TestSupport, so it depends on nothing.
  library("TestSupport", in: "Tests/Support"),
  library("MeshTestSupport", ["Shoal"], logging, in: "Tests/Support"),
  library("RaftCampaign", ["Shoal", "ShoalCore", "ShoalRaft", "ShoalSimulator"], in: "Tests/Support"),
  library("Histories", ["Shoal", "ShoalCore", "ShoalRecipes", "ShoalStore", "ShoalTesting"], in: "Tests/Support"),
  program("HistorySearch", ["Histories"], path: "Tests/Support/HistorySearch"),
  library("ReplicaModeling", ["ShoalCore", "ShoalStore"], in: "Tests/Support"),
  program(
    "AllocationProbe", ["AllocationCounter", "EngineWorkload", "ShoalCore"], path: "Tests/Support/AllocationProbe"),
  .systemLibrary(name: "CHeap", path: "Tests/Support/CHeap"),
  tests("ShoalCoreTests", ["ShoalCore"]),
  tests("ShoalStoreTests", ["ReplicaModeling", "ShoalStore", "ShoalCore", "ShoalSimulator"]),
  tests("ShoalSecurityTests", ["ShoalSecurity", "ShoalCore", "CSodium"], resources: [.copy("Vectors")]),
  tests(
    "ShoalSimulatorTests", ["ShoalSimulator", "ShoalCore", "ShoalStore"],
    exclude: ["Baseline/timelines", "Baseline/traces.txt", "Baseline/stores.txt", "Baseline/thousand.txt"]),
  tests(
    "ShoalTests", ["Shoal", "ShoalCompression", "ShoalCore", "ShoalRecipes", "ShoalSecurity", "ShoalTesting"],
    ["MeshTestSupport"], nio, products("NIOEmbedded", of: "swift-nio"), logging, lifecycle, testTracing),
  tests(
    "ShoalTestingTests",
    [
      "CHeap", "Histories", "ShoalTesting", "Shoal", "ShoalActors", "ShoalCRDT", "ShoalCore", "ShoalRaft",
      "ShoalRecipes",
    ],
    logging, nioCore, exclude: ["Campaign/found-histories.txt"]),
  tests(
    "ShoalActorsTests", ["MeshTestSupport", "ShoalActors", "Shoal", "ShoalTesting"], nio, logging, testTracing,
    testMetrics),
  tests("ShoalCRDTTests", ["ShoalCRDT", "Shoal", "ShoalCore", "ShoalRecipes", "ShoalTesting"], logging),
  tests("ShoalRaftTests", ["RaftCampaign", "Shoal", "ShoalCore", "ShoalRaft", "ShoalSimulator", "ShoalTesting"]),
]

// These tests need the trait Tools, which a manifest cannot ask for. The Makefile sets the variable beside the trait.
if Context.environment["SHOAL_ALL_TESTS"] != nil {
  let shared: [Target.Dependency] = ["Programs", "Shoal", "ShoalCore"] + logging
  package.targets += [
    tests(
      "ShoalAdminTests", shared,
      ["ShoalAdmin", "ShoalConfiguration", "ShoalDisk", "ShoalOptions", "ShoalRecipes", "ShoalStore", "ShoalTesting"],
      ["MeshTestSupport", "ShoalIncidents", "ShoalInput"], configurationFiles, nioCore),
    tests("ShoalBenchTests", shared, ["ShoalBench", "ShoalSimulator"], arguments),
    tests("FieldProgramTests", ["FieldProgram"], path: "Tests/Support/FieldProgramTests"),
    // The tests of the next two targets wait for real sockets and processes.
    tests(
      "SystemTests", shared,
      ["PlayedFaults", "ShoalActors", "ShoalAdmin", "ShoalBench", "ShoalCRDT", "ShoalOptions", "ShoalRaft"],
      ["MeshTestSupport", "ShoalRecipes", "ShoalSecurity", "ShoalTesting"], testMetrics, nio, http, lifecycle,
      testTracing, products("Yams", of: "Yams", when: tools),
      exclude: ["Field"]),
    tests(
      "FieldTests", shared, ["FieldProgram", "ShoalAdmin", "ShoalCRDT", "ShoalIncidents", "ShoalRaft", "ShoalRecipes"],
      path: "Tests/SystemTests/Field",
      exclude: [
        "consul", "s3", "sidecar", "registers", "GRPC/calls", "GRPC/confirmation", "GRPC/echo", "GRPC/fuzz",
        "GRPC/load",
        "GRPC/operations", "GRPC/stops",
      ].map {
        "\($0).py"
      } + ["alerts.yaml"]),
    program(
      "FieldProgram", shared, ["TestSupport", "ShoalActors", "ShoalRecipes"], path: "Tests/Support/FieldProgram"),
    program("FencingWorker", ["Shoal", "ShoalCore"], logging, path: "Tests/Support/FencingWorker"),
    program(
      "SharingMember", ["Shoal", "ShoalCRDT", "ShoalRaft", "ShoalRecipes"], logging, path: "Tests/Support/SharingMember"
    ),
  ]
  // The examples are a package of their own. The tests run them from this build, so that Shoal is compiled only once.
  package.targets += [
    example("Chat"), example("Inference"), example("Training"), example("Orders", lifecycle),
    example("Nightly", lifecycle),
    example("Carts", ["ShoalActors"], lifecycle), example("Mail", ["ShoalRecipes"], lifecycle, nio),
    example("StoreService", ["ShoalAdmin"], lifecycle), example("RedisStorage", nio),
    example("Swarm", ["ShoalCRDT", "ShoalRecipes"]), example("Registers", ["ShoalRaft"], nio),
  ]
  // The examples of release 0.6 lack this one.
  if examples == "Examples" {
    package.targets += [example("ShardedCache", lifecycle, products("Hummingbird", of: "hummingbird", when: tools))]
  }
}

// `make instrument` hardly runs the code of these modules, and optimising them would take a fifth of its time.
if Context.environment["SHOAL_INSTRUMENT"] != nil {
  for target in package.targets where ["Programs", "ShoalIncidents", "ShoalInput", "ShoalStore"].contains(target.name) {
    target.swiftSettings = settings + [.unsafeFlags(["-Onone"])]
  }
}

// `make quick` and `make test ONLY=` name their test targets. SwiftPM builds all targets before any test, so the others are left out here.
if let tests = Context.environment["SHOAL_ONLY_TESTS"] {
  var needed: Set<String> = []
  func add(_ name: String) {
    guard let target = package.targets.first(where: { $0.name == name }), needed.insert(name).inserted else { return }
    for dependency in target.dependencies {
      if case .byNameItem(let name, _) = dependency { add(name) }
      if case .targetItem(let name, _) = dependency { add(name) }
    }
  }
  for name in tests.split(separator: " ") { add(String(name)) }
  // Tests that start programs may start any of them.
  if needed.contains("Programs") { package.targets.filter { $0.type == .executable }.forEach { add($0.name) } }
  package.targets.removeAll { !needed.contains($0.name) }
  package.products.removeAll { !Set(($0 as? Product.Executable)?.targets ?? [""]).isSubset(of: needed) }
  // SwiftPM fetches a package that no target names, whatever the traits are.
  if Context.environment["SHOAL_ALL_TESTS"] == nil { package.dependencies = libraryPackages }
}
