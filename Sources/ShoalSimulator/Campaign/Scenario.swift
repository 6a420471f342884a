public import ShoalCore
public import ShoalStore

/// A simulated run with faults: the nodes, their configuration, the network, and what happens when. It is generated
/// from a random seed, or written by hand.
///
/// ```swift
/// let scenario = Scenario(
///   seed: 1, nodes: 8,
///   faults: [
///     .at(.seconds(10), .crash("node-3")),
///     .from(.seconds(12), for: .seconds(5), .loss(.all, percent: 30)),
///   ])
/// let outcome = scenario.run()
/// ```
public struct Scenario: Sendable, Hashable {
  /// The random seed, which decides everything random in the scenario.
  public let seed: UInt64
  /// The number of nodes at the beginning.
  public let nodeCount: Int
  /// How many of the first nodes are seed nodes, through which all nodes join. Faults never end the last running seed
  /// node.
  public let seedCount: Int
  /// The settings of every node.
  public let configuration: CoreConfiguration
  /// Name of the nodes' configuration in reports: its preset with the changes, or "written" for a scenario that was
  /// written by hand.
  public let preset: String
  /// Network conditions while faults may happen. Afterwards, nothing is lost.
  public let conditions: NetworkConditions
  /// Whether datagrams are really encrypted.
  public let sealing: World.Sealing
  /// Virtual time in which faults may begin. Afterwards all faults end, and the cluster has to recover.
  public let length: Duration
  /// The kinds of fault that a random scenario may use; empty for a scenario that was written by hand.
  public let allowed: [FaultKind]
  /// All faults, sorted by their start.
  public let faults: [ScheduledFault]
  /// Whether processes keep their coordination state over restarts.
  public let keepsState: Bool
  /// Random messages that nodes send each other while faults may happen; nil for none.
  public let messages: MessageLoad?
  /// Nodes that are configured never to coordinate.
  public let notEligible: [String]
  /// How keys are placed on the members; nil when they are not placed.
  public var placement: PlacementConfiguration?

  /// Time limit for all members to have the same view after all faults have ended. A member that was cut off repeatedly
  /// may first have to show a stable connection for 300 s.
  static let healedLimit = Duration.seconds(420)
  /// Virtual time without faults before the final checks, so that the last suspicions end. They last longer without the
  /// feature `shortWindow`. `ScenarioRun` adds the lifetime of tombstones (records of gone members) if it is short.
  var quietTime: Duration { holdsClassicWindows ? .seconds(60) : .seconds(20) }

  private var holdsClassicWindows: Bool {
    !configuration.features.contains(.shortWindow) || allowed.contains(.upgrade)
      || faults.contains { if case .upgrade = $0.fault { true } else { false } }
  }

  /// Longest lifetime of tombstones (records of gone members) for which a scenario waits at its end. If they live
  /// longer, their removal is not checked.
  static let awaitedLifetime = Duration.seconds(120)
  /// The steady rate of updates amid which a third of the scenarios that may change tags play for up to 20 s.
  var background: (updatesPerSecond: Int, time: Range<Duration>)? {
    var random = PRNG(seed: StableHash.combine(seed, 14))
    guard allowed.contains(.changeTags), random.below(3) == 0 else { return nil }
    let start = length * random.below(4) / 5
    return (5 + random.below(56), start..<min(length, start + .seconds(20)))
  }

  /// The unit in which campaigns give the length of a scenario.
  public static let tick = Duration.milliseconds(100)

  /// Makes a scenario whose faults are written by hand, not picked at random.
  public init(
    seed: UInt64, nodes: Int, seeds: Int = 1, configuration: CoreConfiguration = .lan,
    conditions: NetworkConditions = .lan, sealing: World.Sealing = .real, length: Duration = .seconds(60),
    keepsState: Bool = true, messages: MessageLoad? = nil, notEligible: [String] = [], faults: [ScheduledFault]
  ) {
    self.init(
      seed: seed, nodeCount: nodes, seedCount: seeds, configuration: configuration, preset: "written",
      conditions: conditions, sealing: sealing, length: length, allowed: [], keepsState: keepsState,
      messages: messages, notEligible: notEligible, faults: faults)
  }

  init(
    seed: UInt64, nodeCount: Int, seedCount: Int, configuration: CoreConfiguration, preset: String,
    conditions: NetworkConditions, sealing: World.Sealing, length: Duration, allowed: [FaultKind],
    keepsState: Bool, messages: MessageLoad?, notEligible: [String], faults: [ScheduledFault]
  ) {
    self.seed = seed
    self.nodeCount = nodeCount
    self.seedCount = seedCount
    self.configuration = configuration
    self.preset = preset
    self.conditions = conditions
    self.sealing = sealing
    self.length = length
    self.allowed = allowed
    self.keepsState = keepsState
    self.messages = messages
    self.notEligible = notEligible
    // The standard sort is stable, so faults of one instant keep the order in which they were written.
    self.faults = faults.sorted { $0.starts < $1.starts }
  }
}

extension Scenario: CustomStringConvertible {
  /// The options of the scenario, then its faults, one a line.
  public var description: String {
    (options + faults.map(\.description)).joined(separator: "\n")
  }

  /// The options of the scenario as lines of text, without the faults.
  public var options: [String] {
    let network =
      "latency \(SimulationClock.text(conditions.latency)) + \(SimulationClock.text(conditions.jitter)), loss \(conditions.lossPerMillion / 10_000) %, "
      + "duplicates \(conditions.duplicatePerMillion / 10_000) %, spikes \(conditions.spikesPerMillion / 10_000) %"
    let kinds = allowed.isEmpty ? "as written" : allowed.map(\.rawValue).joined(separator: " ")
    return [
      "\(nodeCount) nodes, \(seedCount) seeds, preset \(preset), tombstones "
        + "\(SimulationClock.text(configuration.membership.tombstoneLifetime)), \(SimulationClock.text(length)) of faults",
      "network: \(network)" + (conditions.topology.map { "; regions: \($0.summary)" } ?? ""),
      coordinationText,
      messages.map {
        "messages: one every \(SimulationClock.text($0.interval)) or many at once, up to \($0.largest) bytes"
      }
        ?? "no messages",
      placement.map { "placement: \($0.partitions) partitions, \($0.copies) copies" } ?? "no placement",
      "kinds of fault: \(kinds); \(faults.count) in all",
    ] + [backgroundText].compactMap(\.self)
  }

  private var backgroundText: String? {
    background.map { rate, time in
      "\(rate) updates a second from \(SimulationClock.text(time.lowerBound)) to \(SimulationClock.text(time.upperBound))"
    }
  }

  private var coordinationText: String {
    let coordination = configuration.coordination
    guard coordination.isEnabled else { return "no coordinator" }
    let quorum =
      switch coordination.quorum {
      case .none: "no quorum"
      case .voters(let names): "\(names.count) voters, lease \(SimulationClock.text(coordination.leaseTime))"
      case .expectedSize(let size): "\(size) seats, lease \(SimulationClock.text(coordination.leaseTime))"
      }
    return "coordinator: \(coordination.policy.name), \(quorum), \(keepsState ? "state files" : "no state files")"
      + (notEligible.isEmpty ? "" : ", never \(notEligible.joined(separator: " "))")
  }
}
