import NIOCore
import ShoalCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// Socket options without which a member still works. A system that refuses one keeps its default.
extension Channel {
  /// The largest TCP segment for connections beyond this machine. Its packets fit into 1,280 bytes, which every IPv6 path
  /// carries. Longer packets may be lost silently in a tunnel.
  private static var segmentSize: SocketOptionValue { 1_220 }

  /// Limits the TCP segments of a socket that dials or listens at an address. Loopback needs no limit. Linux takes the
  /// limit before a socket is connected, and Darwin only afterwards.
  func limitSegments(at endpoint: Endpoint) {
    if !endpoint.isLoopback { tune(.tcpOption(NIOBSDSocket.Option(rawValue: TCP_MAXSEG)), to: Self.segmentSize) }
  }

  /// Sets an option, and ignores a refusal. Call it on the channel's event loop.
  func tune(_ option: ChannelOptions.Types.SocketOption, to value: SocketOptionValue) {
    try? syncOptions?.setOption(option, value: value)
  }
}
