import NIOCore
public import ShoalCore

extension Mesh {
  /// Gives this running member a further seed node, and waits until both are in one cluster.
  ///
  /// A process that still searches joins the seed's cluster. A member merges its own cluster with the seed's, as after a
  /// network partition. This member keeps the seed until it stops, unless the call fails.
  ///
  /// A cluster with a quorum, a coordinator and stores refuses a seed that it does not know. If the seed had such a
  /// cluster too, the entries and locks of one of them would be set aside.
  ///
  /// Two clusters with different values of `clusterUID` never merge: the call throws `.wrongCluster`.
  ///
  /// - Parameters:
  ///   - seed: `HOST:PORT`, or a host alone for port 7946.
  ///   - timeout: how long to wait for the seed. Default 10 s.
  /// - Returns: the member at that address.
  /// - Throws: `MeshError` with code `.invalidConfiguration` for an invalid address; `.wrongKey`, `.wrongCluster` or
  ///   `.noCommonVersion`; `.unreachable` after the timeout; `.operationRefused`, `.stopped` or `.cancelled`.
  @discardableResult
  public func join(_ seed: String, timeout: Duration = .seconds(10)) async throws(MeshError) -> Member {
    let place = try HostPort(seed: seed)
    let end = clock.now + timeout
    var endpoints = place.endpoint.map { [$0] } ?? []
    if endpoints.isEmpty {
      let lookUp = HostResolver.resolve(place.host, port: place.port, on: eventLoop)
      endpoints = (try? await driver.runtime.attempt(within: timeout) { try await lookUp.get() }) ?? []
      guard !Task.isCancelled else { throw MeshError(.cancelled, "the waiting task was cancelled") }
      guard !endpoints.isEmpty else { throw MeshError(.unreachable, "the name \"\(place.host)\" does not resolve") }
    }
    endpoints.removeAll { $0 == endpoint || $0 == boundEndpoint }
    guard !endpoints.isEmpty else { throw ownAddress(place) }
    try requireHarmlessMerge(with: place, at: endpoints)
    let (answers, isKnown) = (driver.loop.seeds.answers, driver.read { $0.hasSeed(place.seedAddress) })
    answers.watch(endpoints)
    defer { answers.unwatch(endpoints) }
    do {
      return try await member(of: place, at: endpoints, until: end)
    } catch {
      if !isKnown { try? await perform(.removeSeed(place.seedAddress)) }
      throw error
    }
  }

  private func requireHarmlessMerge(with seed: HostPort, at endpoints: [Endpoint]) throws(MeshError) {
    guard layers.all.contains(where: \.keepsEntries), quorum != .none, coordinator != nil,
      !(members + departed).contains(where: { endpoints.contains($0.endpoint) })
    else { return }
    throw MeshError(
      .operationRefused,
      "\(myself.name) has a cluster with a quorum and stores, and a merge with \(seed) could set the entries of either side "
        + "aside; let the new agent join from its side, or stop it, delete its files, and start it with a seed")
  }

  /// Asks a seed once a second until a living member is found at one of its addresses.
  private func member(
    of seed: HostPort, at endpoints: [Endpoint], until end: MeshClock.Instant
  ) async throws(MeshError) -> Member {
    var askAt = clock.now
    let begin = driver.runtime.monotonic
    while true {
      if clock.now >= askAt {
        try await perform(.addSeed(seed.seedAddress))
        askAt = clock.now + .seconds(1)
      }
      var failures: [JoinFailure] = []
      var found = members.first { endpoints.contains($0.endpoint) }
      for endpoint in endpoints {
        switch driver.loop.seeds.answers.answer(at: endpoint) {
        case .reached(id): if endpoints.count == 1 { throw ownAddress(seed) }
        case .reached(let peer): found = found ?? member(peer)
        case .failed(let failure): failures.append(JoinFailure(seed: "\(seed)", cause: .stream(failure)))
        case nil: break
        }
      }
      if let found, found.status.isLiving, phase == .admitted { return found }
      if let other = foreignContacts.last(where: { $0.time >= begin && $0.endpoint.map(endpoints.contains) == true }) {
        let cause =
          other.cluster.map {
            "\(seed) belongs to the cluster \($0), and \(myself.name) to the cluster \(clusterUID ?? "")"
          }
          ?? "another \(myself.name) runs in the cluster of \(seed), and one of the two has a copy of the other's state file"
        throw MeshError(.wrongCluster, "\(cause); stop the agent that is to move, and run \"shoal detach\" there")
      }
      if failures.count == endpoints.count, let error = MeshError(failures) { throw error }
      guard clock.now < end else {
        throw MeshError(
          .unreachable, failures.first?.explanation ?? joinFailure ?? "seed \(seed) did not answer in time")
      }
      do { try await clock.sleep(for: min(.milliseconds(50), end - clock.now)) } catch {
        throw MeshError(.cancelled, "the waiting task was cancelled")
      }
    }
  }

  private func ownAddress(_ seed: HostPort) -> MeshError {
    MeshError(.invalidConfiguration, "\(seed) is the address of \(myself.name) itself; give that of another member")
  }
}
