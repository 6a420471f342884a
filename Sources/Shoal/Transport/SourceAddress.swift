import NIOCore
package import ShoalCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// Finds the local address from which this machine sends packets to other machines.
package enum SourceAddress {
  /// Returns the local address for packets to an endpoint, with port 0; nil when there is no route. Nothing is sent.
  package static func towards(_ endpoint: Endpoint) -> Endpoint? {
    #if canImport(Glibc)
    let kind = CInt(SOCK_DGRAM.rawValue)
    #else
    let kind = SOCK_DGRAM
    #endif
    let descriptor = socket(endpoint.family == .v4 ? AF_INET : AF_INET6, kind, 0)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    let isConnected = unsafe endpoint.withSocketAddress(as: endpoint.family) { address, length in
      unsafe connect(descriptor, address, length) == 0
    }
    guard isConnected else { return nil }
    var storage = sockaddr_storage()
    var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
    return unsafe withUnsafeMutableBytes(of: &storage) { bytes in
      guard let start = bytes.baseAddress,
        unsafe getsockname(descriptor, start.assumingMemoryBound(to: sockaddr.self), &length) == 0
      else { return nil }
      return unsafe Endpoint(UnsafeRawBufferPointer(bytes), family: endpoint.family, port: 0)
    }
  }

  /// Guesses the address of a member that listens on all addresses. It takes the address towards a seed, then towards
  /// the internet, then the first address that is not loopback, and finally loopback.
  static func guess(family: Endpoint.Family, seeds: [Endpoint]) -> Endpoint {
    // These addresses are reserved for documentation. The route to them is the route to the internet.
    let world = [Endpoint(v4: 0xC000_0201, port: 9), Endpoint(v6High: 0x2001_0DB8 << 32, low: 1, port: 9)]
    let reachable = (seeds + world).filter { $0.family == family || family == .v6 }
    for endpoint in reachable {
      if let source = towards(endpoint), source.with(port: 1).canBeMembers, !source.isLoopback || endpoint.isLoopback {
        return source
      }
    }
    let devices = ((try? System.enumerateDevices()) ?? []).compactMap { $0.address.flatMap { Endpoint($0) } }
    let outside = devices.first { $0.family == family && !$0.isLoopback && $0.with(port: 1).canBeMembers }
    return outside ?? (family == .v4 ? Endpoint(v4: 0x7F00_0001, port: 0) : Endpoint(v6High: 0, low: 1, port: 0))
  }
}

/// Follows changes of this machine's address, for a member without a configured address.
package struct LocalAddressMonitor {
  package enum Verdict: Equatable {
    case unchanged
    /// The machine has another address now, and other members can reach this member there.
    case follow(Endpoint)
    /// The machine has another address, but is behind a translator (NAT). So this member cannot know the address that
    /// others see.
    case unknown(Endpoint)
  }

  /// The local address that was in use when the member's present endpoint was set.
  private var source: Endpoint?

  package init() {}

  /// Starts to watch for a change of this machine's address, after the member's endpoint has been set.
  package mutating func begin(from source: Endpoint?) { self.source = source }

  /// Decides whether this machine's address has changed, and what that means for the member's endpoint.
  ///
  /// - Parameters:
  ///   - current: the address that the machine uses now; nil without a network.
  ///   - advertised: the address at which other members look for this one.
  package mutating func verdict(current: Endpoint?, advertised: Endpoint) -> Verdict {
    guard let current, current != source, !current.hasHost(of: advertised),
      !current.isLoopback || advertised.isLoopback
    else { return .unchanged }
    let wasDirect = source.map { $0.hasHost(of: advertised) } ?? true
    source = current
    return wasDirect || advertised.isLoopback ? .follow(current.with(port: advertised.port)) : .unknown(current)
  }
}
