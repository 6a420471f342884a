import Foundation
import Programs
import Shoal
import ShoalAdmin
import ShoalCore
import ShoalStore
import TestSupport
import Testing

/// The reference pages of the documentation list what the program has, no less and no more.
@Suite struct ReferenceTests {
  private static func page(_ name: String) throws -> String {
    try ProjectFile.text("docs/\(name).md")
  }

  private func get(_ path: String, of agent: AgentHarness) async throws -> Data {
    try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60)).perform("GET", path).body
  }

  private var placement: PlacementConfiguration {
    var placement = PlacementConfiguration()
    placement.storeMemoryLimit = 1 << 20
    return placement
  }

  @Test("METRICS.md has every metric with the text that an agent gives")
  func metrics() async throws {
    let text = try await AgentHarness.run(placement: placement) { agent in
      String(decoding: try await get("/metrics", of: agent), as: UTF8.self)
    }
    let given = Dictionary(
      text.matches(of: /# HELP (\S+) (.+)/).map { (String($0.1), String($0.2)) }, uniquingKeysWith: { $1 })
    var listed = Dictionary(
      try Self.page("reference/METRICS").matches(of: /\| `(shoal_\w+)(?:\{\w+\})?` \| (.+) \|/).map {
        (String($0.1), String($0.2))
      },
      uniquingKeysWith: { $1 })
    // Only with TLS, an identity or a health check.
    for name in [
      "admin_certificate_end_timestamp_seconds", "certificate_remaining_seconds", "certificate_validity_seconds",
      "identities_required", "bans", "service_healthy", "health_checks_total", "health_check_failures_total",
    ] {
      #expect(listed.removeValue(forKey: "shoal_\(name)") != nil)
    }
    #expect(given.count > 100)
    #expect(given.filter { listed[$0.key] != $0.value } == [:])
    #expect(listed.filter { given[$0.key] == nil } == [:])
  }

  @Test("HTTP_API.md has every route, and no other")
  func routes() async throws {
    let answer = try await AgentHarness.run { agent in try await get("/v1/nothing", of: agent) }
    let sentence = try ReportCoding.decode(ErrorReport.self, from: answer).error
    let given = Set(sentence.matches(of: /(GET|PUT|POST|DELETE) (\/[^ ,]*)/).map { "\($0.1) \($0.2)" }.dropFirst())
    let page = try Self.page("reference/HTTP_API")
    let listed = Set(page.matches(of: /`(GET|PUT|POST|DELETE) (\/[^ `?]*)/).map { "\($0.1) \($0.2)" })
    #expect(given.count > 30)
    #expect(Set(given.map { $0.hasSuffix(".") ? String($0.dropLast()) : $0 }) == listed)
  }

  /// The names of all fields, with those of objects and of the first element of lists.
  private func fields(of value: Any, at path: String = "") -> Set<String> {
    switch value {
    case let object as [String: Any]:
      object.reduce(into: []) {
        $0.formUnion(fields(of: $1.value, at: "\(path).\($1.key)").union(["\(path).\($1.key)"]))
      }
    case let list as [Any]: list.first.map { fields(of: $0, at: path) } ?? []
    default: []
    }
  }

  @Test("the answers that HTTP_API.md shows have the fields that an agent gives")
  func answers() async throws {
    let examples = try Self.page("reference/HTTP_API").matches(of: /```\nGET (\/\S+)\n(\{[\s\S]*?\})\n```/)
    #expect(examples.count >= 3)
    try await AgentHarness.run { agent in
      #expect(try await agent.waits { agent.mesh.coordinator != nil })
      for example in examples {
        let shown = try JSONSerialization.jsonObject(with: Data(example.2.utf8))
        let given = try JSONSerialization.jsonObject(with: try await get(String(example.1), of: agent))
        #expect(fields(of: shown) == fields(of: given), "\(example.1)")
      }
    }
  }

  @Test("AGENT.md has every command, and TROUBLESHOOTING.md every exit status")
  func commands() async throws {
    let help = try await FinishedProgram.run([BuiltPrograms.shoal, "help"]).text
    let commands = help.matches(of: /(?m)^  ([a-z]+) (?: |\n)/).map { String($0.1) }
    #expect(commands.count > 20)
    let page = try Self.page("reference/AGENT")
    #expect(commands.filter { !page.contains("`shoal \($0)") } == [])

    let source = try ProjectFile.text("Sources/ShoalCLI/Support/CommandFailure.swift")
    let statuses = source.matches(of: /case \w+ = (\d+)/).map { String($0.1) }
    #expect(statuses.count > 5)
    let table = try Self.page("operations/TROUBLESHOOTING")
    #expect(statuses.filter { !table.contains("\n| \($0) |") } == [])
  }
}
