import ShoalCore

/// One thing that will happen in the world. Processes, machines and packets are named by their index.
enum SimulatedEvent: BitwiseCopyable {
  /// A process wakes up at the time that it asked for.
  case wake(process: Int32)
  /// Some nodes send random messages or publications to others.
  case messagesDue
  /// A datagram reaches a machine.
  case packet(SimulatedPacketID)
  /// The dialling machine sends a SYN, the request to connect.
  case dialAttempt(SimulatedConnectionID)
  /// A SYN, the request to connect, reaches the dialled machine.
  case dialArrives(SimulatedConnectionID)
  /// The dialling side learns that the other machine's kernel has accepted the connection.
  case dialConnected(SimulatedConnectionID)
  /// The time in which a connection must become ready is over.
  case patienceEnds(SimulatedConnectionID, toDialer: Bool)
  /// The next segment reaches the dialling (`toDialer`) or the accepting side.
  case segment(SimulatedConnectionID, toDialer: Bool)
  /// One side learns that a connection was refused or reset, before the segments that are still on their way to it.
  case linkEnds(SimulatedConnectionID, SimulatedCloseReason, toDialer: Bool)
  /// A look-up of a host name has ended.
  case resolved(process: Int32, raw: UInt64, machine: Int32)
  /// The coordination state of a process has been written safely to its disk.
  case memoryKept(process: Int32, version: UInt64)
  /// The first state in the queue of a process's components has been written safely to its disk.
  case stateWritten(process: Int32)
  case faultBegins(Int32)
  case faultEnds(Int32)
  /// An attacker sends its next forged datagrams.
  case forgeryDue(Int32)
  /// Cluster keys older than this generation are removed.
  case keysRetire(Int32)
  /// An action that was scheduled with `World.after` runs.
  case action(Int32)
  /// Checkers compare nodes' views with their events, and check the nodes' memory and traffic.
  case checkpoint
}
