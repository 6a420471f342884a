#if Tools
import ArgumentParser
import Foundation

/// The text of `shoal agent --help`.
enum AgentHelp {
  private static let commonOptions = [
    "config", "dev", "name", "bind", "advertise", "seed", "key-file", "role", "tag", "expected-size", "data-dir",
    "copies", "store-limit", "check-http", "admin", "log-level",
  ]

  /// The agent's help with only the options that most clusters need.
  static var short: String {
    let parts = ShoalCommand.helpMessage(for: AgentCommand.self).components(separatedBy: "\n  -")
    let common = parts.dropFirst().filter { part in
      commonOptions.contains { part.prefix { !$0.isWhitespace } == "-\($0)" }
    }
    return ([parts[0].replacing("\nOPTIONS:", with: "\nCOMMON OPTIONS:")] + common).joined(separator: "\n  -")
      + "\n\nFor all options, run: shoal help agent"
  }
}
#endif
