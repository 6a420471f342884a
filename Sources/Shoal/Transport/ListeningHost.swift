import NIOCore
import ShoalCore

/// Chooses the address to listen on when a setting means all addresses, or names an interface.
package enum ListeningHost {
  /// Returns the host to listen on. This is `host` itself, except that `0.0.0.0` becomes `::` when there is only IPv6,
  /// because no peer could connect otherwise.
  ///
  /// - Parameter others: addresses that the member must work with. When there are none, the machine's own addresses
  ///   decide.
  package static func found(for host: String, with others: [Endpoint] = []) -> String {
    guard host == "0.0.0.0" else { return host }
    let families = Set((others.isEmpty ? ownAddresses : others).map(\.family))
    return families == [.v6] ? "::" : host
  }

  /// Resolves the setting `bind`. The name of an interface stands for its first address, of IPv4 if `others` allow that.
  /// A host name that leads to this machine takes precedence.
  static func endpoint(of bind: HostPort, with others: [Endpoint], on loop: any EventLoop) async throws(MeshError)
    -> Endpoint
  {
    let place = HostPort(host: found(for: bind.host, with: others), port: bind.port)
    let devices = place.endpoint == nil ? (try? System.enumerateDevices()) ?? [] : []
    let interface = devices.filter { $0.name == bind.host }
    if let named = try? await HostResolver.endpoint(of: place, setting: "bind", on: loop) {
      let isOwn = named.isLoopback || addresses(of: devices).contains(where: named.hasHost)
      if interface.isEmpty || isOwn { return named }
    }
    guard !interface.isEmpty else {
      throw MeshError(.addressUnavailable, "bind: the name \"\(bind.host)\" does not resolve, and no interface has it")
    }
    let usable = addresses(of: interface)
    let family: Endpoint.Family = Set(others.map(\.family)) == [.v6] ? .v6 : .v4
    guard let address = usable.first(where: { $0.family == family }) ?? usable.first else {
      throw MeshError(.addressUnavailable, "bind: the interface \(bind.host) has no address, or only a link-local one")
    }
    return address.with(port: bind.port)
  }

  private static func addresses(of devices: [NIONetworkDevice]) -> [Endpoint] {
    devices.compactMap { $0.address.flatMap { Endpoint($0) } }.filter { $0.with(port: 1).canBeMembers }
  }

  /// The addresses at which other machines may reach this one.
  private static var ownAddresses: [Endpoint] {
    addresses(of: (try? System.enumerateDevices()) ?? []).filter { !$0.isLoopback }
  }
}
