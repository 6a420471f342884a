package import ShoalCore
import ShoalSecurity

/// One simulated process: a node, and the state that the driver of a real node keeps.
package final class SimulatedNode {
  package let index: Int32
  package let name: String
  package let id: NodeID
  let machine: Int32
  /// The seeds that the node joined through.
  var seeds: [SeedAddress] = []
  /// The node itself: the code that real processes run, too.
  package internal(set) var core: Node<Engine>
  package var engine: Engine {
    _read { yield core.engine }
    _modify { yield &core.engine }
  }
  package internal(set) var state = SimulatedProcessState.running
  package internal(set) var traffic = Traffic()
  /// What the process has seen; nil unless the world keeps observations.
  var observations: ObservationLog?

  var clock = SimulatedMachineClock()
  /// Encrypts and decrypts the node's datagrams; nil where encryption is only simulated.
  var sealed: SealedDatagram?
  /// The generation of the cluster key that the node encrypts with.
  var keyGeneration = 0
  var build = Build.current
  /// The salt under which the node encrypts its datagrams.
  var salt: UInt64
  /// The time of the next wake-up, in simulated time. All other wake-ups in the queue are stale.
  var scheduledWake: Instant?
  /// The simulated connection behind each stream of the node. Never iterated, since the order of dictionaries differs
  /// between runs.
  var links: [StreamID: SimulatedConnectionID] = [:]
  private var nextInbound: UInt64 = 2
  /// How many of the node's rerouted publications are already counted in `World.faults`.
  var reroutedSeen: UInt64 = 0
  /// The next message number: even, as for application messages of a real node.
  private var nextMessage: UInt64 = 2
  /// The epoch of the last totally ordered publication that the node received; nil when there was none since the node
  /// last missed some.
  var orderEpoch: UInt64?
  /// Salts of senders that have answered a challenge, by the sender's handle (half of its ID). Only for simulated
  /// encryption. Never iterated, since the order of dictionaries differs between runs.
  var proven: [UInt64: UInt64] = [:]
  /// When the process crashed or stopped; nil while it runs.
  var endedAt: Instant?

  // MARK: Faults of the process

  /// Whether the whole machine is stopped, so that its kernel does not answer either.
  var isFrozen = false
  /// Whether the process has left after it had handed all its partitions to other members.
  var hasHandedOver = false
  /// Whether all that the process sends and receives waits until a fault ends, while the process runs.
  var isBlocked = false
  /// Whether what the process should receive waits until a fault ends, while the process runs and sends.
  var isStarved = false
  /// When the present pause, freeze, block or starvation began.
  var impairedSince: Instant?
  /// When the process last recovered, for instance from a pause; nil if it never had to.
  var recoveredAt: Instant?
  /// How late the process handles every event.
  var delay: Nanoseconds = 0
  /// Events that have arrived and wait for the process.
  var backlog: [SimulatedEvent] = []
  /// Bytes that the datagrams of `backlog` occupy in the receive buffer.
  var buffered = 0
  /// Size of the receive buffer, in bytes. Datagrams that do not fit are lost.
  var receiveBuffer = SimulatedSocketBuffer.bytes
  /// States of components that the simulated disk has not written yet.
  var unwritten: [ComponentStateChange] = []
  /// Datagrams that wait until output is no longer blocked.
  var unsent: [SimulatedPacketID] = []

  // MARK: State that checkers need

  /// How this node counts when the world compares the views of all nodes.
  var standing = ConvergenceCheckRole.absent
  /// When `standing` last changed. For a running member, this is the last change of its view.
  var standingSince = Instant.zero
  /// When the process had the whole member list; nil until then, and in a world without checks.
  var listedAt: Instant?
  /// How many events the node has published.
  var eventsPublished: UInt64 = 0
  var packetsReceived: UInt64 = 0
  /// When the node was first seen to coordinate without a majority of the voters within reach; nil when it does not.
  /// Checked at checkpoints.
  var inMinoritySince: Instant?

  /// Maximum number of datagrams that wait while output is blocked. Further ones are lost.
  static let unsentLimit = 4_096

  init(
    index: Int32, machine: Int32, identity: LocalMemberInfo, configuration: CoreConfiguration, seed: UInt64,
    interner: MemberRecordInterner, memory: DurableVoteState?, components: [any Component],
    states: [String: PersistedComponentData]?, clock: SimulatedMachineClock, at instant: Instant
  ) {
    self.clock = clock
    self.index = index
    self.machine = machine
    name = identity.name
    id = identity.id
    salt = identity.salt
    let engine = Engine(
      identity: identity, configuration: configuration, randomSeed: seed, interner: interner,
      memory: memory, election: components.electionName, now: clock.now(at: instant))
    core = Node(
      engine, identity: identity.id, configuration: configuration.messaging, randomSeed: StableHash.combine(seed, 5),
      components: components, states: states)
  }

  /// Makes a message of the application, with the node's next message number.
  func draft(_ kind: MessageKind, request: UInt64 = 0, _ payload: [UInt8]) -> Message {
    defer { nextMessage += 2 }
    return Message(
      kind, number: nextMessage, correlation: CorrelationID(high: id.high, low: nextMessage), request: request,
      payload: payload)
  }

  /// Returns the ID for the next accepted stream. IDs of accepted streams are even, as in real nodes.
  func drawInboundStream() -> StreamID {
    defer { nextInbound += 2 }
    return StreamID(nextInbound)
  }

  func now(at instant: Instant) -> Now { clock.now(at: instant) }

  /// Whether the node would act as coordinator if it ran now. It may be paused.
  func holdsTerm(at instant: Instant) -> Bool { engine.isCoordinator(at: clock.now(at: instant).monotonic) }

  /// Whether the node coordinates, by its own account and clock.
  func isCoordinator(at instant: Instant) -> Bool {
    isAdmitted && engine.isCoordinator(at: clock.now(at: instant).monotonic)
  }

  /// Whether all input waits for the process, because it is paused or cannot read.
  var holdsInput: Bool { state == .paused || isBlocked || isStarved }

  /// Whether the process is too impaired to answer in time, or was so within `span`.
  func isImpaired(at now: Instant, within span: Nanoseconds) -> Bool {
    if state == .paused || isBlocked || isStarved || delay > 0 { return true }
    return recoveredAt.map { now.since($0) < span } ?? false
  }

  /// Whether the process runs as a member, so that its view should be right.
  package var isAdmitted: Bool { state == .running && engine.phase == .admitted }
}

/// The state of a simulated process.
package enum SimulatedProcessState: Hashable, Sendable {
  case running
  /// The process is paused, alone or with its whole machine. It comes back with all it knew.
  case paused
  /// The process ended without a goodbye to the other members.
  case crashed
  /// The process ended in order: it left, or was refused or replaced.
  case stopped
}

/// How a process counts when the views of all nodes are compared.
enum ConvergenceCheckRole: Equatable {
  /// The process does not run, or is leaving.
  case absent
  /// The process is paused. Other members may consider it alive or dead.
  case paused
  /// The process runs, but the cluster has not admitted it yet.
  case joining
  case admitted(fingerprint: UInt64, members: Int)
}
