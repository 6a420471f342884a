import ShoalCore

/// Counts what a member's sockets and connections have done since its start.
struct TransportCounters: NamedCounters, Sendable, Equatable {
  var streamsAccepted: UInt64 = 0
  var streamsDialled: UInt64 = 0
  var handshakesFailed: UInt64 = 0
  var handshakesTimedOut: UInt64 = 0
  var streamsDisplaced: UInt64 = 0
  var acceptsFailed: UInt64 = 0
  var datagramsWritten: UInt64 = 0
  /// The size of all sent datagrams after encryption, without IP and UDP headers.
  var datagramBytesWritten: UInt64 = 0
  var datagramSendsFailed: UInt64 = 0
  /// Sockets that ended unexpectedly. `socketsReopened` counts those that were opened again.
  var socketsLost: UInt64 = 0
  var socketsReopened: UInt64 = 0
  var streamWrites: UInt64 = 0
  /// The encrypted bytes that were written to TCP connections, without IP and TCP headers.
  var streamBytesWritten: UInt64 = 0
  /// The bytes by which compression has shortened frames before they were written.
  var streamBytesSaved: UInt64 = 0
  var saltsDrawn: UInt64 = 0
  var stalls: UInt64 = 0
  /// The bytes of datagrams and connections to other members, by how far these are.
  var bytesToSameZone: UInt64 = 0
  var bytesToSameRegion: UInt64 = 0
  var bytesToOtherRegion: UInt64 = 0

  /// Counts bytes that were written to a member; with a distance of nil, to a process that is not a member.
  mutating func add(_ bytes: UInt64, over distance: Distance?) {
    switch distance {
    case .sameZone: bytesToSameZone += bytes
    case .sameRegion: bytesToSameRegion += bytes
    case .otherRegion: bytesToOtherRegion += bytes
    case nil: break
    }
  }
}
