import NIOCore
public import ShoalCore

/// One member of a mesh: the membership layer that a service embeds.
///
/// Getters answer at once, from what this member knows at that moment, and can be called from any thread. A getter of a
/// list takes time in proportion to the list's length. A member holds its sockets until `leave()` or `shutdown()`. When
/// either returns, all its sockets, timers and tasks are gone, and the process can start another member.
public final class Mesh: MessageSender {
  /// The identity of this process. It is generated randomly at each start, so it differs after a restart.
  public var id: NodeID { driver.identity.id }
  /// The address on which this member listens.
  public let boundEndpoint: Endpoint
  /// The address at which other members reach this one. Unless it is configured, it may change: when the cluster admits
  /// this member, and when the machine's address changes.
  public var endpoint: Endpoint { myself.endpoint }
  /// The name of the cluster, as configured.
  public var clusterID: String { driver.configuration.clusterID }
  /// The unique ID that a cluster with a quorum gets at its first election, as 16 hexadecimal digits. Clusters with
  /// different UIDs never merge. Nil without a quorum, and before that election.
  public var clusterUID: String? { driver.read { $0.clusterUID }?.description }
  /// This member's clock. Code that sleeps and measures with it runs in virtual time in a `TestCluster`.
  public var clock: MeshClock { driver.runtime.clock }
  /// This member's name. Unlike `myself`, it takes no lock.
  package var memberName: String { driver.identity.name }
  let outlet: MessageOutlet
  let driver: EngineDriver
  let layers: MemberFeatureLayers
  let announcer: SeedAnnouncer
  let plugins: RunningPlugins
  var publisher: EventPublisher { driver.publisher }

  /// Creates a member and the layers of its configuration, and reads their files.
  init(
    _ configuration: MeshConfiguration, identity: LocalMemberInfo, trust: NodeTrust?, port: any TransportPort,
    boundEndpoint: Endpoint, reporter: Reporter, observer: (any DriverObserver)?
  ) throws(MeshError) {
    let prepared = configuration.layers.compactMap { ($0 as? any FeatureLayerFactory)?.prepare(for: configuration) }
    let driver = try EngineDriver(
      configuration, identity: identity, trust: trust, port: port, reporter: reporter,
      components: configuration.components + prepared.flatMap(\.components),
      records: prepared.compactMap(\.records).first, observer: observer)
    (self.driver, self.boundEndpoint, plugins) = (driver, boundEndpoint, RunningPlugins(clock: driver.runtime.clock))
    layers = MemberFeatureLayers(prepared.map { $0.make(driver) } + [plugins])
    announcer = SeedAnnouncer(
      driver.configuration.discovery, cluster: driver.configuration.clusterID, reporter: driver.reporter)
    outlet = MessageOutlet(
      nodeID: driver.identity.id, gate: driver.gate, tracing: driver.messages.tracing,
      canSend: { [id = driver.identity.id] peer in
        driver.read { peer == id && $0.phase == .admitted || $0.isLivingPeer(peer) || $0.isClient(peer) }
      },
      isStopped: { driver.publisher.read { $0.isStopped } }, lookUp: nil,
      failedCalls: RecentlyFailedPeers(driver.runtime), receiver: driver.messages.receiver, meters: reporter.meters)
    reporter.meters.enable(.request, .update)
  }

  // MARK: What this member knows now

  /// The living members (alive or suspect), including this one, sorted by name.
  public var members: [Member] { driver.members(living: true) }
  /// Members that died or left and are still remembered, sorted by name.
  public var departed: [Member] { driver.members(living: false) }
  /// This member's own record.
  public var myself: Member { driver.read { $0.myself } }
  /// A hash of the living members, independent of their order. Members with the same view have the same hash.
  public var fingerprint: UInt64 { driver.read { $0.fingerprint } }
  /// Whether the view has converged: all peers that this member has heard from since its view last changed agree with
  /// that view.
  public var isConverged: Bool { driver.read { $0.isConverged } }
  /// Whether this member seems to be cut off, because it has heard from no other member for a while. Meanwhile it keeps
  /// its suspicions of other members to itself.
  public var isIsolated: Bool { driver.read { $0.isIsolated } }
  /// This member's current lifecycle phase, such as joining or admitted.
  public var phase: NodePhase {
    guard !publisher.read({ $0.isStopped }) else { return .stopped }
    return driver.read { $0.phase == .admitted && $0.isFetchingMembers ? .joining : $0.phase }
  }
  /// Whether `phase` was `.admitted` at the engine's latest step; a shutdown does not reset it. Unlike `phase`, this never
  /// waits for the event loop.
  package var hasJoined: Bool { publisher.read { $0.hasJoined } }
  /// Why the latest attempt to join failed, in a sentence; nil once this process is a member, and before the first
  /// failure.
  public var joinFailure: String? { publisher.read { $0.joinFailures.last }?.explanation }
  /// Why this member's state cannot be written to disk; nil while it can. Meanwhile this member does not vote,
  /// coordinate, or agree on the placement of keys.
  public var stateFailure: String? { publisher.read { $0.stateFailures.values.min() } }
  /// Lifeguard's score of this member's own health: 0 is healthy.
  public var localHealthScore: Int { driver.read { $0.localHealthScore } }

  /// The parts of its work that this member logs step by step. Default none. The lines have the level `debug`, and are
  /// written whatever the logger's level, 1,000 a second at most. A topic that is off costs nothing measurable.
  public var logTopics: Set<LogTopic> {
    get { driver.reporter.debug.topics }
    set { driver.reporter.debug.select(newValue) }
  }

  /// All counters of the engine, encryption, sockets and messages.
  public var counters: [(name: String, value: UInt64)] {
    // The event loop waits while its counters are copied, but not while they get their names.
    let (security, transport) = publisher.read { ($0.security, $0.transport) }
    let (core, messaging, broadcasting) = driver.loop.read {
      ($0.engine.counters, $0.messenger.counters, $0.broadcaster.counters)
    }
    return core.all + security.all + transport.all + messaging.all + broadcasting.all + [
      ("messages_unhandled", driver.gate.unhandled), ("clients", UInt64(driver.read { $0.clientCount })),
    ]
  }

  /// The datagrams that this member has sent, and its bytes on UDP and TCP.
  package var sentTotals: (packets: UInt64, bytes: UInt64) {
    let transport = publisher.read { $0.transport }
    return (transport.datagramsWritten, transport.datagramBytesWritten + transport.streamBytesWritten)
  }

  /// Totals of how suspicions have ended, and of how late timers were.
  var observedTimes: ObservedTimes.Totals { publisher.read { $0.times } }

  /// Returns the living member with this name.
  public func member(named name: String) -> Member? {
    driver.read { $0.livingMember(named: name) }.map(driver.judged)
  }

  /// Returns the member with this NodeID, living or remembered. Takes a lock.
  public func member(_ id: NodeID) -> Member? { driver.member(id) }

  /// Waits until this process is a member of its cluster. Returns at once when it already is.
  ///
  /// `Mesh.start` can return earlier, when no seed answers in the first round. The search for a seed then continues.
  ///
  /// - Throws: `MeshError` with code `.stopped` when the member stops first, `.cancelled` when the waiting task is
  ///   cancelled.
  public func waitUntilAdmitted() async throws(MeshError) {
    let events = publisher.subscribe()
    while phase == .idle || phase == .joining {
      guard await events.nextOfService() == nil else { continue }
      guard phase == .stopped else { throw MeshError(.cancelled, "the waiting task was cancelled") }
    }
    guard phase == .admitted else { throw MeshError(.stopped, "the node stopped before it joined its cluster") }
  }

  // MARK: Messages, handlers and events

  /// Sends one message. `send`, `request` and similar methods use it.
  @discardableResult
  public func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] {
    try await outlet.deliver(message)
  }

  /// Sends bytes as `MessageSender.send(_:to:options:)` does. Small messages in a burst cost less this way.
  public func send(
    _ bytes: [UInt8], to receiver: NodeID, options: SendOptions = SendOptions()
  ) async throws(MessageError) {
    guard !outlet.packs(bytes, to: receiver, options: options) else { return }
    _ = try await outlet.deliver(OutgoingMessage(bytes, to: receiver, options: options))
  }

  /// Sends bytes without reporting whether they arrive. Never waits.
  ///
  /// - Throws: `MessageError`, with code `.outboxFull` when the outbox is full. Nothing was sent then.
  public func sendOneWay(
    _ bytes: [UInt8], to receiver: NodeID, options: SendOptions = SendOptions()
  ) throws(MessageError) {
    try outlet.sendOneWay(OutgoingMessage(bytes, to: receiver, options: options))
  }

  /// The handlers of this member. Handlers can be added and replaced, and topics removed, at any time and by several
  /// tasks at once: `mesh.handlers.onMessage(Quote.self) { … }`.
  ///
  /// Assigning handlers adds them to the existing ones. Of two handlers for the same messages, the later registration
  /// wins, whenever it is assigned. The member keeps the serializer that it started with. If one new handler cannot
  /// work, for instance because two types have one name, all new handlers are refused, with an error in the log.
  public var handlers: MessageHandlers {
    get { driver.handlers.current }
    set { driver.messages.add(newValue) }
  }

  /// Additional handlers that only observe: they see messages beside the member's own handlers, and answer nothing.
  package var observers: MessageHandlers {
    get { driver.handlers.observers }
    set { driver.messages.add(newValue, isObserving: true) }
  }

  /// Encodes and decodes values: the serializer of `handlers`.
  public var serializer: any MessageSerializer { driver.handlers.serializer }

  /// The events of this member. Each iteration begins with a snapshot of the living members.
  ///
  /// `availableMembers(tagged:)` is simpler if you only need the current list.
  public var events: MeshEvents {
    MeshEvents(publisher: publisher, living: { [self] in members }, departed: { [self] in departed })
  }

  /// The events for a reader that tells members apart by NodeID, and looks their state up. A process may end twice in
  /// them. In return, the reader costs no memory for each member.
  package var engineEvents: MeshEvents {
    MeshEvents(publisher: publisher, living: { [self] in members }, departed: nil)
  }

  /// Explains how members came to their status, newest first. It finds them by name, or by the first 8 or more digits
  /// of their NodeID.
  public func explain(_ name: String) async -> [Explanation] {
    let prefix = name.utf8.count >= 8 && name.allSatisfy(\.isHexDigit) ? name.lowercased() : nil
    let ids = (driver.read { $0.members(living: true) + $0.members(living: false) }).filter { member in
      member.name == name || prefix.map { member.id.description.hasPrefix($0) } == true
    }.map(\.id)
    let found = try? await driver.eventLoop.submit { [driver] in ids.compactMap { driver.engine.explanation($0) } }
      .get()
    return (found ?? []).sorted { $0.member.seniority > $1.member.seniority }
  }

  /// Replaces this member's tags, which spread to all members by gossip. Setting the same tags again changes nothing.
  ///
  /// - Parameter tags: at most 64 tags, of 512 bytes in total. Keys must not be empty, and control characters are not
  ///   allowed.
  /// - Throws: `MeshError` with code `.invalidConfiguration` for tags that break these limits, `.stopped` when this
  ///   member has stopped. Nothing has changed then.
  public func setTags(_ tags: [String: String]) async throws(MeshError) {
    do { try RecordLimits.validate(tags, hasIdentity: driver.keys.trust != nil) } catch {
      throw MeshError(.invalidConfiguration, error.description)
    }
    try await perform(.setTags(tags))
  }

  /// Changes some of this member's tags. Tasks that do so at the same time do not undo each other's changes.
  ///
  /// ```swift
  /// try await mesh.updateTags { $0["shard"] = "7" }
  /// ```
  /// - Parameter change: runs once on the event loop, so it must return quickly, and never block.
  /// - Returns: the new tags.
  /// - Throws: `MeshError` as `setTags(_:)` does.
  @discardableResult
  public func updateTags(_ change: @escaping @Sendable (inout [String: String]) -> Void) async throws(MeshError)
    -> [String: String]
  {
    let result = try? await driver.eventLoop.submit { [driver] () -> Result<[String: String], MeshError>? in
      guard driver.engine.phase != .stopped else { return nil }
      var tags = driver.engine.myself.tags
      change(&tags)
      do { try RecordLimits.validate(tags, hasIdentity: driver.keys.trust != nil) } catch {
        return .failure(MeshError(.invalidConfiguration, "\(error)"))
      }
      driver.step { [tags] node, now, outbox in node.engine.perform(.setTags(tags), now: now, into: &outbox) }
      return .success(tags)
    }.get()
    guard let result, phase != .stopped else { throw MeshError(.stopped, "the node has already stopped") }
    return try result.get()
  }

  /// Calls a component of this member, a state machine beside membership, on the event loop. `body` must return
  /// quickly, and never block.
  ///
  /// - Returns: the result of `body`; nil when `MeshConfiguration.components` has none of this type, or this member has
  ///   stopped.
  public func withComponent<Kind: Component, Result: Sendable>(
    _ type: Kind.Type, _ body: @escaping @Sendable (inout Kind, inout ComponentContext) -> Result
  ) async -> Result? {
    try? await driver.eventLoop.submit { [driver] in
      // Calls that arrive together share one step, and so their messages and writes.
      defer { driver.loop.carryOutSoon() }
      return driver.loop.changeBesideEngine { node, _ in node.withComponent(type, now: driver.runtime.now, body) }
    }.get()
  }

  /// Returns the values of one type that a component passes to `context.emit` from now on, in order. The stream ends
  /// when this member stops, or when the reader's service shuts down gracefully.
  ///
  /// - Parameter bufferingPolicy: what a slow reader gets. By default the newest 65,536 values; older ones are dropped.
  public func results<Kind: Component, Value: Sendable>(
    of component: Kind.Type, as type: Value.Type,
    bufferingPolicy: AsyncStream<Value>.Continuation.BufferingPolicy = .bufferingNewest(65_536)
  ) -> AsyncStream<Value> {
    let (values, source) = AsyncStream.makeStream(of: Value.self, bufferingPolicy: bufferingPolicy)
    publisher.results.add(source, for: Kind.name)
    return values.endingAtGracefulShutdown(by: source)
  }

  // MARK: Metadata of members

  /// Returns the newest known metadata of a member. It is empty when the member has none, and nil when the member is
  /// unknown or its metadata has not arrived yet.
  public func metadata(of id: NodeID) async -> [UInt8]? {
    try? await driver.eventLoop.submit { [driver] in driver.engine.metadata(of: id) }.get()
  }

  /// Replaces this member's metadata. Other members learn of the new version by gossip, and pull the bytes, mostly from
  /// each other.
  ///
  /// - Parameter metadata: at most 65,536 bytes. Setting the same bytes again changes nothing.
  /// - Throws: `MeshError` with code `.invalidConfiguration` for more bytes, `.stopped` when this member has stopped.
  ///   Nothing has changed then.
  public func setMetadata(_ metadata: [UInt8]) async throws(MeshError) {
    do { try MetadataLimits.validate(metadata) } catch { throw MeshError(.invalidConfiguration, error.description) }
    try await perform(.setMetadata(metadata))
  }

  func perform(_ command: NodeCommand) async throws(MeshError) {
    let isDone = try? await driver.eventLoop.submit { [driver] in
      guard driver.engine.phase != .stopped else { return false }
      driver.step { node, now, outbox in node.engine.perform(command, now: now, into: &outbox) }
      return true
    }.get()
    guard isDone == true, phase != .stopped else { throw MeshError(.stopped, "the node has already stopped") }
  }
}
