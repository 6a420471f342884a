import Foundation
import Yams

/// The text of ROUTES.md, from the agent's OpenAPI description.
enum RouteReference {
  static func text(fromOpenAPI yaml: String) throws -> String {
    let description = try Yams.compose(yaml: yaml)
    let shared = description?["components"]?["parameters"]?.mapping ?? [:]
    var sections: [(title: String, rows: [[String]])] = []
    for (path, operations) in description?["paths"]?.mapping ?? [:] {
      for (method, operation) in operations.mapping ?? [:] {
        let title = operation["tags"]?.array().first?.string ?? ""
        if !sections.contains(where: { $0.title == title }) { sections.append((title, [])) }
        let route = "`\(method.string?.uppercased() ?? "") \(path.string ?? "")`"
        let row = [route, purpose(of: operation), parameters(of: operation, shared: shared)]
        for place in sections.indices where sections[place].title == title { sections[place].rows.append(row) }
      }
    }
    let tables = sections.map { "## \($0.title)\n\n" + Markdown.table(["route", "does", "parameters"], $0.rows) }
    let common = shared.compactMap { _, parameter in
      parameter["description"]?.string.map { [name(of: parameter), Markdown.escaped($0)] }
    }
    return (tables + ["## Common parameters\n\n" + Markdown.table(["parameter", "meaning"], common)])
      .joined(separator: "\n")
  }

  /// The summary and the description of an operation, and its own statuses other than success.
  private static func purpose(of operation: Node) -> String {
    var sentences = [operation["summary"]?.string, operation["description"]?.string].compactMap(\.self)
    for (status, response) in operation["responses"]?.mapping ?? [:] {
      guard let status = status.string.flatMap({ Int($0) }), status >= 300 else { continue }
      sentences.append("**\(status):** \(response["description"]?.string ?? "")")
    }
    return sentences.joined(separator: " ")
  }

  /// The names of the common parameters outside of the path, and then the operation's own ones with their meanings.
  private static func parameters(of operation: Node, shared: Node.Mapping) -> String {
    var common: [String] = []
    var own: [String] = []
    for parameter in operation["parameters"]?.array() ?? [] {
      if let key = parameter["$ref"]?.string?.split(separator: "/").last, let target = shared[String(key)] {
        if target["in"]?.string != "path" { common.append(name(of: target)) }
      } else if parameter["in"]?.string != "path" {
        let values = parameter["schema"]?["enum"]?.array().compactMap(\.string).joined(separator: ", ")
        let meaning = [values.map { "One of \($0)." }, parameter["description"]?.string].compactMap(\.self)
        own.append(name(of: parameter) + (meaning.isEmpty ? "" : ": " + meaning.joined(separator: " ")))
      }
    }
    return ([common.joined(separator: ", ")] + own).filter { !$0.isEmpty }.joined(separator: "<br>")
  }

  private static func name(of parameter: Node) -> String {
    let name = parameter["name"]?.string ?? ""
    return parameter["in"]?.string == "path" ? "`{\(name)}`" : "`\(name)`"
  }
}
