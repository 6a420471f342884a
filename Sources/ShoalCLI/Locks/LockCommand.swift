#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin
import ShoalInput
import ShoalOptions

struct LockCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lock",
    abstract: "Run a command while holding a cluster-wide lock.",
    discussion: """
      Exits with the command's status, or with 75 if the lock was not free in time. Signals are forwarded to the \
      command. $SHOAL_TOKEN holds a fencing token, which is higher than that of every earlier lock holder. If the lock \
      cannot be renewed, the command gets SIGTERM, then SIGKILL before another machine can take the lock. An exit \
      status of 0 then becomes 75. Needs the agent's access token.

        shoal lock deploy -- ./deploy.sh
        shoal lock deploy --wait 0 -- ./deploy.sh || echo "another machine deploys"
      """)

  @OptionGroup var agent: AdminOptions

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "How long to wait for the lock or for an unreachable agent; default: no limit, if the agent answers the first request.",
      valueName: "seconds"), transform: UnitParser.seconds)
  var wait: Double?

  @OptionGroup var lock: LockArguments

  func validate() throws {
    if let wait, !(0...1e9).contains(wait) { throw ValidationError("--wait is \(wait); give 0 to 1000000000 seconds.") }
  }

  func run() async throws {
    let length = wait.map { Duration.seconds($0) }
    var wait = LockWait(length, forAgent: length ?? .zero)
    let ending = try await HeldLock.holding(lock.name, for: lock, at: agent, within: &wait) { held in
      try await held.run(lock.command)
    }
    guard let ending else {
      let holder = (try? await agent.client(timeout: .seconds(2)).holder(ofLock: lock.name))?.sentence ?? ""
      throw CommandFailure("The lock \(lock.name) is held by another client.\(holder)", status: .lockTaken)
    }
    ending.exit()
  }
}

/// The name, the lease and the command of `shoal lock` and `shoal once`.
struct LockArguments: ParsableArguments {
  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "How long the lock stays taken if this machine dies: 2 to 86400; default: 30. The lock survives an agent outage of up to 40 % of this time.",
      valueName: "seconds"), transform: UnitParser.seconds)
  var lease = 30.0

  @Argument(help: "The lock's name, the same on all machines; up to 500 bytes.")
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
#endif
