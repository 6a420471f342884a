import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

/// Finds the addresses of seeds, and answers other processes that search by multicast. Confined to the event loop.
final class SeedFinder: @unchecked Sendable {
  private let reporter: Reporter
  private let keys: NodeKeys
  private let clusterID: String
  /// Downloads web pages that list seeds, over TLS; nil when the program cannot do that.
  private let secureReader: SeedSource.SecureReader?
  /// By multicast group, the sockets that answer processes which search the network for members.
  private var beacons: [Endpoint: any Channel] = [:]
  private var isClosed = false

  init(clusterID: String, keys: NodeKeys, secureReader: SeedSource.SecureReader?, reporter: Reporter) {
    (self.clusterID, self.keys, self.secureReader, self.reporter) = (clusterID, keys, secureReader, reporter)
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
  func beFound(by search: NetworkSearch, as member: @escaping @Sendable () -> (endpoint: Endpoint, livingCount: Int)) {
    if let beacon = beacons[search.group], beacon.isActive { return search.joinNetworks(with: beacon) }
    search.listen(on: reporter.eventLoop) { [self] in
      let (endpoint, livingCount) = member()
      return NetworkSearch.Presence(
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
  private var cluster: SealedSearch.Cluster { SealedSearch.Cluster(id: clusterID, keyring: keys.current) }

  private func find(_ host: String, port: UInt16, on eventLoop: any EventLoop) -> EventLoopFuture<[Endpoint]?> {
    if port == 0, let search = NetworkSearch(host) { return search.ask(cluster, on: eventLoop).map { $0 } }
    if port == 0, let source = SeedSource(host) { return source.resolve(on: eventLoop, by: secureReader).map { $0 } }
    return HostResolver.resolve(host, port: port, on: eventLoop).map { $0.isEmpty ? nil : $0 }
  }
}
