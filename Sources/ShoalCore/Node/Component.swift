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

  /// Whether the component is only safe with a disk, so that a member without `stateFile` must not start. Default false.
  static var needsStateFile: Bool { get }

  /// Restores the records that this component saved with `context.append`, oldest first. Called first at each start of
  /// a member with a state file, also when the log is empty. An error stops the start. Default: does nothing.
  mutating func restore(log records: [[UInt8]]) throws

  /// Restores the state that this component saved with `context.keep` before its process ended. Called before the
  /// first event, if there is any state. Default: does nothing.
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

  /// Called once after a batch of other calls, and when `context.writtenVersion` has risen. Use it to send one message
  /// for many inputs, and to continue what has waited for the disk. Default: does nothing.
  mutating func finishStep(in context: inout ComponentContext)
}

extension Component {
  public static var needsStateFile: Bool { false }

  public mutating func restore(log records: [[UInt8]]) throws {}

  public mutating func finishStep(in context: inout ComponentContext) {}

  public mutating func restore(_ state: [UInt8]) {}

  public mutating func finished(
    _ message: UInt64, to receiver: NodeID, _ outcome: MessageOutcome, in context: inout ComponentContext
  ) {}

  public mutating func wake(in context: inout ComponentContext) {}
}

/// Component that saves single records, because its whole state is too large to write each time.
///
/// Its `finished` is called only for messages that may be lost. So receivers need not acknowledge its messages at once,
/// and do it with their next frame. It gets no `finishStep`, and cannot look members up in its context.
package protocol RecordPersisting: Component {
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
  /// The hashes of the names of all members with a vote, living or not.
  package let names: [UInt64]
  /// Those of `living` whose votes count for this member's lease; none without a lease. The others only have a voter's
  /// name, while the vote belongs to another state file, or is being transferred.
  package let counted: [NodeID]

  /// Whether a decision needs several voters. Drains and leaves then do not reduce stores to one replica.
  package var isShared: Bool { majority > 1 }

  package init(living: [NodeID], majority: Int, names: [UInt64], counted: [NodeID]? = nil) {
    self.living = living
    self.counted = counted ?? living
    self.majority = majority
    self.names = names
  }
}

extension [Member] {
  /// Whether these living members can have a coordinator: one of them is eligible, and the voters have a majority.
  package func canElect(with voters: SeatHolders?) -> Bool {
    contains(where: \.couldCoordinate) && voters.map { $0.living.count >= $0.majority } ?? true
  }
}
