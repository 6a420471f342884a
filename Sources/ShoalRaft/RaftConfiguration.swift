public import Shoal

/// The settings of a Raft group. Give all members the same values.
public struct RaftConfiguration: Sendable {
  /// The names of the 1 to 9 members that found the group. All of them must run for the first election. Afterwards the
  /// log says which members vote, and these names only help a new member to find the leader.
  public var initialVoters: Set<String>
  /// The time between the leader's heartbeats. Default 100 ms, 10 ms to 1 min. A voter that misses one probes the leader.
  public var heartbeatInterval: Duration = .milliseconds(100)
  /// A voter starts an election after one to two times this silence. Default 1 s, from three heartbeats to 10 min. Keep it
  /// well above a round trip plus a disk sync.
  public var electionTimeout: Duration = .seconds(1)
  /// The growth of the log, in bytes, after which a snapshot replaces it. Default 4 MiB. If the last snapshot is larger,
  /// its size counts instead.
  public var snapshotThreshold: Int = 4 << 20
  /// The most bytes of entries in one message; a longer entry travels alone. Default 256 KiB, at most 512 KiB. Eight
  /// batches can be on their way to a follower.
  public var batchSize: Int = 256 << 10
  /// Encodes commands and outputs. Default JSON. It must be able to read all that the group has stored.
  public var serializer: any MessageSerializer = JSONMessageSerializer()
  /// Has no effect.
  @available(*, deprecated, message: "planted bugs are patches in Tests/Support/PlantedBugs")
  @_spi(Testing) public var plantedBug: RaftBug?

  /// Creates the default settings.
  public init(initialVoters: Set<String>) { self.initialVoters = initialVoters }

  func validate(name: String, version: Int) throws(RaftError) {
    func require(_ condition: Bool, _ setting: String, _ value: Any, _ rule: String) throws(RaftError) {
      guard condition else { throw RaftError(.invalidConfiguration, "\(setting) is \(value), but must be \(rule)") }
    }
    try require(
      (1...48).contains(name.count)
        && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) },
      "the state machine's name", "\"\(name)\"", "1 to 48 ASCII letters, digits, -, _ or .")
    try require(
      (1...VoterList.limit).contains(initialVoters.count)
        && initialVoters.allSatisfy { (1...64).contains($0.utf8.count) },
      "initialVoters", initialVoters.sorted(), "1 to \(VoterList.limit) member names")
    try require(
      heartbeatInterval >= .milliseconds(10) && heartbeatInterval <= .seconds(60), "heartbeatInterval",
      heartbeatInterval, "10 ms to 1 min")
    try require(
      electionTimeout >= heartbeatInterval * 3 && electionTimeout <= .seconds(600), "electionTimeout", electionTimeout,
      "three heartbeats to 10 min")
    try require((0...Int(Int32.max)).contains(version), "machineVersion", version, "0 to \(Int32.max)")
    try require(snapshotThreshold > 0, "snapshotThreshold", snapshotThreshold, "positive")
    try require((1...512 << 10).contains(batchSize), "batchSize", batchSize, "1 byte to 512 KiB")
  }
}
