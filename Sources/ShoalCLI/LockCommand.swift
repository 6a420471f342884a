import ArgumentParser
import Foundation
import ShoalAdmin

struct LockCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lock",
    abstract: "Run a command while no other machine runs one under the same lock.",
    discussion: """
      Ends with the command's exit status, or with 75 when the lock was not free in time. Signals go to the command, and $SHOAL_TOKEN has a number that \
      is higher than those of all holders before. When the lock cannot be prolonged, the command gets SIGTERM, and SIGKILL before others can have the \
      lock; its status 0 then becomes 75. Needs the agent's token.

        shoal lock deploy -- ./deploy.sh
        shoal lock deploy --wait 0 -- ./deploy.sh || echo "another machine deploys"
      """)

  @OptionGroup var agent: AdminOptions

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "How long to wait for other holders, and for an agent that is away; default: as long as it takes, if an agent answers at first.",
      valueName: "seconds"))
  var wait: Double?

  @OptionGroup var lock: LockArguments

  func validate() throws {
    if let wait, !(0...1e9).contains(wait) { throw ValidationError("--wait is \(wait); give 0 to 1000000000 seconds.") }
  }

  func run() async throws {
    let length = wait.map { Duration.seconds($0) }
    var wait = LockWait(length, forAgent: length ?? .zero)
    let ending = try await HeldLock.holding(lock.name, lease: lock.duration, at: agent, within: &wait) { held in
      try await held.run(lock.command)
    }
    guard let ending else { throw CommandFailure("Another holder has the lock \(lock.name).", status: .lockTaken) }
    ending.exit()
  }
}

/// The name, the lease and the command of `shoal lock` and `shoal once`.
struct LockArguments: ParsableArguments {
  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "How long others wait when this machine dies: 2 to 86400. The agent may be away for two fifths of it.",
      valueName: "seconds"))
  var lease = 30.0

  @Argument(help: "A name that all machines use for the same thing; up to 500 bytes.")
  var name: String

  @Argument(parsing: .postTerminator, help: "The command and its arguments, after \"--\".")
  var command: [String]

  var duration: Duration { .seconds(lease) }

  func validate() throws {
    guard !name.isEmpty, !command.isEmpty else {
      throw ValidationError("Give a name, and a command after \"--\", as in \"backup -- ./backup.sh\".")
    }
    guard (2...86_400).contains(lease) else {
      throw ValidationError("--lease is \(lease); give 2 to 86400 seconds.")
    }
  }
}
