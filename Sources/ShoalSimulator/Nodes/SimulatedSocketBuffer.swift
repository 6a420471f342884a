/// The receive buffer that a kernel keeps for a process that does not read. Datagrams that do not fit are lost.
enum SimulatedSocketBuffer {
  /// The default size of a receive buffer on Linux, in bytes.
  static let bytes = 212_992

  /// Bytes that a datagram occupies, as Linux counts: a power-of-two block with room for headers and bookkeeping, and
  /// 256 bytes more. 277 pings fill the default buffer.
  static func cost(of byteCount: Int) -> Int {
    var block = 512
    while block < byteCount + 384 { block *= 2 }
    return block + 256
  }
}
