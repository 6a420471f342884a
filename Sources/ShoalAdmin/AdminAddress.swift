#if Tools
import Shoal

/// Where an agent serves its HTTP API: a host and a port, over TCP.
package struct AdminAddress: Sendable, Hashable {
  /// A name, an IPv4 literal, or an IPv6 literal without brackets.
  package let host: String
  /// The port. 0 lets the system choose one when serving.
  package let port: UInt16

  /// The default address, which only processes on this machine can reach.
  package static let standard = AdminAddress(host: "127.0.0.1", port: 7947)

  package init(host: String, port: UInt16) {
    self.host = host
    self.port = port
  }

  /// Parses `HOST:PORT`.
  ///
  /// - Throws: `AdminError` with code `.invalidAddress`, naming the text and the form expected.
  package init(_ text: String) throws(AdminError) {
    guard let place = try? HostPort(text, setting: "address"), !place.host.isEmpty,
      !place.host.contains(where: \.isWhitespace)
    else { throw .invalidAddress(text) }
    self.init(host: place.host, port: place.port)
  }

  /// Whether only this machine can reach the address: `localhost`, 127.0.0.0/8 or ::1.
  package var isLoopback: Bool { Self.isLoopback(host: host) }

  /// Whether a host is loopback. `host` is as in an address or a `Host` header, without port and brackets.
  package static func isLoopback(host: String) -> Bool {
    if host.lowercased() == "localhost" { return true }
    if host == "::1" { return true }
    let parts = host.split(separator: ".", omittingEmptySubsequences: false)
    return parts.count == 4 && parts[0] == "127"
      && parts.allSatisfy { part in part.utf8.allSatisfy { (0x30...0x39).contains($0) } && UInt8(part) != nil }
  }

  package func with(port: UInt16) -> AdminAddress { AdminAddress(host: host, port: port) }
}

extension AdminAddress: CustomStringConvertible {
  package var description: String { HostPort(host: host, port: port).description }
}
#endif
