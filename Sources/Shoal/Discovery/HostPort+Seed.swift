import ShoalCore

extension HostPort {
  /// The port of a seed or a bind address that names none.
  package static let usualPort: UInt16 = 7_946

  /// Parses `HOST:PORT`, or a host alone, which gets `defaultPort`.
  package init(_ text: String, setting: String, defaultPort: UInt16) throws(MeshError) {
    do { self = try HostPort(text, setting: setting) } catch {
      let host = text.hasPrefix("[") && text.hasSuffix("]") ? String(text.dropFirst().dropLast()) : text
      let isName =
        text.contains(where: \.isLetter) && text.allSatisfy { $0.isLetter || $0.isNumber || "-._".contains($0) }
      guard isName || Endpoint(address: host, port: Self.usualPort) != nil else { throw error }
      self = HostPort(host: host, port: defaultPort)
    }
  }

  /// Parses the address of a seed: `HOST:PORT`, or a host alone.
  init(seed text: String) throws(MeshError) {
    try self.init(text, setting: "seed", defaultPort: Self.usualPort)
    guard port != 0 else {
      throw MeshError(.invalidConfiguration, "seed \"\(text)\" has port 0; give the port that the seed listens on")
    }
  }

  var seedAddress: SeedAddress { endpoint.map { .endpoint($0) } ?? .host(host, port: port) }
}
