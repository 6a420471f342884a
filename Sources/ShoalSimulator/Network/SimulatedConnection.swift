import ShoalCore
import ShoalSecurity

/// Identifies a connection. Slots are used again, and the generation tells the connections of one slot apart.
struct SimulatedConnectionID: BitwiseCopyable, Hashable {
  var index: Int32
  var generation: UInt32
}

/// How a connection ends for one side.
enum SimulatedCloseReason: UInt8, BitwiseCopyable {
  case closed
  case reset
  case refused
  case timedOut
  case wrongPeer

  var failure: StreamFailure {
    switch self {
    case .closed: .closedByPeer
    case .reset: .reset
    case .refused: .refused
    case .timedOut: .timedOut
    case .wrongPeer: .wrongPeer
    }
  }
}

/// One side of a connection: its process, and the segments on the way to it.
struct SimulatedConnectionSide {
  var process: Int32 = -1
  var stream = StreamID(0)
  /// Whether this side still holds the connection.
  var isOpen = false
  /// Whether this side's engine knows that the connection is authenticated.
  var isReady = false
  /// Whether a segment to this side was lost without notice. All later ones are then lost, too.
  var isSwallowed = false
  /// Segments to this side that have not arrived, in order.
  var inbox: [Segment] = []
  /// Whether the first segment of `inbox` is already scheduled to arrive, or waits at a process that cannot take it.
  var isDelivering = false
  /// How often in a row the first segment of `inbox` was held up.
  var retries: UInt64 = 0
  /// This side's handshake and keys; nil where encryption is only simulated.
  var secure: SimulatedConnectionCipher?

  struct Segment {
    var packet: SimulatedPacketID
    var arrival: Instant
  }
}

/// The encryption state of one side of a connection. A class, since this state cannot be copied.
final class SimulatedConnectionCipher {
  var stream: SecureStream
  init(_ stream: consuming SecureStream) { self.stream = stream }
}

/// A connection between two processes.
final class SimulatedConnection {
  let id: SimulatedConnectionID
  let expected: NodeID
  let dialerMachine: Int32
  /// The machine that was dialled; -1 if no machine has the dialled address.
  let machine: Int32
  let dialedAt: Instant
  var attempts: UInt64 = 0
  var dialer: SimulatedConnectionSide
  var acceptor = SimulatedConnectionSide()

  init(
    id: SimulatedConnectionID, dialer: SimulatedConnectionSide, dialerMachine: Int32, machine: Int32, expected: NodeID,
    at instant: Instant
  ) {
    self.id = id
    self.dialer = dialer
    self.dialerMachine = dialerMachine
    self.machine = machine
    self.expected = expected
    dialedAt = instant
  }

  subscript(toDialer toDialer: Bool) -> SimulatedConnectionSide {
    get { toDialer ? dialer : acceptor }
    _modify { if toDialer { yield &dialer } else { yield &acceptor } }
  }

  /// The machines that send and receive the segments that go to one side of a connection.
  func machines(toDialer: Bool) -> (sender: Int32, receiver: Int32) {
    toDialer ? (machine, dialerMachine) : (dialerMachine, machine)
  }
}

struct SimulatedConnectionTable {
  private var links: [SimulatedConnection?] = []
  private var generations: [UInt32] = []
  private var free: [Int32] = []

  var count: Int { links.count - free.count }

  mutating func add(_ make: (SimulatedConnectionID) -> SimulatedConnection) -> SimulatedConnection {
    let index: Int32
    if let reused = free.popLast() {
      index = reused
      generations[Int(index)] &+= 1
    } else {
      index = Int32(links.count)
      links.append(nil)
      generations.append(0)
    }
    let link = make(SimulatedConnectionID(index: index, generation: generations[Int(index)]))
    links[Int(index)] = link
    return link
  }

  /// The connection with this ID; nil when it has ended.
  subscript(id: SimulatedConnectionID) -> SimulatedConnection? {
    generations[Int(id.index)] == id.generation ? links[Int(id.index)] : nil
  }

  mutating func remove(_ id: SimulatedConnectionID) {
    guard self[id] != nil else { return }
    links[Int(id.index)] = nil
    free.append(id.index)
  }

  /// The connections that a process takes part in, in the order of their slots.
  func links(of process: Int32) -> [SimulatedConnection] {
    links.compactMap { link in
      link.flatMap { $0.dialer.process == process || $0.acceptor.process == process ? $0 : nil }
    }
  }

  /// All connections, in the order of their slots.
  var all: [SimulatedConnection] { links.compactMap(\.self) }
}
