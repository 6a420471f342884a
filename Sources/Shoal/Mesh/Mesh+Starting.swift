import Logging
public import NIOCore
import NIOPosix
import ShoalCore
import ShoalSecurity
import Synchronization

extension Mesh {
  /// Starts a member: binds its port and looks for a seed node that admits it.
  ///
  /// Returns when the process has become a member, or has founded its cluster because it has no seeds but itself. If no
  /// seed answers in the first round, it returns as well, and keeps searching for as long as it runs. Call
  /// `waitUntilAdmitted()` to wait for admission, or use `start(_:joiningWithin:on:)`.
  ///
  /// If the task is cancelled, the member leaves the cluster, which may have admitted it already, and the call throws
  /// `.stopped`.
  ///
  /// - Parameter configuration: how the member joins the mesh and behaves in it.
  /// - Parameter eventLoop: the event loop to run on; by default one of the process-wide loops.
  /// - Throws: `MeshError` when the configuration cannot work, the port is taken, or the name belongs to a living
  ///   member. All resources are released then.
  public static func start(
    _ configuration: MeshConfiguration, on eventLoop: (any EventLoop)? = nil
  ) async throws(MeshError) -> Mesh {
    try await start(configuration, on: eventLoop, observer: nil)
  }

  /// Starts a member, and returns only when it has joined or founded its cluster.
  ///
  /// - Parameters:
  ///   - configuration: how the member joins the mesh and behaves in it.
  ///   - timeout: how long to keep trying seed nodes that do not answer.
  ///   - eventLoop: the event loop to run on; by default one of the process-wide loops.
  /// - Throws: `MeshError` as `start(_:on:)` does, and with code `.unreachable` after the timeout. It throws at once if
  ///   all seed nodes refuse its first attempt for one reason, such as `.wrongKey` or `.wrongCluster`. All resources are released then.
  public static func start(
    _ configuration: MeshConfiguration, joiningWithin timeout: Duration, on eventLoop: (any EventLoop)? = nil
  ) async throws(MeshError) -> Mesh {
    let outcome = Mutex<(result: Result<Mesh, MeshError>, reason: String?)>((.failure(.cancelledStart), nil))
    let (clock, begun) = (configuration.runtime.clock, configuration.runtime.clock.now)
    await clock.limit(to: min(timeout, .seconds(1 << 33))) {
      var started: Mesh?
      do throws(MeshError) {
        let mesh = try await start(configuration, on: eventLoop)
        started = mesh
        if let refusal = MeshError(mesh.publisher.read { $0.joinFailures }) { throw refusal }
        try await mesh.waitUntilAdmitted()
        outcome.withLock { $0.result = .success(mesh) }
      } catch {
        var failure = Task.isCancelled ? .cancelledStart : error
        if case .refused(let refusal)? = started?.publisher.read({ $0.stopReason }) {
          failure = MeshError(refusal, name: configuration.name)
        }
        outcome.withLock { [failure, started] in $0 = (.failure(failure), started?.joinFailure) }
        await started?.leave(timeout: .seconds(1))
      }
    }
    let (result, reason) = outcome.withLock { $0 }
    if case .failure(let error) = result, error.code == .cancelled, !Task.isCancelled, clock.now - begun >= timeout {
      throw MeshError(
        .unreachable, "\(configuration.name) has not joined within \(timeout): \(reason ?? "no seed node has answered")"
      )
    }
    return try result.get()
  }

  /// Starts a member, with an observer that is called on the event loop.
  package static func start(
    _ configuration: MeshConfiguration, on eventLoop: (any EventLoop)?, observer: (any DriverObserver)?
  ) async throws(MeshError) -> Mesh {
    try configuration.validate()
    if let folder = configuration.dataDirectory {
      let disk = configuration.runtime.disk
      do { try disk.makeFolder(disk.target(of: folder)) } catch { throw MeshError(error, of: folder) }
    }
    let loop = eventLoop ?? MultiThreadedEventLoopGroup.singleton.next()
    let reporter = Reporter(
      configuration.logger, metadata: ["self": "\(configuration.name)"], runtime: configuration.runtime, on: loop)
    let ignored = configuration.ignoredTags.filter { configuration.tags[$0] == nil }
    if !ignored.isEmpty {
      reporter.logger.warning(
        "tags in the settings are ignored; name them in MeshConfiguration(reading:tags:), or write them as a list",
        metadata: ["tags": "\(ignored.joined(separator: ", "))"])
    }
    if !configuration.hiddenSettings.isEmpty {
      reporter.logger.warning(
        "empty variables hide settings of the file, so their defaults apply; unset the variables",
        metadata: ["settings": "\(configuration.hiddenSettings.joined(separator: ", "))"])
    }
    let trust = try configuration.identity.map { identity throws(MeshError) in
      try NodeTrust(
        identity, of: .init(clusterID: configuration.clusterID, name: configuration.name),
        paths: identity.trustPaths(stateFile: configuration.stateFile), reporter: reporter)
    }
    let bind = try HostPort(configuration.bind, setting: "bind")
    let others = (configuration.seeds + [configuration.advertise].compactMap(\.self)).compactMap {
      Endpoint($0) ?? (try? HostPort(seed: $0))?.endpoint
    }
    let address = try await ListeningHost.endpoint(of: bind, with: others, on: loop)
    let port = try await configuration.transport.open(at: address, reporter: reporter)
    let (mesh, seeds): (Mesh, [SeedAddress])
    do throws(MeshError) {
      let bound = port.endpoint ?? address
      let identity: LocalMemberInfo
      (identity, seeds) = try await introduce(configuration, as: trust?.current.own, bound: bound, on: loop)
      mesh = try Mesh(
        configuration, identity: identity, trust: trust, port: port, boundEndpoint: bound, reporter: reporter,
        observer: observer)
    } catch {
      try? await loop.flatSubmit { port.close() }.get()
      throw error
    }
    await mesh.announcer.start { mesh.phase == .stopped ? nil : mesh.myself }
    do { try await mesh.join(through: seeds) } catch {
      await mesh.announcer.stop(within: .seconds(5))
      throw error
    }
    for case let component as any PluginComponent in configuration.components {
      type(of: component).startPlugin(in: mesh)
    }
    MetricsReporter.begin(for: mesh, factory: configuration.metrics)
    if configuration.healthCheck != nil { loop.execute { mesh.driver.startHealthCheck() } }
    return mesh
  }

  /// Returns the identity of a member that listens at `bound`, and its seeds.
  private static func introduce(
    _ configuration: MeshConfiguration, as credential: Credential?, bound: Endpoint, on loop: any EventLoop
  ) async throws(MeshError) -> (LocalMemberInfo, [SeedAddress]) {
    let seeds = try configuration.discovery.addresses()
    let advertised = try await advertisedEndpoint(configuration, bound: bound, seeds: seeds, on: loop)
    let placement = configuration.layers.lazy.compactMap(\.placementSettings).first
    var identity = LocalMemberInfo(
      id: credential?.nodeID ?? configuration.runtime.randomID(), name: configuration.name, endpoint: advertised,
      followsSeenAddress: configuration.advertise == nil && bound.isUnspecified,
      salt: configuration.runtime.randomNumber(), role: configuration.role, tags: configuration.tags,
      metadata: configuration.metadata, takesAES: NoiseCipher.Function.aesGCM.isAvailable,
      lacksPlacement: placement == nil, credential: credential?.recordField)
    (identity.holdsData, identity.placementSettings) = (configuration.holdsData, placement)
    if let check = configuration.healthCheck { identity.condition = check.firstCondition }
    do { try identity.validate() } catch { throw MeshError(.invalidConfiguration, error.description) }
    for case .endpoint(let seed) in seeds where seed.family != bound.family {
      throw MeshError(
        .invalidConfiguration,
        "seed \"\(seed)\" and the bound address \(bound) are of different families; "
          + (seed.family == .v4 && bound.isUnspecified
            ? "give the seed by its host name, or as [::ffff:\(seed.host)]:\(seed.port)"
            : "bind an address of the seed's family"))
    }
    // A seed with the bound address is this member itself, whatever address it advertises.
    return (identity, seeds.map { $0 == .endpoint(bound) ? .endpoint(advertised) : $0 })
  }

  /// The address at which other members reach a member that listens at `bound`.
  private static func advertisedEndpoint(
    _ configuration: MeshConfiguration, bound: Endpoint, seeds: [SeedAddress], on loop: any EventLoop
  ) async throws(MeshError) -> Endpoint {
    if let advertise = configuration.advertise {
      let endpoint = try await HostResolver.endpoint(
        of: try HostPort(advertise, setting: "advertise"), setting: "advertise", on: loop)
      return endpoint.port == 0 ? endpoint.with(port: bound.port) : endpoint
    }
    guard bound.isUnspecified else { return bound }
    let addresses = seeds.compactMap { if case .endpoint(let endpoint) = $0 { endpoint } else { nil } }
    return SourceAddress.guess(family: bound.family, seeds: addresses).with(port: bound.port)
  }

  /// Waits for the first round of asking seeds. If the task is cancelled, the member leaves, and this throws.
  private func join(through seeds: [SeedAddress]) async throws(MeshError) {
    let result: JoinOutcome.Result
    do {
      let joining = eventLoop.flatSubmit { [self] in driver.start(seeds: seeds, as: self, layers: layers) }
      result = try await withTaskCancellationHandler {
        try await joining.get()
      } onCancel: { [driver] in
        driver.eventLoop.execute {
          driver.step { node, now, outbox in node.engine.perform(.leave, now: now, into: &outbox) }
        }
      }
    } catch {
      driver.abandon()
      throw MeshError(.stopped, "the node failed during startup: \(error)")
    }
    if Task.isCancelled {
      await leave(timeout: .seconds(1))
      await shutdown()
      throw MeshError(.stopped, "the node was stopped during startup, because its task was cancelled")
    }
    guard case .stopped(let reason) = result else { return }
    await shutdown()
    if reason == .refused(.invalidRecord), let joinFailure { throw MeshError(.refused, joinFailure) }
    if case .refused(let refusal) = reason { throw MeshError(refusal, name: driver.identity.name) }
    throw MeshError(.stopped, "the node was stopped during startup: \(reason)")
  }
}

extension MeshError {
  fileprivate static let cancelledStart = MeshError(.cancelled, "the task was cancelled before the member had started")
}
