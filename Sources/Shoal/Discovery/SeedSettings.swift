import ShoalCore

/// The settings by which a member or client finds its cluster.
struct SeedSettings: Sendable {
  var seeds: [String] = []
  var providers: [any SeedProvider] = []
  var headers: [String: String] = [:]
  var formerPeers: [Endpoint] = []
  var secureSender: SeedDiscoveryHTTPClient.SecureSender?
  var registerCommand: String?
  var commandTimeout = ShellCommand.usualTimeout

  /// Longest wait for a call of a `SeedProvider`: 10 s, or longer for a slow command. After it, the call is cancelled and
  /// counts as failed.
  var providerPatience: Duration { max(.seconds(10), commandTimeout + .seconds(5)) }

  /// The seeds as the engine knows them. A provider is a host name with port 0, which `provider(named:)` finds.
  ///
  /// - Throws: `MeshError` for an invalid seed or header.
  func addresses() throws(MeshError) -> [SeedAddress] {
    guard headers.allSatisfy({ SeedDiscoveryHTTPClient.isHeader($0, $1) }) else {
      throw MeshError(.invalidConfiguration, "seedHeaders has a name or a value that HTTP does not allow")
    }
    guard (.seconds(1) ... .seconds(600)).contains(commandTimeout) else {
      throw MeshError(.invalidConfiguration, "seedCommandTimeout is \(commandTimeout), but must be 1 s to 10 min")
    }
    return try seeds.map(address) + providers.indices.map { .host(name(ofProvider: $0), port: 0) }
  }

  private func address(_ seed: String) throws(MeshError) -> SeedAddress {
    if provider(named: seed) != nil || MulticastDiscovery(seed) != nil { return .host(seed, port: 0) }
    let form =
      if seed.hasPrefix(MulticastDiscovery.prefix) {
        "multicast:GROUP:PORT with an IPv4 group, as in multicast:239.255.79.46:7948"
      } else if seed.hasPrefix(ConsulService.prefix) || seed.hasPrefix("consul:") && seed.contains("/") {
        "consul:URL/SERVICE, as in consul:http://127.0.0.1:8500/shoal"
      } else {
        ""
      }
    guard form.isEmpty else { throw MeshError(.invalidConfiguration, "seed \"\(seed)\" is not \(form)") }
    return try HostPort(seed: seed).seedAddress
  }

  /// The provider that a seed stands for; nil for an address, and for a multicast group.
  func provider(named seed: String) -> (any SeedProvider)? {
    if let number = providers.indices.first(where: { name(ofProvider: $0) == seed }) { return providers[number] }
    if let service = ConsulService(seed, web: web) { return service }
    return SeedSource(seed, web: web, commandTimeout: commandTimeout)
  }

  /// The providers in which a member registers itself, with their names for the log.
  func registries(of cluster: String) -> [(name: String, provider: any SeedProvider)] {
    var all: [(name: String, provider: any SeedProvider)] = []
    for seed in seeds { if let service = ConsulService(seed, web: web) { all.append((seed, service)) } }
    for (number, provider) in providers.enumerated() { all.append((name(ofProvider: number), provider)) }
    if let registerCommand {
      all.append(("command", ShellSeedRegistrar(command: registerCommand, cluster: cluster, timeout: commandTimeout)))
    }
    return all
  }

  private var web: SeedDiscoveryHTTPClient { SeedDiscoveryHTTPClient(headers: headers, secureSender: secureSender) }

  private func name(ofProvider number: Int) -> String { "provider \(number + 1) (\(type(of: providers[number])))" }
}
