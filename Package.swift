// swift-tools-version: 6.2
import PackageDescription

/// Continuous integration sets SHOAL_WARNINGS_AS_ERRORS; dependants never inherit it.
let warningsAsErrors = Context.environment["SHOAL_WARNINGS_AS_ERRORS"] != nil

let settings: [SwiftSetting] =
  [
    .swiftLanguageMode(.v6),
    .strictMemorySafety(),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .enableUpcomingFeature("InferIsolatedConformances"),
  ] + (warningsAsErrors ? [.treatAllWarnings(as: .error)] : [])

/// Only the core's ByteReader holds a span, so only the core needs lifetime annotations.
let coreSettings = settings + [.enableExperimentalFeature("Lifetimes")]

/// Without optimising the tests themselves, a whole build takes two thirds of the time. What they test is optimised.
let testSettings = settings + [.unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"])]

/// Examples are built as a new user's program is.
let exampleSettings: [SwiftSetting] = warningsAsErrors ? [.treatAllWarnings(as: .error)] : []

/// Packages that only the tools need are fetched and built for the tools alone. A program that embeds the library does without them.
let tools = TargetDependencyCondition.when(traits: ["Tools"])
let disk = TargetDependencyCondition.when(traits: ["Disk"])
let configuration = TargetDependencyCondition.when(traits: ["Configuration"])
let protobuf = TargetDependencyCondition.when(traits: ["GRPC"])

/// The files of the agent's live page.
let pageFiles = [
  "page.html", "page.css", "tools.js", "words.js", "data.js", "timeline.js", "verdict.js", "attention.js", "facts.js",
  "regions.js", "members.js", "table.js", "keys.js", "details.js", "actions.js", "day.js", "link.js",
]

let package = Package(
  name: "shoal",
  platforms: [.macOS(.v15)],
  products: [
    .library(name: "Shoal", targets: ["Shoal"]),
    .library(name: "ShoalRecipes", targets: ["ShoalRecipes"]),
    .library(name: "ShoalCRDT", targets: ["ShoalCRDT"]),
    .library(name: "ShoalRaft", targets: ["ShoalRaft"]),
    .library(name: "ShoalActors", targets: ["ShoalActors"]),
    .library(name: "ShoalTesting", targets: ["ShoalTesting"]),
    .library(name: "ShoalCompression", targets: ["ShoalCompression"]),
    .library(name: "ShoalDisk", targets: ["ShoalDisk"]),
    .library(name: "ShoalConfiguration", targets: ["ShoalConfiguration"]),
    .library(name: "ShoalSimulator", targets: ["ShoalSimulator"]),
    .library(name: "ShoalAdmin", targets: ["ShoalAdmin"]),
    .library(name: "ShoalGRPC", targets: ["ShoalGRPC"]),
    .executable(name: "shoal", targets: ["ShoalCLI"]),
    .executable(name: "shoal-bench", targets: ["ShoalBench"]),
    .executable(name: "shoal-bench-tls", targets: ["ShoalBenchTLS"]),
  ],
  traits: [
    .trait(
      name: "Tools",
      description:
        "The agent, its control API and the benchmark, with the packages that only they need. Off by default.",
      enabledTraits: ["Configuration", "Disk", "GRPC"]),
    .trait(
      name: "Disk", description: "The setting store-file in ShoalConfiguration, which links SQLite. Off by default."),
    .trait(
      name: "Configuration",
      description: "A member's settings from files and variables: the product ShoalConfiguration. Off by default."),
    .trait(
      name: "GRPC",
      description: "Protobuf in the product ShoalGRPC, which also serves gRPC with the trait Tools. Off by default."),
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
    .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
    .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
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
  ],
  targets: [
    .systemLibrary(
      name: "CSodium",
      pkgConfig: "libsodium",
      providers: [.apt(["libsodium-dev"]), .brew(["libsodium"])]
    ),
    .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
    .systemLibrary(name: "CShoalSQLite", providers: [.apt(["libsqlite3-dev"])]),
    .target(name: "CResolver", linkerSettings: [.linkedLibrary("resolv")]),
    .target(name: "ShoalCore", swiftSettings: coreSettings),
    .target(name: "ShoalSecurity", dependencies: ["CSodium", "ShoalCore"], swiftSettings: settings),
    .target(
      name: "ShoalStore",
      dependencies: [
        "ShoalCore",
        .product(name: "DequeModule", package: "swift-collections"),
        .product(name: "HeapModule", package: "swift-collections"),
      ],
      swiftSettings: settings),
    .target(
      name: "Shoal",
      dependencies: [
        "CResolver", "ShoalCore", "ShoalSecurity", "ShoalStore",
        .product(name: "DequeModule", package: "swift-collections"),
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOHTTP1", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
        .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
        .product(name: "Tracing", package: "swift-distributed-tracing"),
        .product(name: "CoreMetrics", package: "swift-metrics"),
      ],
      swiftSettings: settings
    ),
    .target(name: "ShoalRecipes", dependencies: ["Shoal"], swiftSettings: settings),
    .target(
      name: "ShoalCRDT",
      dependencies: [
        "Shoal",
        .product(name: "HashTreeCollections", package: "swift-collections"),
        .product(name: "Logging", package: "swift-log"),
        .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
      ],
      // The compiler keeps this module to the public API.
      packageAccess: false,
      swiftSettings: settings
    ),
    .target(
      name: "ShoalRaft", dependencies: ["Shoal", .product(name: "NIOCore", package: "swift-nio")],
      packageAccess: false, swiftSettings: settings),
    .target(
      name: "ShoalActors",
      dependencies: [
        "Shoal",
        .product(name: "DequeModule", package: "swift-collections"),
        .product(name: "Tracing", package: "swift-distributed-tracing"),
        .product(name: "CoreMetrics", package: "swift-metrics"),
      ],
      swiftSettings: settings
    ),
    .target(
      name: "ShoalTesting",
      dependencies: [
        "Shoal", "ShoalCore", "ShoalSecurity", "ShoalStore",
        .product(name: "DequeModule", package: "swift-collections"),
        .product(name: "HeapModule", package: "swift-collections"),
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
      ],
      swiftSettings: settings
    ),
    .target(name: "ShoalCompression", dependencies: ["CZlib", "Shoal", "ShoalCore"], swiftSettings: settings),
    .target(name: "ShoalDisk", dependencies: ["CShoalSQLite", "Shoal"], swiftSettings: settings),
    .target(
      name: "ShoalOptions",
      dependencies: [
        "Shoal", "ShoalCompression", .target(name: "ShoalDisk", condition: disk),
        .product(name: "ArgumentParser", package: "swift-argument-parser", condition: configuration),
        .product(name: "Logging", package: "swift-log"),
        .product(name: "Yams", package: "Yams", condition: tools),
      ],
      swiftSettings: settings),
    .target(
      name: "ShoalConfiguration",
      dependencies: [
        "Shoal", "ShoalOptions",
        .product(name: "ArgumentParser", package: "swift-argument-parser", condition: configuration),
        .product(name: "Configuration", package: "swift-configuration", condition: configuration),
        .product(name: "Logging", package: "swift-log"),
      ],
      swiftSettings: settings),
    .target(
      name: "ShoalAdmin",
      dependencies: [
        "Shoal", "ShoalCore", "ShoalRecipes", "ShoalSecurity", "ShoalStore",
        .product(name: "HeapModule", package: "swift-collections"),
        .product(name: "Hummingbird", package: "hummingbird", condition: tools),
        .product(name: "HummingbirdCore", package: "hummingbird", condition: tools),
        .product(name: "NIOSSL", package: "swift-nio-ssl", condition: tools),
        .product(name: "InMemoryTracing", package: "swift-distributed-tracing", condition: tools),
        .product(name: "Tracing", package: "swift-distributed-tracing"),
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "NIOHTTP1", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
        .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
      ],
      resources: pageFiles.map { .embedInCode("Page/\($0)") },
      swiftSettings: settings
    ),
    .target(
      name: "ShoalGRPC",
      dependencies: [
        "Shoal", "ShoalCore", .target(name: "ShoalAdmin", condition: tools),
        .target(name: "ShoalRecipes", condition: tools),
        .product(name: "SwiftProtobuf", package: "swift-protobuf", condition: protobuf),
        .product(name: "GRPCCore", package: "grpc-swift-2", condition: tools),
        // Has the core of HTTP/2 that all systems share. The product for Linux would bring a second BoringSSL.
        .product(name: "GRPCNIOTransportHTTP2TransportServices", package: "grpc-swift-nio-transport", condition: tools),
        .product(name: "GRPCProtobuf", package: "grpc-swift-protobuf", condition: tools),
        .product(name: "NIOCore", package: "swift-nio", condition: tools),
        .product(name: "NIOHTTP2", package: "swift-nio-http2", condition: tools),
        .product(name: "NIOPosix", package: "swift-nio", condition: tools),
        .product(name: "NIOSSL", package: "swift-nio-ssl", condition: tools),
        .product(name: "ServiceLifecycle", package: "swift-service-lifecycle", condition: tools),
      ],
      exclude: ["generate", "grpc", "shoal"],
      swiftSettings: settings
    ),
    .target(
      name: "ShoalSimulator",
      dependencies: ["ShoalCore", "ShoalSecurity", "ShoalStore"],
      swiftSettings: settings
    ),
    .target(
      name: "ShoalCharts",
      resources: [.embedInCode("Page/page.html"), .embedInCode("Page/page.css"), .embedInCode("Page/page.js")],
      swiftSettings: settings),
    .executableTarget(
      name: "ShoalCLI",
      dependencies: [
        "Shoal", "ShoalAdmin", "ShoalCharts", "ShoalCore", "ShoalGRPC", "ShoalOptions", "ShoalSecurity",
        .product(name: "ArgumentParser", package: "swift-argument-parser", condition: tools),
        .product(name: "Logging", package: "swift-log"),
      ],
      swiftSettings: settings
    ),
    .executableTarget(
      name: "ShoalBench",
      dependencies: [
        "Shoal", "ShoalActors", "ShoalCRDT", "ShoalCharts", "ShoalCore", "ShoalOptions", "ShoalSecurity",
        "ShoalSimulator",
        "ShoalStore", "ShoalTesting", "AllocationCounter", "EngineWorkload", "PlayedFaults", "Programs",
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
        .product(name: "ArgumentParser", package: "swift-argument-parser", condition: tools),
      ],
      path: "bench",
      exclude: ["results", "rivals", "RESULTS.md"],
      resources: [.embedInCode("goals.json")],
      swiftSettings: settings
    ),
    .executableTarget(
      name: "ShoalBenchTLS",
      dependencies: [
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "NIOTLS", package: "swift-nio"),
        .product(name: "NIOSSL", package: "swift-nio-ssl", condition: tools),
      ],
      path: "bench/rivals/tls",
      swiftSettings: settings
    ),
    .executableTarget(
      name: "ShoalDemo", dependencies: ["Shoal"], path: "Examples/Demo", swiftSettings: exampleSettings),
    .executableTarget(name: "Hello", dependencies: ["Shoal"], path: "Examples/Hello", swiftSettings: exampleSettings),
    .executableTarget(name: "Chat", dependencies: ["Shoal"], path: "Examples/Chat", swiftSettings: exampleSettings),
    .executableTarget(
      name: "Orders",
      dependencies: ["Shoal", .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")],
      path: "Examples/Orders", swiftSettings: exampleSettings
    ),
    .executableTarget(
      name: "Baskets",
      dependencies: ["Shoal", .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")],
      path: "Examples/Baskets", swiftSettings: exampleSettings
    ),
    .executableTarget(
      name: "Carts",
      dependencies: [
        "Shoal", "ShoalActors", .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
      ],
      path: "Examples/Carts", swiftSettings: exampleSettings
    ),
    .executableTarget(
      name: "Nightly",
      dependencies: ["Shoal", .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")],
      path: "Examples/Nightly", swiftSettings: exampleSettings
    ),
    .executableTarget(
      name: "StoreService",
      dependencies: ["Shoal", "ShoalAdmin", .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")],
      path: "Examples/StoreService", swiftSettings: exampleSettings
    ),
    .executableTarget(
      name: "Training", dependencies: ["Shoal"], path: "Examples/Training", swiftSettings: exampleSettings),
    .executableTarget(
      name: "Inference", dependencies: ["Shoal"], path: "Examples/Inference", swiftSettings: exampleSettings),
    .executableTarget(
      name: "Swarm", dependencies: ["Shoal", "ShoalCRDT", "ShoalRecipes"], path: "Examples/Swarm",
      swiftSettings: exampleSettings),
    .executableTarget(
      name: "Mail",
      dependencies: [
        "Shoal", "ShoalRecipes", .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
        .product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio"),
      ],
      path: "Examples/Mail", swiftSettings: exampleSettings
    ),
    .executableTarget(
      name: "Registers",
      dependencies: [
        "ShoalRaft", .product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio"),
      ],
      path: "Examples/Registers", swiftSettings: exampleSettings
    ),
    .executableTarget(
      name: "RedisStorage",
      dependencies: [
        "Shoal", .product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio"),
      ],
      path: "Examples/RedisStorage", swiftSettings: exampleSettings
    ),
    .target(name: "AllocationCounter", path: "Tests/AllocationCounter"),
    .target(
      name: "PlayedFaults",
      dependencies: ["Shoal", "ShoalCore", .product(name: "NIOCore", package: "swift-nio")],
      path: "Tests/PlayedFaults", swiftSettings: settings),
    .target(
      name: "RaftCampaign", dependencies: ["Shoal", "ShoalCore", "ShoalRaft", "ShoalSimulator"],
      path: "Tests/RaftCampaign", swiftSettings: settings),
    .target(
      name: "TestSupport",
      dependencies: [
        "Shoal", .product(name: "Logging", package: "swift-log"), .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
      ],
      path: "Tests/TestSupport", swiftSettings: settings),
    .target(name: "Programs", path: "Tests/Programs", swiftSettings: settings),
    .target(
      name: "EngineWorkload", dependencies: ["ShoalCore"], path: "Tests/EngineWorkload", swiftSettings: settings
    ),
    .executableTarget(
      name: "AllocationProbe", dependencies: ["AllocationCounter", "EngineWorkload", "ShoalCore"],
      path: "Tests/Allocations",
      swiftSettings: settings
    ),
    .testTarget(
      name: "ShoalCoreTests", dependencies: ["TestSupport", "ShoalCore", "ShoalSimulator"], swiftSettings: testSettings),
    .testTarget(
      name: "ShoalStoreTests", dependencies: ["TestSupport", "ShoalStore", "ShoalCore", "ShoalSimulator"],
      swiftSettings: testSettings
    ),
    .testTarget(
      name: "ShoalSecurityTests", dependencies: ["TestSupport", "ShoalSecurity", "ShoalCore", "CSodium"],
      resources: [.copy("Vectors")],
      swiftSettings: testSettings
    ),
    .testTarget(
      name: "ShoalSimulatorTests", dependencies: ["TestSupport", "ShoalSimulator", "ShoalCore", "ShoalStore"],
      exclude: ["Baseline/timelines", "Baseline/traces.txt", "Baseline/thousand.txt"],
      swiftSettings: testSettings
    ),
    .testTarget(
      name: "ShoalTests",
      dependencies: [
        "TestSupport", "Shoal", "ShoalCompression", "ShoalCore", "ShoalRecipes", "ShoalSecurity", "ShoalTesting",
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOEmbedded", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
        .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
        .product(name: "InMemoryTracing", package: "swift-distributed-tracing"),
        .product(name: "Tracing", package: "swift-distributed-tracing"),
      ],
      swiftSettings: testSettings
    ),
    .testTarget(
      name: "ShoalTestingTests",
      dependencies: [
        "TestSupport", "ShoalTesting", "Shoal", "ShoalActors", "ShoalCore", "ShoalRecipes",
        .product(name: "Logging", package: "swift-log"),
        .product(name: "NIOCore", package: "swift-nio"),
      ],
      swiftSettings: testSettings
    ),
    .testTarget(
      name: "ShoalActorsTests",
      dependencies: [
        "TestSupport", "ShoalActors", "Shoal", "ShoalTesting",
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "Logging", package: "swift-log"),
        .product(name: "InMemoryTracing", package: "swift-distributed-tracing"),
        .product(name: "Tracing", package: "swift-distributed-tracing"),
        .product(name: "MetricsTestKit", package: "swift-metrics"),
      ],
      swiftSettings: testSettings
    ),
    .testTarget(
      name: "ShoalCRDTTests",
      dependencies: [
        "TestSupport", "ShoalCRDT", "Shoal", "ShoalCore", "ShoalRecipes", "ShoalTesting",
        .product(name: "Logging", package: "swift-log"),
      ],
      swiftSettings: testSettings
    ),
    .testTarget(
      name: "ShoalRaftTests",
      dependencies: [
        "TestSupport", "RaftCampaign", "Shoal", "ShoalCore", "ShoalRaft", "ShoalSimulator", "ShoalTesting",
      ],
      swiftSettings: testSettings),
  ]
)

// These tests need the trait Tools, which a manifest cannot ask for. The Makefile sets the variable beside the trait.
if Context.environment["SHOAL_ALL_TESTS"] != nil {
  let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
  let shared: [Target.Dependency] = ["Programs", "Shoal", "ShoalCore", "TestSupport", logging]
  package.targets += [
    .testTarget(
      name: "ShoalAdminTests",
      dependencies: shared + [
        "ShoalAdmin", "ShoalConfiguration", "ShoalDisk", "ShoalOptions", "ShoalRecipes", "ShoalStore", "ShoalTesting",
        .product(name: "Configuration", package: "swift-configuration", condition: configuration),
      ],
      swiftSettings: testSettings),
    .testTarget(
      name: "ShoalBenchTests",
      dependencies: shared + [
        "ShoalBench", "ShoalSimulator",
        .product(name: "ArgumentParser", package: "swift-argument-parser", condition: tools),
      ],
      swiftSettings: testSettings),
    .testTarget(name: "FieldProgramTests", dependencies: ["FieldProgram"], swiftSettings: testSettings),
    // Only the tests of the next two targets wait for real sockets and processes, and only they are ever retried.
    .testTarget(
      name: "SystemTests",
      dependencies: shared + [
        "PlayedFaults", "ShoalActors", "ShoalAdmin", "ShoalBench", "ShoalCRDT", "ShoalOptions", "ShoalRaft",
        "ShoalRecipes", "ShoalSecurity", "ShoalTesting",
        .product(name: "CoreMetrics", package: "swift-metrics"),
        .product(name: "MetricsTestKit", package: "swift-metrics"),
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOHTTP1", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"),
        .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
        .product(name: "InMemoryTracing", package: "swift-distributed-tracing"),
        .product(name: "Tracing", package: "swift-distributed-tracing"),
      ],
      swiftSettings: testSettings),
    .testTarget(
      name: "FieldTests",
      dependencies: shared + ["FieldProgram", "ShoalAdmin", "ShoalCRDT", "ShoalRaft", "ShoalRecipes"],
      exclude: ["consul.py", "sidecar.py", "registers.py"]
        + ["calls", "confirmation", "fuzz", "load"].map { "GRPC/\($0).py" },
      swiftSettings: testSettings),
    .executableTarget(
      name: "FieldProgram", dependencies: shared + ["ShoalActors", "ShoalRecipes"], path: "Tests/FieldProgram",
      swiftSettings: settings),
    .executableTarget(
      name: "FencingWorker", dependencies: ["Shoal", "ShoalCore", logging], path: "Tests/FencingWorker",
      swiftSettings: settings),
  ]
}

// `make quick` names one test target. SwiftPM builds all targets before any test, so the others are left out here.
if let tests = Context.environment["SHOAL_ONLY_TESTS"] {
  var needed: Set<String> = []
  func add(_ name: String) {
    guard let target = package.targets.first(where: { $0.name == name }), needed.insert(name).inserted else { return }
    for dependency in target.dependencies {
      if case .byNameItem(let name, _) = dependency { add(name) }
      if case .targetItem(let name, _) = dependency { add(name) }
    }
  }
  add(tests)
  // Tests that start programs may start any of them.
  if needed.contains("Programs") { package.targets.filter { $0.type == .executable }.forEach { add($0.name) } }
  package.targets.removeAll { !needed.contains($0.name) }
  package.products.removeAll { !Set(($0 as? Product.Executable)?.targets ?? [""]).isSubset(of: needed) }
}
