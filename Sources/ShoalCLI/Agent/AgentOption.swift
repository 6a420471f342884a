#if Tools
import Foundation
import ShoalInput
import ShoalOptions

extension AgentOption {
  var variable: String { Self.prefix + name.uppercased().replacing("-", with: "_") }

  static let prefix = "SHOAL_"

  /// The options of `AgentCommand`, without their help. Asking the parser for them would take a sixth of an agent's
  /// start. `table` checks that the lists agree.
  static let all: [AgentOption] = {
    let single = """
      config name bind advertise transport register-command cluster key-file identity ca-file identities role \
      metadata-file preset found-alone-after policy expected-size lease voter-timeout state copies store-limit \
      store-file lost-partition-wait partitions shared-home tolerated-freeze tolerated-pause cross-region-timeout \
      suspicion admin admin-token-file admin-tls-cert admin-tls-key admin-tls-client-ca grpc otlp log-level log-format \
      panic-threshold check-http check-tcp check-command check-interval check-timeout check-failures check-successes \
      data-dir metrics-address founding-patience pool-hold check-host dns seed-command-timeout
      """
    return single.utf8.split(separator: UInt8(ascii: " ")).map { AgentOption(String(Substring($0))) }
      + ["seed", "voter", "store-home", "admin-allow-origin"].map { AgentOption($0, isRepeating: true) }
      + ["tag", "seed-header", "otlp-header"].map { AgentOption($0, isRepeating: true, hasNames: true) }
      + [
        "not-eligible", "join-only", "leave-for-good", "accept-any-spare", "compress", "insecure",
        "check-starts-unavailable", "check-follow-redirects",
      ].map {
        AgentOption($0, isFlag: true)
      }
  }()

  static func named(_ name: String) -> AgentOption? { all.first { $0.name == name } }

  /// Returns the option that a mistyped name probably means.
  static func nearest(to name: String) -> AgentOption? {
    SpellingSuggestion.nearest(to: name, among: all.map(\.name)).flatMap(named)
  }

  /// All options as the table in `docs/reference/CONFIGURATION.md`.
  static var table: String {
    let options = declared(by: AgentCommand.self).filter { $0.name != "dev" }
    func shapes(_ options: [AgentOption]) -> Set<String> {
      Set(options.map { "\($0.name) \($0.isFlag) \($0.isRepeating) \($0.hasNames)" })
    }
    precondition(shapes(options) == shapes(all), "AgentOption.all differs from the options of AgentCommand")
    let rows = options.map { option in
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
