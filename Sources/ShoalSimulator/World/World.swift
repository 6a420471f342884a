public import ShoalCore
import ShoalSecurity

/// Runs any number of nodes in virtual time, on one thread. The nodes have the engine of real ones; the network is
/// simulated.
///
/// Commands such as `crash` act at the present moment, and `run` lets time pass:
///
/// ```swift
/// let world = World(seed: 7)
/// world.start(20)
/// world.run(until: \.isOneView, limit: .seconds(30))
/// world.crash("node-3")
/// world.run(until: { $0.everyone(holds: "node-3", as: .dead) }, limit: .seconds(60))
/// ```
///
/// To schedule faults beforehand, see `schedule(_:)` and `Fault`. To run your own code, see `onEvent` and `after`.
///
/// One random seed and one sequence of commands always give the same bytes, which `traceHash` shows. Checkers watch
/// every event, and put what they find into `violations`.
public final class World {
  /// The random seed, which decides everything random in the world.
  public let seed: UInt64
  let checks: Checks

  var clock = SimulationClock.origin
  var queue = SimulationEventQueue()
  var network: SimulatedNetwork
  var pool = SimulatedPacketPool()
  var links = SimulatedConnectionTable()
  var outbox = Outbox()
  var messageChecker = MessageChecker()
  var broadcastChecker = BroadcastChecker()
  var orderChecker = TotalOrderChecker()
  var gapTolerance = TotalOrderGapTolerance()
  /// The messages that nodes send each other all the time; nil for none.
  var messageTraffic: SimulatedMessageWorkload?
  package var configuration: CoreConfiguration
  private var identities: PRNG
  var sealing: SimulationEncryptionKeys
  var forger: SimulatedPacketForger
  /// Buffer in which a datagram is sealed before it is sent.
  var scratch: [UInt8] = []
  /// Buffer in which a datagram of a later version is written before it is sealed.
  var laterBytes: [UInt8] = []
  /// Member records that all nodes share, to save memory.
  private let interner = MemberRecordInterner()

  var machines: [SimulatedMachine] = []
  /// Every process that ever ran, in the order of their start.
  package internal(set) var nodes: [SimulatedNode] = []
  // Index in `machines` of the latest machine of each name. Never iterated, since the order of dictionaries differs
  // between runs.
  var machineByName: [String: Int32] = [:]
  /// Whether a process that restarts on another machine finds its old disk there.
  var disksMove = false
  /// Names of the machines that have lost a disk.
  var wiped: Set<String> = []
  /// When the quorum's only voter lost its state file, and with it the partition map; nil if it has not.
  var mapLostAt: Duration?
  /// Names of the members that an operator has evicted, also after their processes had ended.
  var evicted: Set<String> = []
  var nodeByID: [NodeID: Int32] = [:]

  var trace = DeterminismTraceHash()
  package var log = SimulationEventLog()
  var safety = SafetyChecks()
  var deliveries = UpdateDeliveryChecker()
  var tally = DistinctViewCounter()
  var seals = EncryptionChecker()
  var departures: [Departure] = []
  /// With a quorum: the member that coordinated under each epoch. Never iterated, since the order of dictionaries
  /// differs between runs.
  var quorumEpochs: [UInt64: NodeID] = [:]
  // The index in `departures` of each process that has departed. Never iterated, since the order of dictionaries
  // differs between runs.
  var departureOf: [Int32: Int] = [:]
  /// Counts of the faults so far, and of the members' reactions.
  public internal(set) var faults = FaultCounts()
  /// How many connections all processes have begun to open.
  package internal(set) var dialCount = 0
  /// The measurement; nil until `beginMeasuring`.
  package var measurement: SimulationMeasurements?
  /// The details for pictures; nil until `beginRecording`.
  package internal(set) var recording: SimulationRecording?
  /// Records which step has led to which; nil unless a benchmark asks for it.
  package var causes: CausalLog?
  /// Called now and then while time passes, to show progress. It must not change the world.
  package var onProgress: ((World) -> Void)?

  /// The index of the first node whose view the next checkpoint compares.
  var nextChecked = 0

  /// All faults that were ever scheduled, by their number.
  var scheduled: [ScheduledFault] = []
  /// Scheduled faults below this number do not begin any more, since `healEverything` was called later.
  var ordersOver: Int32 = 0
  var active: [ActiveFault] = []
  var forgeries: [ActivePacketForgeryFault] = []
  var rotations: [SimulatedKeyRotation] = []
  private var nextFault = 0
  var lastDisturbance: Instant?
  /// When a fault last began or ended that can make healthy members look dead, such as a split. Evenly spread loss does
  /// not count.
  var lastSplit: Instant?

  /// Names of nodes of which at least one stays a member: a fault that would end the last one does nothing. Default
  /// none. Name the seed nodes here, since newcomers could never join without any.
  public var keepsOneOf: [String] = []
  /// Names of nodes that never coordinate. Applies to processes that start after the change.
  public var notEligible: Set<String> = []

  /// Names of nodes that are declared workers. Applies to processes that start after the change.
  package var workers: Set<String> = []
  /// Whether processes that start from now on keep a log of observations, as real ones do.
  package var keepsObservations = false

  /// Your own components, of which each process that starts from now on gets a copy. Default none.
  public var components: [any Component] = []

  /// Whether processes that start from now on keep the state of coordination and components over restarts. Default
  /// true.
  public var keepsState = true

  // MARK: The user's own code

  /// Called with each event of each node, in the order of publishing, and between two steps of the world. The events
  /// are those of `Mesh.events` in a service. The closure may call any method of the world, except those that let time
  /// pass.
  public var onEvent: ((_ world: World, _ node: String, _ event: MeshEvent) -> Void)?
  var unobserved: [(node: String, event: MeshEvent)] = []

  /// Called with each value that a component passes to `context.emit`, between two steps of the world. The closure may
  /// call any method of the world, except those that let time pass.
  public var onResult: ((_ world: World, _ node: String, _ result: any Sendable) -> Void)?
  var unreported: [(node: String, result: any Sendable)] = []

  /// Called with each message that a node gets from `send` or `request`, between two steps of the world. The returned
  /// bytes answer a request; nil gives no answer. The closure may call any method of the world, except those that let
  /// time pass.
  public var onMessage: ((World, NodeMessage) -> [UInt8]?)?
  var unhandled: [SimulatedArrivedMessage] = []
  /// Requests that wait for their answers, by asker and number. Never iterated, since the order of dictionaries differs
  /// between runs.
  var awaited: [SimulatedPendingRequest.Key: SimulatedPendingRequest] = [:]
  private var actions: [(World) -> Void] = []

  /// Rises with each event and each change of a view at any node. `run(until:)` then checks its condition again.
  var viewVersion: UInt64 = 0
  /// How many events, such as packets and wake-ups, the world has handled.
  public private(set) var eventsHandled: UInt64 = 0

  /// Whether checkers watch that the nodes of a world keep the rules of the protocol.
  public enum Checks: Sendable, Hashable {
    /// Checks of every event, and of up to eight views a second. Memory grows with the square of the nodes.
    case all
    /// No checks, for large worlds and measurements.
    case off
  }

  /// How datagrams and streams are encrypted.
  public enum Sealing: Sendable, Hashable, CaseIterable {
    /// With the encryption of real nodes: replay windows, challenges and handshakes included. For small worlds.
    case real
    /// Without encryption. The world only counts the bytes that encryption adds, and refuses packets that real nodes
    /// could not decrypt.
    case counted
  }

  /// How often `run(until:)` checks its condition when no view changes.
  static let tick = Nanoseconds.milliseconds(100)
  static let checkpointInterval = Nanoseconds.seconds(1)
  /// For this time after a fault that can make healthy members look dead, it is no violation to declare them dead.
  static let calmAfter = Nanoseconds.seconds(60)

  /// Makes a world without nodes.
  ///
  /// - Parameters:
  ///   - seed: the random seed, which decides identities, latencies, losses and every node's own randomness.
  ///   - configuration: the settings of every node that starts from now on. Must be valid.
  ///   - sealing: default `.counted`; campaigns use `.real`.
  public init(
    seed: UInt64, configuration: CoreConfiguration = .lan, network conditions: NetworkConditions = .lan,
    checks: Checks = .all, sealing: Sealing = .counted
  ) {
    self.seed = seed
    self.configuration = configuration
    self.checks = checks
    network = SimulatedNetwork(conditions, seed: StableHash.combine(seed, 1))
    identities = PRNG(seed: StableHash.combine(seed, 2))
    self.sealing = SimulationEncryptionKeys(sealing, seed: StableHash.combine(seed, 3))
    forger = SimulatedPacketForger(seed: StableHash.combine(seed, 4))
    if checks == .all { queue.add(.checkpoint, at: clock + Self.checkpointInterval) }
  }

  // MARK: Getters

  /// Virtual time since the simulated world began.
  public var now: Duration { SimulationClock.elapsed(at: clock) }
  /// A hash over every byte that was delivered and every event that was published, with time and receiver.
  public var traceHash: UInt64 { trace.hash }
  /// The violations that checkers have found so far, earliest first; at most 64 are kept.
  public var violations: [Violation] { safety.violations }
  /// The present conditions of the network, without the effects of faults on links.
  public var conditions: NetworkConditions { network.conditions }

  // MARK: Letting time pass

  /// Lets `span` of virtual time pass.
  public func run(for span: Duration) {
    tellObserver()
    let end = clock + Nanoseconds(span)
    while step(dueBy: end) {}
    clock = end
  }

  /// Lets time pass until `condition` holds. The condition is checked whenever a view has changed, and every 100 ms.
  ///
  /// - Returns: the time that has passed; nil when `limit` passed first.
  @discardableResult
  public func run(until condition: (World) -> Bool, limit: Duration) -> Duration? {
    tellObserver()
    let start = clock
    let end = clock + Nanoseconds(limit)
    if condition(self) { return .zero }
    while clock < end {
      let seen = viewVersion
      let nextLook = min(end, clock + Self.tick)
      var isStillGoing = true
      while viewVersion == seen, isStillGoing { isStillGoing = step(dueBy: nextLook) }
      if viewVersion == seen { clock = nextLook }
      if condition(self) { return .nanoseconds(Int64(clock.since(start))) }
    }
    return nil
  }

  /// Lets time pass until `time` since the world began. Does nothing when that is in the past.
  public func run(to time: Duration) {
    if time > now { run(for: time - now) }
  }

  /// Runs an action after `span`, between two steps of the world.
  public func after(_ span: Duration, _ action: @escaping (World) -> Void) {
    queue.add(.action(Int32(actions.count)), at: clock + Nanoseconds(span))
    actions.append(action)
  }

  /// Handles the next event if it is due; false when there is none.
  private func step(dueBy limit: Instant) -> Bool {
    guard let (instant, event, order) = queue.popFirst(dueBy: limit) else { return false }
    clock = instant
    // Checkpoints do not count, so that runs with and without checkers handle equal numbers of events.
    if case .checkpoint = event {} else { eventsHandled += 1 }
    causes?.begin(event, order: order, in: self)
    handle(event)
    if checks == .all { checkUpdateDeliveries() }
    causes?.end(in: self)
    if eventsHandled % 4_096 == 0 { onProgress?(self) }
    if !unobserved.isEmpty || !unhandled.isEmpty || !unreported.isEmpty { tellObserver() }
    return true
  }

  /// Calls `onEvent`, `onResult` and `onMessage` with all that they have not seen yet.
  private func tellObserver() {
    while !unobserved.isEmpty || !unhandled.isEmpty || !unreported.isEmpty {
      for (node, result) in exchange(&unreported, with: []) { onResult?(self, node, result) }
      let events = unobserved
      unobserved.removeAll()
      for (node, event) in events { onEvent?(self, node, event) }
      let messages = unhandled
      unhandled.removeAll()
      for message in messages { handle(message) }
    }
  }

  func perform(_ action: Int32) {
    // Keep the action's place in the list, so that the numbers of other actions stay the same.
    let body = actions[Int(action)]
    actions[Int(action)] = { _ in }
    body(self)
  }

  // MARK: Processes

  /// Starts a process on a machine. The process does nothing before it is told to join.
  func launch(on machine: Int32) -> SimulatedNode {
    let place = machines[Int(machine)]
    let identity = LocalMemberInfo(
      id: NodeID(drawnFrom: &identities), name: place.name, endpoint: place.endpoint, salt: identities.next(),
      tags: network.tags(of: machine), metadata: place.metadata, versions: place.build.versions)
    var configuration = configuration
    if place.build == .plain { configuration.features = [] }
    if notEligible.contains(place.name) { configuration.coordination.isEligible = false }
    if workers.contains(place.name) { configuration.coordination.role = .worker }
    let node = SimulatedNode(
      index: Int32(nodes.count), machine: machine, identity: identity, configuration: configuration,
      seed: identities.next(), interner: interner, memory: remembered(on: machine),
      components: restoredComponents(on: place),
      states: keepsState ? place.states : nil, clock: place.clock, at: clock)
    node.build = place.build
    if keepsObservations { node.observations = ObservationLog() }
    node.keyGeneration = sealing.accepted.lowerBound
    node.sealed = sealing.makeSealed(identity.id, salt: identity.salt)
    nodes.append(node)
    nodeByID[node.id] = node.index
    recording?.started(node, at: clock)
    gapTolerance.disturb(at: clock)
    node.core.perform(
      .subscribe(SimulatedMessageWorkload.subscribed, gained: []), now: node.now(at: clock), into: &outbox)
    machines[Int(machine)].process = node.index
    machines[Int(machine)].isPowered = true
    if checks == .all {
      safety.addNode(hasQuorum: configuration.coordination.quorum != .none || components.electionName != nil)
    }
    return node
  }

  private func restoredComponents(on machine: SimulatedMachine) -> [any Component] {
    components.map { component in
      let (name, needsStateFile) = (type(of: component).name, type(of: component).needsStateFile)
      precondition(keepsState || !needsStateFile, "the component \(name) needs a disk; set keepsState")
      var component = component
      do { if keepsState { try component.restore(log: machine.states[name]?.log ?? []) } } catch {
        preconditionFailure("the component \(name) cannot start at \(machine.name), with seed \(seed): \(error)")
      }
      return component
    }
  }

  /// The coordination state that a new process finds in its state file; nil when nothing is kept.
  private func remembered(on machine: Int32) -> DurableVoteState? {
    guard keepsState else { return nil }
    if machines[Int(machine)].memory == nil { machines[Int(machine)].memory = DurableVoteState() }
    return machines[Int(machine)].memory
  }

  func drawSalt() -> UInt64 { identities.next() }

  func drawFaultID() -> FaultID {
    nextFault += 1
    return FaultID(raw: nextFault)
  }
}
