#if Configuration
package import ArgumentParser
import Foundation

/// An option of `shoal agent` as its declaration describes it. The option has one name on a command line and in a file.
package struct AgentOption: Decodable {
  private struct Name: Decodable { let name: String }
  private let names: [Name]?
  private let kind: String
  private let shouldDisplay: Bool
  package let abstract: String?
  package let valueName: String?
  package let isRepeating: Bool
  package let defaultValue: String?

  package var name: String { names?.last?.name ?? "" }
  package var isFlag: Bool { kind == "flag" }
  /// Whether the option's values have the form key=value, as tags do.
  package var hasNames: Bool { valueName == "key=value" }

  /// Describes an option by what is needed to read its values.
  package init(_ name: String, isFlag: Bool = false, isRepeating: Bool = false, hasNames: Bool = false) {
    (names, kind, shouldDisplay) = ([Name(name: name)], isFlag ? "flag" : "option", true)
    (abstract, valueName, defaultValue) = (nil, hasNames ? "key=value" : nil, nil)
    self.isRepeating = isRepeating
  }

  /// The rule that a value breaks, as the end of a sentence about its setting.
  package struct Rule: Error {
    package let text: String

    package init(text: String) { self.text = text }
  }

  /// All options that a type declares.
  package static func declared(by type: any ParsableArguments.Type) -> [AgentOption] {
    struct Help: Decodable { let command: Command }
    struct Command: Decodable { let arguments: [AgentOption] }
    let help = try? JSONDecoder().decode(Help.self, from: Data(type._dumpHelp().utf8))
    return help?.command.arguments.filter { $0.shouldDisplay && !["help", "version", ""].contains($0.name) } ?? []
  }

  /// Splits a text into values at its commas. A part that cannot begin a value belongs to the value before it:
  /// `hosts=a,b` is one tag.
  ///
  /// - Parameter isVariable: whether the text comes from an environment variable, where only commas can separate
  ///   values. Elsewhere, the commas in a command or URL belong to it.
  package func values(in text: String, isVariable: Bool = false) -> [String] {
    guard isRepeating, isVariable || !Self.sources.contains(where: text.hasPrefix) else {
      return [text]
    }
    var values: [String] = []
    for part in text.split(separator: ",") {
      if let last = values.last, !beginsValue(part, after: last) {
        values[values.count - 1] = "\(last),\(part)"
      } else {
        values.append(part.trimmingCharacters(in: .whitespaces))
      }
    }
    return values.filter { !$0.isEmpty }
  }

  /// The beginnings of seeds that may have commas.
  private static let sources = ["exec:", "http:", "https:", "consul:http"]

  private func beginsValue(_ part: Substring, after last: String) -> Bool {
    if hasNames { return part.contains("=") }
    return name != "seed" || part.contains(":") || !(Self.sources + ["file:"]).contains(where: last.hasPrefix)
  }

  /// Returns the words that give the option this value on a command line.
  ///
  /// - Throws: `Rule` for a flag that is neither true nor false.
  package func words(_ value: String) throws -> [String] {
    guard isFlag else { return ["--\(name)=\(value)"] }
    switch value.lowercased() {
    case "true", "yes", "on", "1": return ["--\(name)"]
    case "false", "no", "off", "0": return []
    default: throw Rule(text: "is \"\(value)\", but must be true or false")
    }
  }
}
#endif
