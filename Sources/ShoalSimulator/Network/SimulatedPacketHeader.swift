import ShoalCore

/// The unencrypted part of a datagram or segment on its way, and where it goes.
struct SimulatedPacketHeader: BitwiseCopyable {
  var kind = SimulatedPacketKind.sealed
  /// The process that has sent the packet, or that a replay or forgery pretends to come from.
  var sender: Int32 = -1
  /// The machine that the packet goes to.
  var machine: Int32 = -1
  /// The only process that can decrypt the packet.
  var receiver = NodeID.unknown
  /// The salt under which the sender has encrypted the packet.
  var salt: UInt64 = 0
  /// What has been done to the packet on its way.
  var tampering = Tampering.none
  /// Whether the packet carries updates down a broadcast tree.
  var isOfTree = false
  /// What a recording needs to know when the packet arrives.
  var label = SimulationRecording.Label()
}

/// What an adversary or a bad link has done to a datagram.
enum Tampering: UInt8, BitwiseCopyable {
  case none
  /// The second copy of a datagram that arrived twice.
  case duplicate
  /// A recorded datagram that an attacker has sent again.
  case replay
  case corrupted
  case truncated
  /// A datagram that an attacker made without the key.
  case forged

  /// Whether a receiver must refuse the datagram.
  var mustNotOpen: Bool {
    switch self {
    case .none, .duplicate, .replay: false
    case .corrupted, .truncated, .forged: true
    }
  }
}
