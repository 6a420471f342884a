/// The frames by which two processes compress their messages. The transport handles them, as it handles encryption.
///
/// ```
/// a ── hello ──────▶ b
/// a ◀───── answer ── b
/// a ◀───── offer ──▶ b     from each side that can expand frames
/// a ── compressed ─▶ b     in place of a long frame, only after b's offer
/// ```
///
/// | frame | bytes |
/// |---|---|
/// | offer | 3, then `compress` in ASCII |
/// | compressed | 127, the length of the expanded frame (varint), the frame in zlib's format (RFC 1950) |
package enum CompressedFrame {
  /// The offer. It has the form of a pong, so that processes of all releases read it and do nothing.
  package static let offer: [UInt8] = [3] + "compress".utf8
  /// The first byte of a compressed frame. No other frame begins with it.
  package static let tag: UInt8 = 127
}
