#if Tools
import ArgumentParser
import Foundation
import Logging
import ShoalAdmin
import ShoalInput
import ShoalOptions

/// The program, with its subcommands and its exit status. Most subcommands have a file of their own.
@main
struct ShoalCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "shoal",
    abstract: "Cluster membership: see which members are alive, which are gone, and why.",
    discussion: """
      Generate a key, start an agent on every machine with another agent's address as its seed node, and query the \
      cluster:

        shoal keygen --out cluster.key
        shoal agent --name a --key-file cluster.key
        shoal agent --name b --key-file cluster.key --seed 10.0.0.5:7946
        shoal status
        shoal members
      """,
    version: VersionCommand.sentence,
    groupedSubcommands: [
      CommandGroup(
        name: "Basic",
        subcommands: [
          KeygenCommand.self, AgentCommand.self, MembersCommand.self, StatusCommand.self, MonitorCommand.self,
        ]),
      CommandGroup(
        name: "Membership",
        subcommands: [
          JoinCommand.self, LeaveCommand.self, EvictCommand.self, DetachCommand.self, WatchCommand.self,
          TagsCommand.self, MetadataCommand.self,
        ]),
      CommandGroup(
        name: "Leadership and maintenance",
        subcommands: [
          CoordinatorCommand.self, ElectCommand.self, AbdicateCommand.self, SafeCommand.self, DrainCommand.self,
          UndrainCommand.self, RecoverCommand.self,
        ]),
      CommandGroup(
        name: "Diagnosis",
        subcommands: [
          WhyCommand.self, IncidentCommand.self, PingCommand.self, RoundTripsCommand.self, TraceCommand.self,
          LogCommand.self,
        ]),
      CommandGroup(
        name: "Configuration", subcommands: [ConfigCommand.self, ReloadCommand.self, VersionCommand.self]),
      CommandGroup(
        name: "Messaging", subcommands: [SendCommand.self, BroadcastCommand.self, ListenCommand.self]),
      CommandGroup(
        name: "Store and lock",
        subcommands: [
          GetCommand.self, SetCommand.self, RemoveCommand.self, EntriesCommand.self, StoresCommand.self,
          TopicsCommand.self, LockCommand.self,
          OnceCommand.self, LocksCommand.self, PlacementCommand.self, ActorsCommand.self, BackupCommand.self,
          RestoreCommand.self,
        ]),
      CommandGroup(
        name: "Security",
        subcommands: [
          KeysCommand.self, AuthorityCommand.self, IdentitiesCommand.self, BanCommand.self, UnbanCommand.self,
          BansCommand.self,
        ]),
    ])

  static func main() async {
    ProcessMemory.shareHeap()
    var logFormat = AgentLog.Format.text
    do {
      // Swift reads the arguments from /proc, and its thread pool crashes without it.
      guard !CommandLine.arguments.isEmpty else { throw CommandFailure("Swift's runtime needs /proc; mount it.") }
      var words = Array(CommandLine.arguments.dropFirst())
      if let hint = ForeignSpelling.hint(for: words) ?? words.first.flatMap(correction) {
        throw CommandFailure(hint, status: .wrongUse)
      }
      if words.first == "agent" {
        if words == ["agent", "--help"] || words == ["agent", "-h"] { return try StandardOutput.say(AgentHelp.short) }
        SignalWatch.disarmHangUp()
        let settings = try AgentSettings(Array(words.dropFirst()))
        // The parser of the whole program would first inspect all other commands, which slows the start.
        if let agent = try? AgentCommand.parse(settings.words) {
          logFormat = agent.logFormat
          return try await agent.run(by: settings)
        }
        words = ["agent"] + settings.words
      }
      var command = try parseAsRoot(words)
      if var command = command as? any AsyncParsableCommand { try await command.run() } else { try command.run() }
    } catch {
      let status = status(of: error)
      let text = status == nil ? fullMessage(for: error) : "Error: \(error)"
      let code = status?.rawValue ?? exitCode(for: error).rawValue
      // Help and the version go to standard output. Other messages may quote names and arguments.
      guard code != 0, !text.isEmpty else { exit(withError: error) }
      StandardError.say(logFormat == .text ? text : logFormat.line(level: .critical, message: text))
      Foundation.exit(code)
    }
  }

  /// Returns advice for a word that is no command, but close to one.
  private static func correction(of word: String) -> String? {
    guard word != "agent", word != "help", !word.hasPrefix("-") else { return nil }
    let names = configuration.subcommands.flatMap { [$0._commandName] + $0.configuration.aliases }
    guard !names.contains(word), let name = SpellingSuggestion.nearest(to: word, among: names) else { return nil }
    return "There is no command \"\(word)\"; did you mean \"shoal \(name)\"?"
  }

  /// The exit status for an error that has one of its own.
  private static func status(of error: any Error) -> ExitStatus? {
    if let failure = error as? CommandFailure { return failure.status }
    guard let error = error as? AdminError else { return nil }
    if error.code == .notJoined { return .notJoined }
    return error.code == .invalidAddress || error.code == .noToken && !error.mayPass ? .wrongUse : nil
  }
}
#endif
