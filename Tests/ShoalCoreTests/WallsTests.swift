import Testing

/// The walls of the sources: which folder builds on which, and where the library gets time and randomness.
///
/// `make quick ONLY=WallsTests` prints the folders with their sizes and what they use.
@Suite("Walls of the sources") struct WallsTests {
  /// Each folder uses only those before it.
  private static let folders = [
    "ShoalCore": [
      "Primitives", "Wire", "Membership", "Interface", "Context", "FailureDetection", "Dissemination", "Repair",
      "Metadata", "Coordination", "Joining", "Relaying", "Engine", "Messaging", "Client", "Node",
    ],
    "ShoalStore": ["Map", "Messages", "Register", "Partition", "Stores", "Placement"],
    "Shoal": [
      "Primitives", "Runtime", "Observability", "Disk", "Transport", "Links", "Discovery", "Messaging", "Pools",
      "Configuration", "Driver", "Mesh", "Stores", "Client",
    ],
  ]

  @Test("no folder uses a type of a later one", arguments: folders.keys.sorted())
  func order(module: String) throws {
    let folders = try #require(Self.folders[module])
    let sources = try Source.all(in: "Sources/\(module)").filter { $0.path.contains("/") }
    #expect(Set(sources.map(\.folder)) == Set(folders))
    var homes: [Substring: Set<String>] = [:]
    for source in sources { for name in source.defined { homes[name, default: []].insert(source.folder) } }
    var arrows: [String: Set<String>] = [:]
    var arrowsBack: [String] = []
    for source in sources {
      guard let place = folders.firstIndex(of: source.folder) else { continue }
      for name in source.used.sorted() {
        guard let home = homes[name], home.count == 1, let folder = home.first, folder != source.folder else {
          continue
        }
        arrows[source.folder, default: []].insert(folder)
        if folders.firstIndex(of: folder) ?? 0 > place {
          arrowsBack.append("\(source.path) uses \(name) of \(folder)")
        }
      }
    }
    for folder in folders {
      let lines = sources.filter { $0.folder == folder }.reduce(0) { $0 + $1.code.count }
      let used = folders.filter { arrows[folder]?.contains($0) == true }.joined(separator: ", ")
      print("\(folder): \(lines) lines\(used.isEmpty ? "" : ", uses \(used)")")
    }
    #expect(arrowsBack == [])
  }

  @Test("only the folders of stores and of the client import ShoalStore, or reach for a member's stores")
  func layers() throws {
    let lower = try Source.all(in: "Sources/Shoal").filter { !["Stores", "Client"].contains($0.folder) }
    #expect(lower.count > 100)
    let names = ["import ShoalStore", " ShoalStore.", "configuration.placement", " placement.", " stores."]
    #expect(
      lower.flatMap { source in
        source.code.filter { names.contains(where: $0.contains) }.map { "\(source.path): \($0)" }
      } == [])
  }

  @Test(
    "the library takes time, tasks and random numbers from its runtime alone, and has no code for a trait",
    arguments: ["Shoal", "ShoalRecipes", "ShoalActors"])
  func ambient(module: String) throws {
    let calls = [
      "ContinuousClock", "SuspendingClock", "SystemClock", "clock_gettime", "Date.now", "Date()", "NIODeadline.now",
      " .now()", "Task.sleep", " Task {", "Task.detached {", ".random(in: ", "Sodium.random", ".shuffled()",
      ".randomElement()", "cancelWhenGracefulShutdown", "cancelOnGracefulShutdown", "#if Tools",
    ]
    let found = try Source.all(in: "Sources/\(module)").filter { $0.folder != "Runtime" }.flatMap { source in
      source.code.filter { line in calls.contains { line.replacing("runtime.random", with: "").contains($0) } }.map {
        "\(source.path): \($0)"
      }
    }
    #expect(found == [])
  }
}
