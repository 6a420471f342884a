import Foundation
import Programs
import ShoalCore
import TestSupport
import Testing

/// What the documentation shows must be what is compiled.
struct DocumentationTests {
  private static let root = URL(fileURLWithPath: #filePath)
    .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

  private static func text(_ path: String) throws -> String {
    try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
  }

  /// The paths of the manual's pages, within `docs`.
  private static func pages() throws -> [String] {
    try FileManager.default.subpathsOfDirectory(atPath: root.appendingPathComponent("docs").path)
      .filter { $0.hasSuffix(".md") }
  }

  /// The parts of a source file between the comments `docs: begin` and `docs: end`, without their indentation.
  private static func examples(in path: String) throws -> [String] {
    var examples: [[Substring]] = []
    var indent: Int?
    for line in try text(path).split(separator: "\n", omittingEmptySubsequences: false) {
      if line.hasSuffix("// docs: begin") {
        indent = line.prefix { $0 == " " }.count
        examples.append([])
      } else if line.hasSuffix("// docs: end") {
        indent = nil
      } else if let indent {
        examples[examples.count - 1].append(line.dropFirst(min(indent, line.count)))
      }
    }
    return examples.map { $0.joined(separator: "\n") }
  }

  @Test(
    "the code in the documentation is what the tests and the examples run",
    arguments: [
      ("README.md", "Tests/SystemTests/Library/ReadmeExampleTests.swift"),
      ("docs/tutorials/EMBEDDING.md", "Tests/SystemTests/Library/EmbeddingExampleTests.swift"),
      ("docs/tutorials/EMBEDDING.md", "Tests/SystemTests/Library/MessageExampleTests.swift"),
      ("docs/guides/MESSAGES.md", "Tests/ShoalTests/ByteCodableTests.swift"),
      ("docs/guides/MESSAGES.md", "Tests/SystemTests/Library/ClientExampleTests.swift"),
      ("docs/guides/TESTING.md", "Tests/ShoalTests/UnitTestExampleTests.swift"),
      ("docs/tutorials/EMBEDDING.md", "Tests/ShoalTests/EventTests.swift"),
      ("docs/guides/TESTING.md", "Tests/ShoalTestingTests/DeployTests.swift"),
      ("docs/reference/CONFIGURATION.md", "Tests/ShoalAdminTests/MemberSettingsTests.swift"),
      ("docs/guides/CRDTS.md", "Tests/ShoalCRDTTests/ReplicationTests.swift"),
      ("docs/guides/RAFT.md", "Tests/ShoalRaftTests/RaftTests.swift"),
      ("docs/guides/EXTENDING.md", "Tests/ShoalRaftTests/ElectionTests.swift"),
      ("docs/guides/EXTENDING.md", "Tests/ShoalRaftTests/SuspicionPolicyTests.swift"),
      ("docs/guides/ACTORS.md", "Tests/ShoalActorsTests/ActorExampleTests.swift"),
      ("docs/guides/ACTORS.md", "Tests/SystemTests/Library/ActorServiceExampleTests.swift"),
      ("docs/guides/TESTING.md", "Tests/ShoalTestingTests/TestingExampleTests.swift"),
      ("docs/tutorials/EMBEDDING.md", "Examples/Orders/Orders.swift"),
    ])
  func examples(page: String, source: String) throws {
    let examples = try Self.examples(in: source)
    #expect(!examples.isEmpty)
    // A block of the page may begin with imports that the source has, too, or that a reader's own package needs.
    let imports = Set(try Self.text(source).split(separator: "\n").filter { $0.hasPrefix("import ") })
      .union(["import Shoal", "import ShoalTesting", "import Shop"])
    let page = try Self.text(page).replacing(/```swift\n((?:import \w+\n)+)\n/) { match in
      match.1.split(separator: "\n").allSatisfy(imports.contains) ? "```swift\n" : match.0
    }
    for example in examples { #expect(page.contains("```swift\n\(example)\n```")) }
  }

  @Test("the first program of the tutorial is the smallest example")
  func smallest() throws {
    let source = try Self.text("Examples/Hello/main.swift")
    let code = source[(try #require(source.range(of: "import "))).lowerBound...]
    #expect(try Self.text("docs/tutorials/EMBEDDING.md").contains("```swift\n\(code)```"))
  }

  @Test("Swift understands the package that EMBEDDING.md shows")
  func manifest() async throws {
    let blocks = try Self.text("docs/tutorials/EMBEDDING.md").matches(of: /```swift\n([\s\S]*?)```/).map(\.1)
    let manifest = try #require(blocks.first { $0.hasPrefix("// swift-tools-version") })
    try await withFolder { folder in
      try String(manifest).write(toFile: "\(folder)/Package.swift", atomically: true, encoding: .utf8)
      let result = try await FinishedProgram.run(
        ["/usr/bin/env", "swift", "package", "--package-path", folder, "dump-package"],
        environment: ProcessInfo.processInfo.environment)
      #expect(result.status == 0 && result.text.contains("Orders"), "\(result.errors)")
    }
  }

  @Test("every link in the documentation leads to a file, and to a heading where it names one")
  func links() throws {
    for page in try ["README.md", "CHANGELOG.md", "bench/RESULTS.md", "bench/results/README.md"]
      + Self.pages().map({ "docs/\($0)" })
    {
      for match in try Self.text(page).matches(of: /\]\(([^)#: ]*)(?:#([^)]+))?\)/) {
        let here = Self.root.appendingPathComponent(page)
        let target = match.1.isEmpty ? here : here.deletingLastPathComponent().appendingPathComponent(String(match.1))
        #expect(FileManager.default.fileExists(atPath: target.path), "\(page): \(match.1)")
        guard let heading = match.2 else { continue }
        let text = (try? String(contentsOf: target, encoding: .utf8)) ?? ""
        let headings = text.split(separator: "\n").filter { $0.hasPrefix("#") }.map { line in
          line.drop { $0 == "#" || $0 == " " }.lowercased().replacing(" ", with: "-").filter {
            $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_"
          }
        }
        #expect(headings.contains(String(heading)), "\(page): \(match.0)")
      }
    }
  }

  @Test("the index leads to every page")
  func index() throws {
    let index = try Self.text("docs/README.md")
    #expect(try Self.pages().filter { !index.contains("](\($0))") } == ["README.md"])
  }

  @Test("every warning and every error in the log has a line in the documentation")
  func warnings() throws {
    let page = try Self.text("docs/operations/TROUBLESHOOTING.md").replacing(/```[\s\S]*?```/, with: "")
    let phrases = page.matches(of: /`([^`]+)`/).flatMap { match in
      match.1.split(separator: "…").map { $0.trimmingCharacters(in: .whitespaces) }
    }.filter { $0.count > 10 }
    let calls = /(?:\.(?:warning|error|warn)|complain|noteUnhandled)\(\s*(?:message, )?"((?:[^"\\]|\\.)*)"/
    var count = 0
    for module in ["Shoal", "ShoalAdmin", "ShoalCLI", "ShoalCRDT", "ShoalConfiguration", "ShoalOptions", "ShoalRaft"] {
      let folder = Self.root.appendingPathComponent("Sources/\(module)")
      let files = try #require(FileManager.default.enumerator(at: folder, includingPropertiesForKeys: nil))
      for case let file as URL in files where file.pathExtension == "swift" {
        for match in try String(contentsOf: file, encoding: .utf8).matches(of: calls) {
          // Skips messages that begin with another text, which is checked where it is written.
          guard !match.1.hasPrefix("\\(") else { continue }
          count += 1
          #expect(phrases.contains { match.1.contains($0) }, "\(file.lastPathComponent): \(match.1)")
        }
      }
    }
    #expect(count > 40)
  }

  @Test("the version of this build heads the list of changes, and README asks for it")
  func version() throws {
    let changes = try Self.text("CHANGELOG.md")
    let latest = changes.split(separator: "\n").first { $0.hasPrefix("## ") }
    #expect(latest?.hasPrefix("## \(ShoalVersion.current)") == true)
    #expect(try Self.text("README.md").contains("from: \"\(ShoalVersion.current)\""))
  }
}

/// Every public symbol is documented, as the compiler lists them.
struct SymbolDocumentationTests {
  private struct Graph: Decodable {
    struct Symbol: Decodable {
      struct Name: Decodable { let precise: String }
      struct Comment: Decodable {}
      struct Availability: Decodable { let isUnconditionallyDeprecated: Bool? }
      let identifier: Name
      let pathComponents: [String]
      let docComment: Comment?
      let availability: [Availability]?

      var isDeprecated: Bool { availability?.contains { $0.isUnconditionallyDeprecated == true } ?? false }
    }
    let symbols: [Symbol]
  }

  /// Symbols that the standard library or swift-service-lifecycle documents, or that the compiler makes.
  private static let inherited: Set<String> = [
    "==(_:_:)", "<(_:_:)", "hash(into:)", "hashValue", "description", "encode(to:)", "init(from:)", "rawValue",
    "init(rawValue:)", "makeAsyncIterator()", "next()", "next(isolation:)", "allCases", "run()",
    "$currentCorrelation",
  ]

  /// Expects that docs/Mesh.md names each member of `Mesh` that is not deprecated, and no other.
  private static func expectGrouped(membersOfMeshIn path: String) throws {
    let symbols = try JSONDecoder().decode(Graph.self, from: Data(contentsOf: URL(fileURLWithPath: path))).symbols
    let members = symbols.filter { $0.pathComponents.count == 2 && $0.pathComponents[0] == "Mesh" && !$0.isDeprecated }
    let names = members.map { $0.pathComponents[1].prefix { $0 != "(" } }.filter { $0.first?.isLowercase == true }
    let grouped = try ProjectFile.text("docs/Mesh.md").matches(of: /- ``(\w+)``/).map(\.1)
    #expect(Set(names).symmetricDifference(grouped) == [])
  }

  @Test("no public symbol of the libraries is without documentation, and the members of Mesh are grouped")
  func documented() async throws {
    try await withFolder { folder in
      let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../../.ci/symbols").standardizedFileURL.path
      let result = try await FinishedProgram.run([script, folder], environment: ProcessInfo.processInfo.environment)
      try #require(result.status == 0, "\(result.errors)")
      try Self.expectGrouped(membersOfMeshIn: "\(folder)/Shoal.symbols.json")
      for module in ["Shoal", "ShoalCore", "ShoalSecurity", "ShoalAdmin", "ShoalSimulator"] {
        let data = try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(module).symbols.json"))
        let symbols = try JSONDecoder().decode(Graph.self, from: data).symbols
        #expect(!symbols.isEmpty)
        let missing = symbols.filter {
          $0.docComment == nil && !$0.identifier.precise.contains("::SYNTHESIZED::")
            && !Self.inherited.contains($0.pathComponents.last ?? "")
        }
        #expect(missing.map { $0.pathComponents.joined(separator: ".") } == [])
      }
    }
  }
}
