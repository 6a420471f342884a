package import NIOCore
package import ShoalCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

extension Endpoint {
  /// Converts an address from SwiftNIO; nil for families other than IP.
  package init?(_ address: SocketAddress) {
    let port = UInt16(address.port ?? 0)
    let family: Family
    switch address {
    case .v4: family = .v4
    case .v6: family = .v6
    case .unixDomainSocket: return nil
    }
    self = unsafe address.withSockAddr { pointer, size in
      unsafe Endpoint(UnsafeRawBufferPointer(start: pointer, count: size), family: family, port: port)
    }
  }

  /// Reads the address from a `sockaddr_in` or `sockaddr_in6`. Linux and Darwin use the same layout: four bytes at
  /// offset 4, or sixteen at offset 8, most significant first.
  init(_ bytes: UnsafeRawBufferPointer, family: Family, port: UInt16) {
    func read(at offset: Int, count: Int) -> UInt64 {
      (offset..<offset + count).reduce(UInt64(0)) { $0 << 8 | UInt64(unsafe bytes[$1]) }
    }
    switch family {
    case .v4: self.init(v4: UInt32(truncatingIfNeeded: read(at: 4, count: 4)), port: port)
    case .v6:
      let (high, low) = (read(at: 8, count: 8), read(at: 16, count: 8))
      // An IPv4 address in IPv6 form counts as the IPv4 address.
      if high == 0, low >> 32 == 0xFFFF {
        self.init(v4: UInt32(truncatingIfNeeded: low), port: port)
      } else {
        self.init(v6High: high, low: low, port: port)
      }
    }
  }

  /// The address in the form that SwiftNIO uses.
  package var socketAddress: SocketAddress {
    unsafe withSocketAddress(as: family) { address, _ in
      let bytes = unsafe UnsafeRawPointer(address)
      switch family {
      case .v4: return SocketAddress(unsafe bytes.loadUnaligned(as: sockaddr_in.self), host: "")
      case .v6: return SocketAddress(unsafe bytes.loadUnaligned(as: sockaddr_in6.self), host: "")
      }
    }
  }

  /// Provides the address in the form of the system's calls. It is built for each datagram, because that costs less
  /// than storing one for every member.
  ///
  /// The bytes are written at fixed offsets, because the fields of the C structures belong to a module that cannot be
  /// named here.
  ///
  /// - Parameter socketFamily: the family of the socket. For an IPv6 socket, an IPv4 address is written in IPv6 form.
  func withSocketAddress<Result>(
    as socketFamily: Family, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
  ) -> Result {
    // 28 bytes, the size of `sockaddr_in6`, which is the larger structure.
    var words: (UInt64, UInt64, UInt64, UInt32) = (0, 0, 0, 0)
    return unsafe withUnsafeMutableBytes(of: &words) { bytes in
      let length: Int
      if socketFamily == .v4 {
        length = MemoryLayout<sockaddr_in>.size
        unsafe writeHead(AF_INET, length: length, into: bytes)
        unsafe bytes.storeBytes(of: UInt32(truncatingIfNeeded: low).bigEndian, toByteOffset: 4, as: UInt32.self)
      } else {
        length = MemoryLayout<sockaddr_in6>.size
        unsafe writeHead(AF_INET6, length: length, into: bytes)
        unsafe bytes.storeBytes(of: high.bigEndian, toByteOffset: 8, as: UInt64.self)
        let mapped = family == .v4 ? 0xFFFF << 32 | low : low
        unsafe bytes.storeBytes(of: mapped.bigEndian, toByteOffset: 16, as: UInt64.self)
      }
      guard let start = bytes.baseAddress else { preconditionFailure("a tuple has an address") }
      return unsafe body(UnsafePointer(start.assumingMemoryBound(to: sockaddr.self)), socklen_t(length))
    }
  }

  private func writeHead(_ family: Int32, length: Int, into bytes: UnsafeMutableRawBufferPointer) {
    #if canImport(Darwin)
    unsafe bytes.storeBytes(of: UInt8(length), as: UInt8.self)
    unsafe bytes.storeBytes(of: UInt8(family), toByteOffset: 1, as: UInt8.self)
    #else
    unsafe bytes.storeBytes(of: UInt16(family), as: UInt16.self)
    #endif
    unsafe bytes.storeBytes(of: port.bigEndian, toByteOffset: 2, as: UInt16.self)
  }
}
