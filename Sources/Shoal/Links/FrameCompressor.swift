package import ShoalCore

/// Compresses and expands the frames of all connections of a member or client. Confined to its event loop.
///
/// Probes are answered on that event loop, too. So only a limited number of bytes is compressed in each second, and
/// further frames are sent as they are.
package final class FrameCompressor {
  /// Frames up to this length in bytes are not compressed.
  private static let shortLength = 1_024
  /// The work to begin the compression of a frame, as the number of KiB that take as long.
  private static let startCost: UInt64 = 4

  private let compression: MessageCompression
  /// The KiB that may be compressed: 16 MiB each second, and 1 MiB at once.
  private var budget = TokenBucket(perSecond: 16 << 10, burst: 1 << 10)

  package init(_ compression: MessageCompression) { self.compression = compression }

  /// Whether a received frame says that its sender can expand frames.
  package static func isOffer(_ frame: RawSpan) -> Bool {
    frame.byteCount == CompressedFrame.offer.count && bytes(of: frame) == CompressedFrame.offer
  }

  /// Returns a shorter frame to send in place of this one; nil when the frame is to be sent as it is.
  package func compress(_ frame: RawSpan, at now: @autoclosure () -> Instant) -> [UInt8]? {
    guard frame.byteCount > Self.shortLength, budget.take(Self.startCost + UInt64(frame.byteCount >> 10), at: now()),
      let compressed = compression.compress(Self.bytes(of: frame)), compressed.count + 1 < frame.byteCount
    else { return nil }
    return [CompressedFrame.tag] + compressed
  }

  /// Returns the frame that a received one stands for; nil when the received one is not compressed, or is damaged.
  package func expand(_ frame: RawSpan) -> [UInt8]? {
    var reader = ByteReader(frame)
    guard (try? reader.readUInt8()) == CompressedFrame.tag else { return nil }
    return compression.expand(Self.bytes(of: frame.extracting(1...)), StreamLimits.frameBytes)
  }

  private static func bytes(of frame: RawSpan) -> [UInt8] { unsafe frame.withUnsafeBytes { unsafe Array($0) } }
}
