#if Tools
import Foundation
import ShoalOptions

extension AgentOption {
  var variable: String { Self.prefix + name.uppercased().replacing("-", with: "_") }

  static let prefix = "SHOAL_"

  static let all = declared(by: AgentCommand.self)

  static func named(_ name: String) -> AgentOption? { all.first { $0.name == name } }

  /// Returns the option that a mistyped name probably means.
  static func nearest(to name: String) -> AgentOption? {
    SpellingSuggestion.nearest(to: name, among: all.map(\.name)).flatMap(named)
  }

  /// All options as the table in `docs/CONFIGURATION.md`.
  static var table: String {
    let rows = all.map { option in
      let value = option.isFlag ? "" : " \(option.valueName?.uppercased() ?? "VALUE")"
      let meaning = option.abstract?.replacing("|", with: "\\|") ?? ""
      return
        "| `--\(option.name)\(value)` | `\(option.variable)` | \(option.defaultValue.map { "`\($0)`" } ?? "") | \(meaning) |"
    }
    return (["| option | environment | default | meaning |", "|---|---|---|---|"] + rows).joined(separator: "\n")
  }
}

/// One option as a command line gives it.
struct CommandLineOptionValue {
  let name: String
  /// The words that set the option on a command line; empty for a flag that is off.
  let words: [String]
  /// Where the setting comes from: a file, a variable, or the option itself.
  let source: String

  private var isSecret: Bool { name.hasSuffix("-header") }

  /// The values as people see them. Secrets are not shown.
  var values: [String] {
    words.isEmpty
      ? [AgentOption.named(name)?.isFlag == true ? "false" : "(none)"]
      : words.map { word in word.firstIndex(of: "=").map { String(word[word.index(after: $0)...]) } ?? "true" }
        .map { isSecret ? HTTPHeaderOption(argument: $0).name + "=(not shown)" : $0 }
  }
}
#endif
