/// The sequence numbers of a datagram that is sent several times until it is answered. All sends share the upper bits.
/// The lower bits count the sends, so that an answer tells which send it belongs to.
enum DatagramAttemptNumbering {
  /// How many sends of one datagram can be told apart by their sequence numbers.
  static let attempts: UInt32 = 8

  /// Returns the number that all sends of a datagram share: the sequence number of the first one.
  static func number(of sequence: UInt32) -> UInt32 { sequence & ~(attempts - 1) }

  /// Returns which send of a datagram a sequence number belongs to, from 0 on.
  static func attempt(of sequence: UInt32) -> UInt32 { sequence & (attempts - 1) }

  /// Returns the first sequence number for the next datagram.
  static func number(after sequence: UInt32) -> UInt32 { number(of: sequence) &+ attempts }
}
