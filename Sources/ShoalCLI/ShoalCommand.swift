#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin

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
    subcommands: [
      AgentCommand.self, StatusCommand.self, SafeCommand.self, MembersCommand.self, MonitorCommand.self,
      WhyCommand.self, MetadataCommand.self, CoordinatorCommand.self, PlacementCommand.self, ActorsCommand.self,
      EntriesCommand.self, GetCommand.self, SetCommand.self, RemoveCommand.self, LockCommand.self, OnceCommand.self,
      TagsCommand.self, ReloadCommand.self, ConfigCommand.self, DrainCommand.self, UndrainCommand.self,
      BackupCommand.self, RestoreCommand.self, RecoverCommand.self, JoinCommand.self, DetachCommand.self,
      LogCommand.self,
      AbdicateCommand.self, ElectCommand.self, EvictCommand.self,
      SendCommand.self, BroadcastCommand.self, ListenCommand.self, PingCommand.self, RoundTripsCommand.self,
      TraceCommand.self, LeaveCommand.self,
      KeygenCommand.self, KeysCommand.self, AuthorityCommand.self, IdentitiesCommand.self, BanCommand.self,
      UnbanCommand.self, BansCommand.self, VersionCommand.self,
    ])

  static func main() async {
    ProcessMemory.shareHeap()
    do {
      var words = Array(CommandLine.arguments.dropFirst())
      var settings: AgentSettings?
      if words.first == AgentCommand.configuration.commandName {
        settings = try AgentSettings(Array(words.dropFirst()))
        words = words.prefix(1) + (settings?.words ?? [])
      }
      var command = try parseAsRoot(words)
      if let settings, let agent = command as? AgentCommand { return try await agent.run(by: settings) }
      if var command = command as? any AsyncParsableCommand { try await command.run() } else { try command.run() }
    } catch let failure as CommandFailure {
      StandardError.say("Error: \(failure)")
      Foundation.exit(failure.status.rawValue)
    } catch let error as AdminError where error.code == .notJoined {
      StandardError.say("Error: \(error)")
      Foundation.exit(ExitStatus.notJoined.rawValue)
    } catch let error as AdminError
      where error.code == .invalidAddress || error.code == .noToken && !error.mayPass
    {
      StandardError.say("Error: \(error)")
      Foundation.exit(ExitStatus.wrongUse.rawValue)
    } catch {
      // Help and the version go to standard output. Other messages may quote names and arguments.
      let (status, message) = (exitCode(for: error), fullMessage(for: error))
      guard !status.isSuccess, !message.isEmpty else { exit(withError: error) }
      StandardError.say(message)
      Foundation.exit(status.rawValue)
    }
  }
}
#endif
