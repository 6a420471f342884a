package import ArgumentParser
import Shoal

/// How a member takes part in coordination. To change these options, restart one member after the other.
package struct CoordinationOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Which member coordinates: oldest, highestID, lowestID or rendezvous=KEY. The policy of most agents holds.",
      valueName: "policy")
  )
  package var policy = PolicyOption(policy: .oldest)

  @Option(
    name: .customLong("voter"), parsing: .singleValue,
    help: ArgumentHelp(
      "Name of a member that votes. A coordinator then needs a majority of the voters; repeatable.",
      valueName: "name"))
  package var voters: [String] = []

  @Option(
    help: ArgumentHelp(
      "Number of votes, given to the first members that join. A coordinator needs a majority of them. Until all of them know of one, start no more agents than this.",
      valueName: "1...\(Quorum.seatLimit)"))
  package var expectedSize: Int?

  @Option(
    help: ArgumentHelp(
      "With --voter or --expected-size: seconds for which a coordinator may act without its voters, 0.2 to 60. Default 2.",
      valueName: "seconds"))
  package var lease: Double?

  @Option(
    name: .customLong("state"),
    help: ArgumentHelp(
      "File for what coordination must not forget over restarts. Each agent needs its own; it is created if it does not exist.",
      valueName: "path"))
  package var stateFile: String?

  package init() {}

  package func validate() throws {
    if !voters.isEmpty, expectedSize != nil {
      throw ValidationError(
        "--voter and --expected-size exclude each other; name the voters, or let the first members vote.")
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
    guard expectedSize.map({ (1...Quorum.seatLimit).contains($0) }) ?? true else {
      throw ValidationError("--expected-size is \(expectedSize ?? 0); give 1 to \(Quorum.seatLimit).")
    }
  }

  func apply(to configuration: inout MeshConfiguration) {
    configuration.stateFile = stateFile
    configuration.coordination.policy = policy.policy
    if let lease { configuration.coordination.leaseTime = .seconds(lease) }
    if !voters.isEmpty { configuration.coordination.quorum = .voters(Set(voters)) }
    if let expectedSize { configuration.coordination.quorum = .expectedSize(expectedSize) }
  }
}
