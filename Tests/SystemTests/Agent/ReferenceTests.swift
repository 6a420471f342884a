import Foundation
import Programs
import Shoal
import ShoalAdmin
import ShoalCore
import TestSupport
import Testing
import Yams

/// The reference pages of the documentation list what the program has, no less and no more.
@Suite struct ReferenceTests {
  private static func page(_ name: String) throws -> String {
    try ProjectFile.text("docs/\(name).md")
  }

  private func get(_ path: String, of agent: AgentHarness) async throws -> Data {
    try await AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60)).perform("GET", path).body
  }

  @Test("the alerts and the dashboard use only metrics that exist")
  func monitoring() throws {
    let listed = Set(try Self.page("reference/METRICS").matches(of: /\| `(shoal_\w+)/).map(\.1))
    for file in ["alerts.yaml", "dashboard.json"] {
      let used = try ProjectFile.text("docs/monitoring/\(file)").matches(of: /shoal_\w+/).map(\.0)
      #expect(used.count > 20)
      #expect(used.filter { !listed.contains($0.replacing(/_(bucket|count|sum)$/, with: "")) } == [])
    }
  }

  @Test("the OpenAPI description that an agent serves has every route with its query parameters")
  func routes() async throws {
    try await AgentHarness.run { agent in
      let text = String(decoding: try await get("/v1/openapi.yaml", of: agent), as: UTF8.self)
      let description = try #require(try Yams.compose(yaml: text))
      #expect(description["info"]?["version"]?.string == ShoalVersion.current)
      var described: [String: Set<String>] = [:]
      for (path, operations) in try #require(description["paths"]?.mapping) {
        for (method, operation) in try #require(operations.mapping) {
          let parameters = (operation["parameters"]?.array() ?? []).map { parameter in
            let shared = parameter["$ref"]?.string?.split(separator: "/").last
            return shared.flatMap { description["components"]?["parameters"]?[String($0)] } ?? parameter
          }
          described["\(method.string?.uppercased() ?? "") \(path.string ?? "")"] = Set(
            parameters.filter { $0["in"]?.string == "query" }.compactMap { $0["name"]?.string })
        }
      }
      let routes = Set(agent.server.routes)
      #expect(routes.count > 70 && routes.symmetricDifference(described.keys) == [])
      let listed = try Self.page("reference/HTTP_API").matches(of: /`(GET|PUT|POST|DELETE) (\/[^ `?]*)/)
      #expect(listed.map { "\($0.1) \($0.2)" }.filter { !routes.contains($0) } == [])

      // A route names its parameters when it refuses an unknown one.
      let transport = AdminHTTPTransport(address: agent.server.address, timeout: .seconds(60))
      #expect(try await agent.waits { agent.mesh.coordinator != nil })
      for (route, parameters) in described where route.contains("/v1/") {
        let words = route.replacing(/\{\w+\}/, with: "a").split(separator: " ").map(String.init)
        let answer = try await transport.perform(
          words[0], words[1] + "?unknown=1", headers: [("Authorization", agent.token.bearer)])
        let error = (try? ReportCoding.decode(ErrorReport.self, from: answer.body))?.error
        let taken = error?.firstMatch(of: /which takes (.*)\./)?.1.split(separator: " and ").map(String.init)
        #expect(taken.map { Set($0).subtracting(["no parameters"]) } == parameters, "\(route): \(error ?? "")")
      }
    }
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

  @Test("TROUBLESHOOTING.md has every exit status")
  func exitStatuses() throws {
    let source = try ProjectFile.text("Sources/ShoalCLI/Support/CommandFailure.swift")
    let statuses = source.matches(of: /case \w+ = (\d+)/).map { String($0.1) }
    #expect(statuses.count > 5)
    let table = try Self.page("operations/TROUBLESHOOTING")
    #expect(statuses.filter { !table.contains("\n| \($0) |") } == [])
  }
}
