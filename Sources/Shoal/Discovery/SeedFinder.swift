import Logging
import NIOCore
import NIOPosix
import ShoalCore
import ShoalSecurity

/// Finds the addresses of seeds, and answers other processes that search by multicast. Confined to the event loop.
final class SeedFinder: @unchecked Sendable {
  /// Most addresses without a port that are taken from one answer of a provider.
  private static let bareHostLimit = 64

  let answers = SeedJoinResponses()
  private let reporter: Reporter
  private let keys: NodeKeyring
  private let clusterID: String
  private let discovery: SeedSettings
  /// By multicast group, the sockets that answer processes which search the network for members.
  private var beacons: [Endpoint: any Channel] = [:]
  private var isClosed = false

  init(clusterID: String, keys: NodeKeyring, discovery: SeedSettings, reporter: Reporter) {
    (self.clusterID, self.keys, self.discovery, self.reporter) = (clusterID, keys, discovery, reporter)
  }

  /// Resolves a seed to addresses; nil when its name does not resolve, or when a source of seeds lists none.
  func lookUp(_ host: String, port: UInt16) -> EventLoopFuture<[Endpoint]?> {
    find(host, port: port, on: reporter.eventLoop).recover { [reporter] reason in
      reporter.complain(
        "seed lookup returned no addresses", ["seed": "\(host)", "reason": "\(reason)"], cause: "seed \(host)")
      return nil
    }
  }

  /// Answers other processes that look for members in the multicast group of `search`.
  ///
  /// - Parameter member: returns this member's address, and the number of living members.
  func beFound(
    by search: MulticastDiscovery, as member: @escaping @Sendable () -> (endpoint: Endpoint, livingCount: Int)
  ) {
    if let beacon = beacons[search.group], beacon.isActive { return search.joinNetworks(with: beacon) }
    search.listen(on: reporter.eventLoop) { [self] in
      let (endpoint, livingCount) = member()
      return MulticastDiscovery.Presence(
        endpoint: endpoint, livingCount: livingCount, cluster: cluster, runtime: reporter.runtime)
    }.whenComplete { [self] result in
      switch result {
      case .success(let channel) where isClosed: channel.close(promise: nil)
      case .success(let channel):
        beacons[search.group] = channel
        search.joinNetworks(with: channel)
      case .failure(let error):
        reporter.complain(
          "others cannot find this node by multicast", ["group": "\(search.group)", "error": "\(error)"])
      }
    }
  }

  /// Closes the sockets for multicast. The futures complete when they have closed.
  func close() -> [EventLoopFuture<Void>] {
    isClosed = true
    for beacon in beacons.values { beacon.close(promise: nil) }
    return beacons.values.map(\.closeFuture)
  }

  /// The cluster's name and keys, which encrypt multicast searches for members.
  private var cluster: EncryptedDiscoveryQuery.Cluster {
    EncryptedDiscoveryQuery.Cluster(id: clusterID, keyring: keys.current)
  }

  private func find(_ host: String, port: UInt16, on eventLoop: any EventLoop) -> EventLoopFuture<[Endpoint]?> {
    if port == 0, let search = MulticastDiscovery(host) { return search.ask(cluster, on: eventLoop).map { $0 } }
    if port == 0, let provider = discovery.provider(named: host) {
      let (promise, runtime) = (eventLoop.makePromise(of: [Endpoint]?.self), reporter.runtime)
      runtime.task { [patience = discovery.providerPatience] in
        do { promise.succeed(try await Self.endpoints(from: provider, within: patience, on: runtime)) } catch {
          promise.fail(error)
        }
      }
      return promise.futureResult
    }
    return HostResolver.resolve(host, port: port, on: eventLoop).map { $0.isEmpty ? nil : $0 }
  }

  /// Asks a provider for its addresses, and resolves host names. Begins no look-up after `patience`.
  ///
  /// - Throws: the reason when there are no addresses.
  private static func endpoints(from provider: any SeedProvider, within patience: Duration, on runtime: any NodeRuntime)
    async throws
    -> [Endpoint]
  {
    let addresses = try await runtime.attempt(within: patience) { try await provider.addresses() }
    // Words without a port come last, since they may be no host names at all.
    let ordered = addresses.filter { $0.contains(":") } + addresses.filter { !$0.contains(":") }.prefix(bareHostLimit)
    let end = runtime.clock.now + patience
    var endpoints: [Endpoint] = []
    for place in ordered.lazy.compactMap({ try? HostPort(seed: $0) }) {
      if let endpoint = place.endpoint {
        endpoints.append(endpoint)
      } else if runtime.clock.now < end {
        endpoints += try await HostResolver.threads.runIfActive {
          HostResolver.addresses(of: place.host, port: place.port)
        }
      }
    }
    guard !endpoints.isEmpty else { throw SeedFailure("its response contains no HOST:PORT") }
    return endpoints
  }
}
