#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalOptions

struct DetachCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "detach",
    abstract: "Remove a stopped agent's ties to its cluster, so that it can join another one.",
    discussion: """
      Moves the agent's state file, store file and the files beside them into folders named FILE+detached-TIME, and \
      deletes no data. The agent then starts like a new one. To undo that, move the files back. Takes the agent's \
      configuration file, or its options.

        shoal detach /etc/shoal/agent.yaml
        shoal detach --data-dir /var/lib/shoal
      """)

  @Argument(parsing: .captureForPassthrough, help: "A YAML or JSON file, or any options of \"shoal agent\".")
  var words: [String] = []

  func run() throws {
    guard !words.contains("--help"), !words.contains("-h") else { throw CleanExit.helpRequest(Self.self) }
    let isFile = words.first.map { !$0.hasPrefix("-") } ?? false
    let member = try AgentCommand.parse(try AgentSettings(isFile ? ["--config"] + words : words).words).member
    guard let state = member.coordination.stateFile else {
      throw CommandFailure(
        "Give the agent's configuration file, or its --data-dir or --state. An agent without a state file forgets its cluster when it stops.",
        status: .wrongUse)
    }
    let storeFile = member.storeFile ?? member.coordination.dataDir.map { $0 + "/entries" }
    let result: DetachedMemberFiles
    do { result = try DetachedMemberFiles(stateFile: state, storeFile: storeFile, at: Date()) } catch {
      throw Agent.explained(error)
    }
    try StandardOutput.say(
      "The agent is detached from \(result.cluster.map { "the cluster \($0)" } ?? "its cluster"). Its files are in "
        + "\(result.folders.joined(separator: " and ")). It will start as a new member, with the seeds in its settings."
    )
  }
}
#endif
