import Foundation
import Testing

/// The text of COMMANDS.md, from the help that the program dumps as JSON.
enum CommandReference {
  private struct Dump: Decodable { let command: Command }

  private struct Command: Decodable {
    let commandName: String
    let shouldDisplay: Bool?
    let abstract: String?
    let discussion: String?
    let arguments: [Argument]?
    let subcommands: [Command]?
  }

  private struct Argument: Decodable, Hashable {
    struct Name: Decodable, Hashable { let name: String }
    let kind: String
    let shouldDisplay: Bool
    let preferredName: Name?
    let valueName: String?
    let abstract: String?
    let defaultValue: String?
    let allValues: [String]?

    var usage: String {
      let value = (valueName ?? "").uppercased()
      guard let name = preferredName?.name else { return value }
      return kind == "flag" ? "--\(name)" : "--\(name) \(value)"
    }

    var row: [String] {
      let values = allValues.map { "One of \($0.joined(separator: ", "))." }
      let sentences = [abstract, values, defaultValue.map { "Default: \($0)." }].compactMap(\.self)
      return ["`\(usage)`", Markdown.escaped(sentences.joined(separator: " "))]
    }
  }

  /// An option stands only once on the page if this many commands have it.
  private static let commonCount = 10

  static func text(fromDump json: String) throws -> String {
    let program = try JSONDecoder().decode(Dump.self, from: Data(json.utf8)).command
    let commands = descendants(of: program, named: "shoal")
    let all = commands.flatMap { arguments(of: $0.command) }
    for argument in all {
      guard let values = argument.allValues, let usual = argument.defaultValue else { continue }
      #expect(values.contains(usual), "the help of \(argument.usage) names a default that is none of its values")
    }
    var common: [Argument] = []
    for argument in all where !common.contains(argument) && all.count(where: { $0 == argument }) >= commonCount {
      common.append(argument)
    }
    let overview = commands.map { name, command in
      ["[`\(name)`](#\(name.replacing(" ", with: "-")))", Markdown.escaped(command.abstract ?? "")]
    }
    let head = [
      Markdown.table(["command", "purpose"], overview), "## Common options\n",
      "The commands that ask an agent take these options. Those that print a report take `--json`.\n",
      Markdown.table(["option", "meaning"], common.map(\.row)),
    ]
    return (head + commands.map { section($0.name, $0.command, besides: common) }).joined(separator: "\n")
  }

  private static func descendants(of command: Command, named name: String) -> [(name: String, command: Command)] {
    let shown = (command.subcommands ?? []).filter { $0.shouldDisplay != false && $0.commandName != "help" }
    return shown.flatMap { child in
      let name = "\(name) \(child.commandName)"
      return [(name: name, command: child)] + descendants(of: child, named: name)
    }
  }

  private static func arguments(of command: Command) -> [Argument] {
    (command.arguments ?? []).filter { $0.shouldDisplay && !["--help", "--version"].contains($0.usage) }
  }

  private static func section(_ name: String, _ command: Command, besides common: [Argument]) -> String {
    var parts = ["## \(name)\n", Markdown.escaped(command.abstract ?? "") + "\n"]
    parts += (command.discussion ?? "").split(separator: "\n\n").map(paragraph)
    let own = arguments(of: command).filter { !common.contains($0) }
    if name == "shoal agent" {
      parts.append("[Configuration](CONFIGURATION.md#all-settings) lists its options.\n")
    } else if !own.isEmpty {
      parts.append(Markdown.table(["argument", "meaning"], own.map(\.row)))
    }
    return parts.joined(separator: "\n")
  }

  /// A paragraph of help as Markdown. A paragraph with indented lines is an example, or is laid out by hand.
  private static func paragraph(_ text: Substring) -> String {
    let lines = text.split(separator: "\n")
    guard lines.contains(where: { $0.hasPrefix("  ") }) else { return Markdown.escaped(String(text)) + "\n" }
    let indent = lines.allSatisfy { $0.hasPrefix("  ") } ? 2 : 0
    return "```\n\(lines.map { $0.dropFirst(indent) }.joined(separator: "\n"))\n```\n"
  }
}
