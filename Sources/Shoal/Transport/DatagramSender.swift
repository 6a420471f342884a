import NIOCore
import NIOPosix
import ShoalCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// Sends datagrams with the system's own call, so that an error only affects one packet.
///
/// SwiftNIO closes a datagram channel after most write errors. So a firewall that refuses a packet, a short network
/// outage, or a peer with an impossible address would close the member's only socket.
struct DatagramSender {
  private let channel: any Channel
  private let descriptor: NIOBSDSocket.Handle
  private let family: Endpoint.Family

  /// Finds the socket of a channel; nil when the channel has closed. Keep the result, because SwiftNIO searches the
  /// program's types for each such request.
  init?(_ channel: any Channel, family: Endpoint.Family) {
    let descriptor = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
      $0
    }
    guard let descriptor else { return nil }
    (self.channel, self.descriptor, self.family) = (channel, descriptor, family)
  }

  /// Whether the channel still has its socket. Check it before each use on the event loop, because the system gives the
  /// descriptor of a closed socket to the next file that is opened.
  var isOpen: Bool { channel.isActive }

  /// Sends one datagram. Never waits: it fails when the system's buffers are full.
  ///
  /// - Returns: the error number of a failure; nil when the datagram was sent.
  func send(_ bytes: UnsafeRawBufferPointer, to endpoint: Endpoint) -> CInt? {
    // An IPv6 socket also reaches IPv4 addresses, in IPv6 form, if the system lets it listen to both.
    guard family == endpoint.family || family == .v6 else { return EAFNOSUPPORT }
    return unsafe endpoint.withSocketAddress(as: family) { address, length in
      while true {
        let count = unsafe sendto(descriptor, bytes.baseAddress, bytes.count, CInt(MSG_DONTWAIT), address, length)
        if count >= 0 { return nil }
        if errno != EINTR { return errno }
      }
    }
  }
}
