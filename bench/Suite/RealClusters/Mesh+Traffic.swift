#if Tools
import Shoal
import ShoalCore

extension Mesh {
  /// The bytes that this member has sent, with the IPv4 and UDP headers of its datagrams.
  var sentBytes: Double {
    counter("datagrams_written") * Double(DatagramOverheadBytes.headerBytes) + counter("datagram_bytes_written")
      + streamBytes
  }

  /// The bytes that this member has sent on streams, with handshakes and encryption, and without TCP headers.
  var streamBytes: Double { counter("stream_bytes_written") }

  private func counter(_ name: String) -> Double { Double(counters.first { $0.name == name }?.value ?? 0) }
}
#endif
