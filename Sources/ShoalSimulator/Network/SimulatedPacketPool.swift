/// A packet or frame in flight, by the index of its buffer.
struct SimulatedPacketID: BitwiseCopyable {
  var index: Int32
}

/// The kind of a packet in flight. Where encryption is only simulated, handshakes and proofs have a kind but no bytes.
enum SimulatedPacketKind: UInt8, BitwiseCopyable {
  /// An encrypted datagram for one receiver. With real encryption, challenges and echoes are also of this kind.
  case sealed
  /// Asks the sender of a datagram for proof of its identity, because the receiver does not know the sender and its
  /// salt.
  case challenge
  /// The proof that answers a challenge.
  case echo
  /// Bytes of a stream with real encryption.
  case bytes
  /// The three messages of a connection's handshake, where encryption is only simulated.
  case hello, welcome, confirm
  /// One frame on a connection, where encryption is only simulated.
  case frame
  /// The end of a connection.
  case end
}

/// Holds the packets in flight. Buffers are used again, so that a world that has run for a while allocates nothing per
/// packet.
struct SimulatedPacketPool {
  struct Packet {
    var bytes: [UInt8] = []
    var header = SimulatedPacketHeader()
  }

  private var packets: [Packet] = []
  private var free: [Int32] = []

  /// Copies `bytes` into a buffer of the pool.
  mutating func add(_ header: SimulatedPacketHeader, bytes: ArraySlice<UInt8>) -> SimulatedPacketID {
    let index: Int32
    if let reused = free.popLast() {
      index = reused
    } else {
      index = Int32(packets.count)
      packets.append(Packet())
    }
    packets[Int(index)].header = header
    packets[Int(index)].bytes.append(contentsOf: bytes)
    return SimulatedPacketID(index: index)
  }

  func length(_ id: SimulatedPacketID) -> Int { packets[Int(id.index)].bytes.count }

  mutating func tamper(_ id: SimulatedPacketID, as kind: Tampering, _ change: (inout [UInt8]) -> Void) {
    packets[Int(id.index)].header.tampering = kind
    change(&packets[Int(id.index)].bytes)
  }

  func header(_ id: SimulatedPacketID) -> SimulatedPacketHeader { packets[Int(id.index)].header }

  /// Takes out the bytes of a packet. Give the buffer back with `recycle`.
  mutating func take(_ id: SimulatedPacketID) -> [UInt8] {
    var bytes: [UInt8] = []
    swap(&bytes, &packets[Int(id.index)].bytes)
    return bytes
  }

  /// Returns a buffer that was taken; the packet is no longer in flight.
  mutating func recycle(_ id: SimulatedPacketID, _ buffer: consuming [UInt8]) {
    // A huge buffer must not stay in the pool for the small packets that follow.
    if buffer.capacity <= Self.keptCapacity {
      buffer.removeAll(keepingCapacity: true)
      packets[Int(id.index)].bytes = buffer
    }
    free.append(id.index)
  }

  mutating func discard(_ id: SimulatedPacketID) { recycle(id, take(id)) }

  /// Buffers above this capacity, in bytes, are given back to the system.
  private static let keptCapacity = 4_096
}
