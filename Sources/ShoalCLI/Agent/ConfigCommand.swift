#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalInput
import ShoalOptions

struct ConfigCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Check a configuration file, or list the available settings.",
    subcommands: [Check.self, Show.self, Options.self])

  struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Validate a file for \"shoal agent --config\".",
      discussion: """
        Reads the file and the files it refers to as an agent would, using this shell's environment. Starts nothing. \
        Exits with status 64 if an agent would reject the file. The cluster key may be missing, since the agent may \
        get it from its own environment.

          shoal config check /etc/shoal/agent.yaml
        """)

    @Argument(help: "A YAML or JSON file.")
    var file: String

    func run() throws {
      let settings = try AgentSettings(["--config", file])
      let command: AgentCommand
      do { command = try AgentCommand.parse(settings.words) } catch {
        throw CommandFailure(
          "The file \(file) is valid, but this shell's SHOAL_ variables are not: \(AgentCommand.message(for: error))",
          status: .wrongUse)
      }
      do { try command.check() } catch { throw CommandFailure("\(file): \(error)", status: .wrongUse) }
      for warning in settings.warnings + command.warnings { try StandardOutput.say("Warning: \(warning).") }
      let isEmpty = !settings.has(from: file)
      try StandardOutput.say(isEmpty ? "\(file) is valid, and sets nothing." : "\(file) is valid.")
      if getuid() == 0, let key = command.member.keyFile, FileFailure.isOwnedByRoot(key) {
        try StandardOutput.say("Only root can read \(key): an agent of another user needs chown USER \(key).")
      }
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print the effective settings of \"shoal agent\", and the source of each.",
      discussion: """
        Takes the options of "shoal agent", or a file, and starts nothing. Each list value gets its own line. Settings \
        that are not shown have their defaults, which "shoal config options" lists.

          shoal config show /etc/shoal/agent.yaml
          shoal config show --config /etc/shoal/agent.yaml --tag role=db
        """)

    @Argument(parsing: .captureForPassthrough, help: "A YAML or JSON file, or any options of \"shoal agent\".")
    var words: [String] = []

    func run() throws {
      guard !words.contains("--help"), !words.contains("-h") else { throw CleanExit.helpRequest(Self.self) }
      let isFile = words.first.map { !$0.hasPrefix("-") } ?? false
      let settings = try AgentSettings(isFile ? ["--config"] + words : words)
      _ = try AgentCommand.parse(settings.words)
      for warning in settings.warnings { try StandardOutput.say("Warning: \(warning).") }
      var lines = settings.all.flatMap { setting in setting.values.map { [setting.name, $0, "from \(setting.source)"] }
      }
      if try EnvironmentVariables().value(KeySource.variable) != nil {
        lines.append(["key", "(not shown)", "from \(KeySource.variable)"])
      }
      try StandardOutput.say(MemberTableFormatter.aligned(lines))
    }
  }

  struct Options: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print all settings of an agent as a table: option, environment variable, default, meaning.")

    func run() throws { try StandardOutput.say(AgentOption.table) }
  }
}

struct ReloadCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reload",
    abstract: "Reload an agent's configuration.",
    discussion: """
      Tags, metadata and the log level change at once. The output lists the changes that need a restart. An invalid \
      file changes nothing. SIGHUP also reloads the file. Needs the agent's token.

        shoal reload
      """)

  @OptionGroup var agent: AdminOptions

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let report = try await agent.ask("to reload", timeout: .seconds(15)) { client in try await client.reload() }
    try StandardOutput.say(report, asJSON: json, or: report.sentence)
  }
}

struct TagsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tags",
    abstract: "Change an agent's tags, which all members see.",
    discussion: """
      KEY=VALUE sets a tag, and KEY= removes it. Other tags are kept. A restart or a reload restores the configured \
      tags, except those that were last changed with --persist. Needs the agent's token.

        shoal tags role=db zone=
      """)

  @OptionGroup var agent: AdminOptions

  @Argument(help: ArgumentHelp("A tag to set. An empty value removes the tag.", valueName: "key=value"))
  var tags: [TagOption]

  @Flag(help: "Keep these changes through reloads and restarts. The agent needs --data-dir.")
  var persist = false

  @Flag(help: "Print JSON.")
  var json = false

  func run() async throws {
    let changes = Dictionary(tags.map { ($0.name, $0.value) }, uniquingKeysWith: { $1 })
    let report = try await agent.ask("to change its tags", timeout: .seconds(15)) { client in
      try await client.setTags(changes, persists: persist)
    }
    let all = report.tags.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: " ")
    try StandardOutput.say(report, asJSON: json, or: "\(report.name) has the tags: \(all.isEmpty ? "none" : all)")
  }
}
#endif
