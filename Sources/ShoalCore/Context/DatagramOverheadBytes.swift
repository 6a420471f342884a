/// The bytes that encryption and network headers add to each UDP datagram.
package enum DatagramOverheadBytes {
  /// Bytes that encryption adds to a datagram: 1 for the version, 4 for the key's id, 8 for the sender's handle (the
  /// first half of its NodeID), 8 each for a salt and a counter, and 16 for the authentication tag.
  package static let sealingOverhead = 45
  /// Bytes of the IPv4 and UDP headers, included in all figures for bytes on the wire.
  package static let headerBytes = 28
}
