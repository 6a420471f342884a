public import Shoal

extension MessageCompression {
  /// Compression by zlib, for links that are slow or paid by the byte. In a local network it takes longer than sending.
  ///
  /// ```swift
  /// configuration.compression = .zlib
  /// ```
  /// Messages that are sent at the same time are compressed together. Leave compression off where an attacker can both
  /// choose text in messages and watch the network: the length of packets shows how much of that text occurs in others.
  public static let zlib: MessageCompression = MessageCompression(
    compress: { Zlib.compress($0) }, expand: { Zlib.expand($0, limit: $1) })
}
