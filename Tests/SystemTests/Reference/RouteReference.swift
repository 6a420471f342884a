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
    let common = shared.map { [name(of: $0.value), meaning(of: $0.value)] }.filter { !$0[1].isEmpty }
    return (tables + ["## Common parameters\n\n" + Markdown.table(["parameter", "meaning"], common)])
      .joined(separator: "\n")
  }

  /// The summary and the description of an operation, and its statuses besides the first, which is its usual success.
  private static func purpose(of operation: Node) -> String {
    var sentences = [operation["summary"]?.string, operation["description"]?.string].compactMap(\.self)
    let responses = (operation["responses"]?.mapping ?? [:]).filter { $0.key.string != "default" }
    for (status, response) in responses.dropFirst() {
      sentences.append("**\(status.string ?? ""):** \(response["description"]?.string ?? "")")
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
        let meaning = meaning(of: parameter)
        own.append(name(of: parameter) + (meaning.isEmpty ? "" : ": \(meaning)"))
      }
    }
    return ([common.joined(separator: ", ")] + own).filter { !$0.isEmpty }.joined(separator: "<br>")
  }

  private static func meaning(of parameter: Node) -> String {
    let schema = parameter["schema"]
    let values = (schema?["enum"] ?? schema?["items"]?["enum"])?.array().compactMap(\.string).joined(separator: ", ")
    let repeats = schema?["type"]?.string == "array" ? "Repeatable." : nil
    let sentences = [parameter["description"]?.string, values.map { "One of \($0)." }, repeats].compactMap(\.self)
    return Markdown.escaped(sentences.joined(separator: " "))
  }

  private static func name(of parameter: Node) -> String {
    let name = parameter["name"]?.string ?? ""
    return parameter["in"]?.string == "path" ? "`{\(name)}`" : "`\(name)`"
  }
}
