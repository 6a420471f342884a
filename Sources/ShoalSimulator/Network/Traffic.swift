import ShoalCore

/// What one process has sent, as it is on the wire: encrypted, with IP and transport headers.
public struct Traffic: Sendable, Hashable {
  /// Number of datagrams.
  public var packets: UInt64 = 0
  /// Bytes of encrypted datagrams, with IP and UDP headers.
  public var datagramBytes: UInt64 = 0
  /// Bytes of frames on connections, with an estimate for handshakes and headers.
  public var streamBytes: UInt64 = 0
  /// The part of `bytes` that went to another region.
  public var crossRegionBytes: UInt64 = 0
  /// The part of `bytes` that went to another zone, also in another region.
  public var crossZoneBytes: UInt64 = 0

  /// Begins without any traffic.
  public init() {}

  /// Bytes of datagrams and streams.
  public var bytes: UInt64 { datagramBytes + streamBytes }

  /// Adds two amounts of traffic.
  public static func + (left: Traffic, right: Traffic) -> Traffic {
    var sum = left
    sum.packets += right.packets
    sum.datagramBytes += right.datagramBytes
    sum.streamBytes += right.streamBytes
    sum.crossRegionBytes += right.crossRegionBytes
    sum.crossZoneBytes += right.crossZoneBytes
    return sum
  }

  /// The traffic that was sent after `earlier` was measured.
  public func since(_ earlier: Traffic) -> Traffic {
    var difference = self
    difference.packets -= earlier.packets
    difference.datagramBytes -= earlier.datagramBytes
    difference.streamBytes -= earlier.streamBytes
    difference.crossRegionBytes -= earlier.crossRegionBytes
    difference.crossZoneBytes -= earlier.crossZoneBytes
    return difference
  }

  /// Bytes that each side sends to open a stream: the handshakes of TCP and Noise.
  static let handshakeBytes = 300
  private static let segmentBytes = 1_448
  private static let segmentHeaderBytes = 40

  mutating func addDatagram(plaintextBytes: Int) {
    packets += 1
    datagramBytes += UInt64(plaintextBytes + DatagramOverheadBytes.sealingOverhead + DatagramOverheadBytes.headerBytes)
  }

  mutating func addHandshake() { streamBytes += UInt64(Self.handshakeBytes) }

  /// Adds a frame with its length and tag, and IPv4 and TCP headers for each segment. Bare acknowledgements are not
  /// counted.
  mutating func addFrame(plaintextBytes: Int) {
    let sealed = plaintextBytes + 18
    streamBytes += UInt64(sealed + Self.segmentHeaderBytes * (1 + (sealed - 1) / Self.segmentBytes))
  }
}
