#if Configuration
package import ArgumentParser
import Shoal
import ShoalInput

/// How a member takes part in coordination. To change these options, restart one member after the other.
package struct CoordinationOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Leader election policy: oldest, highestID, lowestID or rendezvous=KEY. If servers disagree, the most common policy applies.",
      valueName: "policy")
  )
  package var policy = CoordinatorPolicyOption(policy: .oldest)

  @Option(
    name: .customLong("voter"), parsing: .singleValue,
    help: ArgumentHelp(
      "Name of a voter; repeatable. The coordinator (leader) then needs a majority of the voters.",
      valueName: "name"))
  package var voters: [String] = []

  @Option(
    help: ArgumentHelp(
      "Number of voters; the first servers to join become voters. The coordinator needs a majority.",
      valueName: "1...\(Quorum.seatLimit)"))
  package var expectedSize: Int?

  @Option(
    help: ArgumentHelp(
      "With --voter or --expected-size: seconds that the coordinator may act without hearing from its voters, 0.2 to 60. Default 2.",
      valueName: "seconds"), transform: UnitParser.seconds)
  package var lease: Double?

  @Option(
    help: ArgumentHelp(
      "With --expected-size: seconds that a voter may be dead before its vote moves to another server, 1 to 86400. Default 15.",
      valueName: "seconds"), transform: UnitParser.seconds)
  package var voterTimeout: Double?

  @Flag(
    help:
      "With --expected-size: this server never returns after a graceful stop, so its vote ends then, even without a successor."
  )
  package var leaveForGood = false

  @Flag(
    help:
      "With --expected-size: without a spare server, move a vote to any agent with --expected-size, even one without a state file."
  )
  package var acceptAnySpare = false

  @Option(
    name: .customLong("data-dir"),
    help: ArgumentHelp(
      "Folder for all files of this agent; created if missing. Stands for --state FOLDER/state, and with --store-limit for --store-file FOLDER/entries.",
      valueName: "folder"))
  var namedDataDir: String?

  /// The data folder, without a slash at its end.
  package var dataDir: String? { namedDataDir.map { $0.count > 1 && $0.hasSuffix("/") ? String($0.dropLast()) : $0 } }

  @Option(
    name: .customLong("state"),
    help: ArgumentHelp(
      "File that keeps leader election state across restarts; created if missing. Each agent needs its own.",
      valueName: "path"))
  var namedStateFile: String?

  package var stateFile: String? { namedStateFile ?? dataDir.map { $0 + "/state" } }

  package init() {}

  package func validate() throws {
    if dataDir?.isEmpty == true { throw ValidationError("--data-dir is empty; name a folder.") }
    if !voters.isEmpty, expectedSize != nil {
      throw ValidationError(
        "--voter and --expected-size are mutually exclusive; name the voters, or let the first members vote.")
    }
    let names = Dictionary(grouping: voters, by: \.self)
    if let twice = names.first(where: { $0.value.count > 1 }) {
      throw ValidationError("The voter \"\(twice.key)\" is given twice; give each once.")
    }
    if let lease {
      guard (0.2...60).contains(lease) else { throw ValidationError("--lease is \(lease); give 0.2 to 60 seconds.") }
      guard !voters.isEmpty || expectedSize != nil else {
        throw ValidationError("--lease needs a quorum; give --voter or --expected-size, too.")
      }
    }
    if let voterTimeout {
      guard (1...86_400).contains(voterTimeout) else {
        throw ValidationError("--voter-timeout is \(voterTimeout); give 1 to 86400 seconds.")
      }
      guard expectedSize != nil else {
        throw ValidationError("--voter-timeout needs --expected-size; named voters stay.")
      }
    }
    for (option, isSet) in [("leave-for-good", leaveForGood), ("accept-any-spare", acceptAnySpare)]
    where isSet && expectedSize == nil {
      throw ValidationError("--\(option) needs --expected-size; give that too, or drop the option.")
    }
    guard expectedSize.map({ (1...Quorum.seatLimit).contains($0) }) ?? true else {
      throw ValidationError("--expected-size is \(expectedSize ?? 0); give 1 to \(Quorum.seatLimit).")
    }
  }

  func apply(to configuration: inout MeshConfiguration) {
    configuration.dataDirectory = dataDir
    configuration.stateFile = stateFile
    configuration.coordination.policy = policy.policy
    if let lease { configuration.coordination.leaseTime = .seconds(lease) }
    if let voterTimeout { configuration.coordination.voterTimeout = .seconds(voterTimeout) }
    configuration.coordination.leavesForGood = leaveForGood
    configuration.coordination.acceptsAnySpare = acceptAnySpare
    if !voters.isEmpty { configuration.coordination.quorum = .voters(Set(voters)) }
    if let expectedSize { configuration.coordination.quorum = .expectedSize(expectedSize) }
  }
}
#endif
