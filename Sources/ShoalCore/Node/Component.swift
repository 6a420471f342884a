/// Custom state machine that lives in each member beside membership, as broadcasts do.
///
/// A component learns which members come and go, talks to the component of the same name on other members, and asks to
/// be woken. It is a value without clocks, sockets, tasks or randomness of its own: `ComponentContext` provides them.
/// So the same calls lead to the same result. The code that runs in a service also runs in the simulator, under all of
/// its faults.
///
/// ```
/// member's view ── follow ──▶ ┌───────────┐ ── context.send ──▶ component of another member
/// other member ── receive ──▶ │ component │ ◀── finished ── what became of that message
/// time ──────────── wake ───▶ └───────────┘ ── context.wake(after:)
/// ```
/// All methods are called one after the other, on the event loop that runs the node: return quickly, and never block.
public protocol Component: Sendable {
  /// Names the component's messages: the same on every member, and different from that of other components; at most 200
  /// bytes.
  static var name: String { get }

  /// Restores the state that this component saved with `context.keep` before its process ended. Called before all other
  /// methods, if there is any state. Default: does nothing.
  mutating func restore(_ state: [UInt8])

  /// Handles a change in the cluster as this member sees it, such as a member that joined or died. `context.peers` has
  /// the other living members after the change.
  mutating func follow(_ event: MeshEvent, in context: inout ComponentContext)

  /// A message has come from the component of the same name on another member. Messages of one sender come in order,
  /// each once.
  mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext)

  /// Handles the outcome of a message that was sent with `context.send`. Called once for each. Default: does nothing.
  ///
  /// - Parameter message: the number that `send` returned.
  mutating func finished(
    _ message: UInt64, to receiver: NodeID, _ outcome: MessageOutcome, in context: inout ComponentContext)

  /// Does what is due at the time that this component has asked for with `context.wake(after:)`. Default: does nothing.
  mutating func wake(in context: inout ComponentContext)
}

extension Component {
  public mutating func restore(_ state: [UInt8]) {}

  public mutating func finished(
    _ message: UInt64, to receiver: NodeID, _ outcome: MessageOutcome, in context: inout ComponentContext
  ) {}

  public mutating func wake(in context: inout ComponentContext) {}
}

/// Component that saves single records, because its whole state is too large to write each time.
///
/// Its `finished` is called only for messages that may be lost. So receivers need not acknowledge its messages at once,
/// and do it with their next frame.
package protocol RecordKeeper: Component {
  /// Takes the records that this component had kept with `context.keep(_:under:)` before its process ended. Called
  /// after `restore(_:)`.
  mutating func restore(_ records: [[UInt8]: [UInt8]])
}

/// The voters of the quorum, as one member sees them. Each voter holds one vote (seat).
public struct SeatHolders: Sendable, Hashable {
  /// The living voters, which may include this member.
  public let living: [NodeID]
  /// Votes that a coordinator needs: more than half of all votes, including those of dead members.
  public let majority: Int
  /// Number of members with a vote, living or not.
  package let holderCount: Int

  package init(living: [NodeID], majority: Int, holderCount: Int) {
    self.living = living
    self.majority = majority
    self.holderCount = holderCount
  }
}

/// What a component knows and can do during a call.
public struct ComponentContext: RandomNumberGenerator, Sendable {
  /// NodeID of this member.
  public let nodeID: NodeID
  /// All other living members as this member sees them, sorted by NodeID.
  public package(set) var peers: [NodeID] = []
  /// The current term (its coordinator and epoch), as far as this member knows; nil while there is none.
  public package(set) var coordinator: Reign?
  /// The living voters, and how many votes a coordinator needs; nil without a quorum.
  public package(set) var seats: SeatHolders?

  /// Whether this member is the coordinator at this very moment. With a quorum, its lease must still last.
  package internal(set) var isCoordinating = false

  /// This machine's clock, in milliseconds since 1970. It may jump, and differs from other machines' clocks.
  package var wallMilliseconds: UInt64 = 0

  package var time = Instant.zero
  /// When the component is to be woken; nil for never.
  var wakeTime: Instant?
  /// Messages to send, each with the version of the state that must be on disk before.
  package var messages: [(number: UInt64, payload: [UInt8], receiver: NodeID, after: UInt64)] = []
  /// The component's state, if it has yet to be written to disk.
  var unwritten: [UInt8]?
  package var unwrittenRecords: [KeptRecord] = []
  /// Version of the state that this component has saved: one higher after each call of `keep`.
  package private(set) var stateVersion: UInt64 = 0
  /// Highest `stateVersion` that is on disk. A component that keeps records is woken when it rises.
  package var writtenVersion: UInt64 = 0
  private var nextNumber: UInt64
  private let stride: UInt64
  private var random: PRNG

  package init(nodeID: NodeID, randomSeed: UInt64, firstNumber: UInt64, stride: UInt64) {
    self.nodeID = nodeID
    random = PRNG(seed: randomSeed)
    nextNumber = firstNumber
    self.stride = stride
  }

  /// Time since an origin that stays the same while this member runs. It never goes back, and goes on while the machine
  /// sleeps.
  public var now: Duration { .nanoseconds(Int64(clamping: time.nanoseconds)) }

  /// Whether an epoch (number of a coordinator's term) is plausible. An epoch far above the known one must be a
  /// mistake.
  package func accepts(epoch: UInt64) -> Bool {
    Jump.isAcceptable(from: max(coordinator?.epoch ?? 0, CoordinationView.clockLimit), to: epoch)
  }

  /// Sends bytes to the component of the same name on another member.
  ///
  /// Bytes over `MessagingConfiguration.messageLimit`, or to a process that is not a living member, are not delivered.
  /// `finished` reports that.
  ///
  /// - Returns: the number by which `finished` names the message.
  @discardableResult
  public mutating func send(_ payload: [UInt8], to receiver: NodeID) -> UInt64 {
    defer { nextNumber += stride }
    messages.append((nextNumber, payload, receiver, after: stateVersion))
    return nextNumber
  }

  /// Sends bytes like `send`, but without waiting for the disk. The message may overtake earlier ones that wait.
  package mutating func sendAhead(_ payload: [UInt8], to receiver: NodeID) {
    messages.append((nextNumber, payload, receiver, after: 0))
    nextNumber += stride
  }

  /// Sends bytes to the component of the same name on each other living member, one by one.
  public mutating func sendToAll(_ payload: [UInt8]) { for peer in peers { send(payload, to: peer) } }

  /// Saves bytes on disk, in place of those saved before. After a restart of this member, `restore` gets them.
  ///
  /// Messages sent after this call wait until the bytes are on disk. So other members never rely on a state that a
  /// crash could undo. Without a state file, nothing is kept, and nothing waits.
  public mutating func keep(_ state: [UInt8]) {
    unwritten = state
    stateVersion += 1
  }

  /// Saves bytes on disk under a key, for after a restart; nil removes them. Messages sent after this call wait, as
  /// after `keep(_:)`.
  package mutating func keep(_ record: [UInt8]?, under key: [UInt8]) {
    unwrittenRecords.append(KeptRecord(key: key, value: record))
    stateVersion += 1
  }

  /// Asks for one call of the component's `wake` after this span of time. A later request replaces an earlier one.
  public mutating func wake(after span: Duration) { wakeTime = time + Nanoseconds(roundingUp: span) }

  /// Returns 64 random bits from this member's own generator. Pass the context as `using:` wherever Swift takes a
  /// generator, as in `shuffled(using:)`.
  public mutating func next() -> UInt64 { random.next() }
}
