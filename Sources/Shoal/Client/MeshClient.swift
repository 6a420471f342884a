import Logging
public import NIOCore
import NIOPosix
public import ShoalCore
public import ShoalSecurity

/// A process that exchanges messages with members of a cluster without joining it. It is in no member's view, is not
/// probed, and needs no port.
///
/// ```swift
/// let client = try await MeshClient.connect(to: ["10.0.0.5:7946"], key: key)
/// for member in try await client.members() { try await client.send(bytes, to: member.id) }
/// await client.close()
/// ```
/// One member, its home, tells the client about the others. When the home is gone, another member replaces it. The
/// client connects to each member that it sends to, and keeps the connection for `messaging.idleTimeout` after the last
/// message. While the session lasts, the member can send to the client too, at the `sender` of a message that it got.
///
/// The client can publish and subscribe to topics, use the cluster's stores, and look up which members own which keys:
/// see `publish(_:to:timeout:options:)`, `subscribe(to:)`, `store(_:of:)` and `placement`.
///
/// ## Sessions and topics
///
/// A member cannot connect to a client, but a client reconnects by itself. Their session ends when the client closes,
/// or stays away for `messaging.clientTimeout` (10 s). With members other than its home member, it also ends after
/// `messaging.idleTimeout` (1 min) without a message.
///
/// A client's topics pass through a *forwarding member*, and a *standby member* buffers them in case the first fails.
///
/// | situation | what happens |
/// |---|---|
/// | The forwarding member leaves, dies or freezes. | The standby takes over within 3 s. Nothing is lost. |
/// | Both members fail within about 5 s. | The client reports a gap. |
/// | The forwarding member loses publications itself. | The client reports a gap. |
/// | The client is slower than the publishers. | A member buffers 16 MiB for all its clients together. Beyond that, the client reports a gap. |
/// | The forwarding member dies during the client's `publish`. | The error's `mayHaveArrived` is true. Publishing again may deliver a duplicate. |
/// | The client has just changed its forwarding member. | Its own publications can arrive out of order, also in a causal topic. |
///
/// - **With a `.total` subscription**, a gap also calls `onOrderBroken`. A client can change sides in a network
///   partition without a quorum. It then calls `onOrderBroken` only if the new side's order is behind its own position.
/// - **Subscribers see the forwarding member as the publisher.** So a `.latest` topic keeps one value for that member
///   and all its clients together.
/// - **Clients do not receive publications** whose size is within 1 KiB of `messaging.messageLimit`.
public final class MeshClient: MessageSender, ClockedSender {
  /// The identity of this client. Each `MeshClient` gets a new random one.
  public let id: NodeID
  /// This client's clock. Code that sleeps and measures with it runs in virtual time in a `TestCluster`.
  public var clock: MeshClock { driver.clock }
  let outlet: MessageOutlet
  let driver: ClientDriver

  private init(driver: ClientDriver) {
    self.driver = driver
    id = driver.nodeID
    outlet = MessageOutlet(
      nodeID: driver.nodeID, gate: driver.gate, tracing: driver.messages.tracing,
      canSend: { peer in driver.read { $0.member(peer) != nil } },
      isStopped: { driver.read { $0.phase == .stopped } }, lookUp: { await driver.refresh() },
      failedCalls: driver.failedCalls, receiver: driver.messages.receiver)
  }

  /// Connects to a cluster through any of its members.
  ///
  /// - Parameters:
  ///   - seeds: `HOST:PORT` of seed nodes. All are tried at once, and the first that accepts the client becomes its
  ///     home.
  ///   - key: the key of the cluster; nil only with `insecure`.
  ///   - eventLoop: the event loop to run on; by default one of the process-wide loops.
  /// - Throws: `MeshError`: `.tooManyClients` when every member that answered is at its limit of clients, `.wrongKey`,
  ///   `.wrongCluster`, `.refused` for its identity, `.unreachable` with the reason for each seed, `.noKey` and `.invalidConfiguration`. All
  ///   resources are released then.
  public static func connect(
    to seeds: [String], key: ClusterKey?, configuration: MeshClientConfiguration = MeshClientConfiguration(),
    on eventLoop: (any EventLoop)? = nil
  ) async throws(MeshError) -> MeshClient {
    try configuration.validate()
    guard key != nil || configuration.insecure else {
      throw MeshError(.noKey, "no encryption key: set the cluster key, or set insecure to run without encryption")
    }
    guard !seeds.isEmpty || !configuration.seedProviders.isEmpty else {
      throw MeshError(.invalidConfiguration, "seeds is empty, but a client needs the HOST:PORT of at least one member")
    }
    let topicCount = configuration.handlers.subscriptions.count
    guard topicCount <= TopicPollRequest.topicLimit else {
      throw MeshError(
        .invalidConfiguration,
        "handlers subscribe to \(topicCount) topics, but a client can follow \(TopicPollRequest.topicLimit); remove some"
      )
    }
    let addresses = try configuration.discovery(seeds: seeds).addresses()
    let loop = eventLoop ?? MultiThreadedEventLoopGroup.singleton.next()
    let keyring = Keyring(try ClusterKey.sealing(key))
    let trust = try configuration.identity.map { identity throws(MeshError) in
      try NodeTrust(
        identity, of: .init(clusterID: configuration.clusterID, name: nil),
        paths: identity.trustFile.map { [$0] } ?? [],
        reporter: Reporter(configuration.logger, runtime: configuration.runtime, on: loop))
    }
    let id = trust?.current.own.nodeID ?? configuration.runtime.randomID()
    let reporter = Reporter(
      configuration.logger, metadata: ["client": "\(id.short)"], runtime: configuration.runtime, on: loop)
    let port = try await configuration.transport.open(at: nil, reporter: reporter)
    let driver = ClientDriver(configuration, id: id, keyring: keyring, trust: trust, port: port, reporter: reporter)
    let failures = await driver.start(seeds: addresses)
    if let failures {
      await driver.close()
      throw MeshError(client: failures)
    }
    return MeshClient(driver: driver)
  }

  /// Sends one message. `send` and `request` use it.
  @discardableResult
  public func deliver(_ message: OutgoingMessage) async throws(MessageError) -> [UInt8] {
    try await outlet.deliver(message)
  }

  /// The handlers of this client. They can be added, replaced and removed at any time.
  ///
  /// If one new handler cannot work, for instance because two types have one name, all new handlers are refused, with
  /// an error in the log. They are also refused when the client would subscribe to more than 100 topics.
  public var handlers: MessageHandlers {
    get { driver.messages.handlers.current }
    set { driver.messages.add(newValue) }
  }

  public var serializer: any MessageSerializer { driver.messages.handlers.serializer }

  /// The member that tells this client about the others; nil while the client looks for one.
  public var home: Member? { driver.read { engine in engine.home.flatMap { engine.member($0) } } }

  /// Returns the living members, sorted by name, as the home member sees them now.
  ///
  /// - Throws: `MeshError`: `.unreachable` while there is no home, `.stopped` after `close()`.
  public func members() async throws(MeshError) -> [Member] {
    await driver.refresh()
    guard driver.read({ $0.phase != .stopped && $0.home != nil }) else {
      guard !outlet.isStopped() else { throw MeshError(.stopped, "the client is closed") }
      throw MeshError(.unreachable, "no member is reachable; the client keeps retrying")
    }
    return driver.members
  }

  /// Chooses a member for a request, as `Mesh.pick` does, among the members that `home` has listed last. Costs no
  /// network traffic.
  ///
  /// - Parameter tags: tags that the member must have.
  /// - Returns: the chosen member; nil when no member matches.
  public func pick(_ rule: PickRule = .roundRobin, tagged tags: [String: String] = [:]) -> Member? {
    let dice = outlet.dice { [self] in home.map { Proximity(origin: $0.location) } }
    return driver.publisher.pools.pick(
      rule, among: .init(tags: tags, excluded: nil), avoiding: driver.failedCalls.avoided, with: dice,
      living: { driver.members }, member: { id in driver.read { $0.member(id) } })
  }

  /// Chooses the member for a key, as `Mesh.pick(forKey:tagged:)` does, among the members that `home` has listed last.
  public func pick(forKey key: String, tagged tags: [String: String] = [:]) -> Member? {
    driver.publisher.pools.pick(
      .hash(key), among: .init(tags: tags, excluded: nil, isConsistent: true), avoiding: [], with: outlet.dice(),
      living: { driver.members }, member: { _ in nil })
  }

  /// The members that can take work, as `Mesh.availableMembers(tagged:)` lists them. The lists come from `home`, and are
  /// up to `client.refreshInterval` old.
  public func availableMembers(tagged tags: [String: String] = [:]) -> AvailableMembers {
    AvailableMembers(tagged: tags, by: driver.publisher, on: driver.runtime) { [driver] in
      PoolView(living: driver.members)
    }
  }

  /// The changes in the list of members that `home` keeps for this client. Each iteration begins with a snapshot.
  ///
  /// A client does not learn why a member is gone, so `.left` and `.reaped` also stand for a death. It gets no events
  /// about metadata, responsiveness or the coordinator.
  public var events: MeshEvents {
    MeshEvents(publisher: driver.publisher, living: { [driver] in driver.members }, departed: { nil })
  }

  /// Waits for unfinished messages, tells the connected members that this client leaves, and closes every connection.
  /// Handlers that still run at the timeout are cancelled. It works in a cancelled task too. Calling it again does nothing.
  ///
  /// - Parameter timeout: how long to wait for messages. Messages without an outcome by then end as `.notDelivered` or
  ///   `.unknown`. Default 2 s.
  public func close(timeout: Duration = .seconds(2)) async {
    driver.subscriber.close()
    driver.messages.receiver.expectStop(gracefullyUntil: clock.runtime.monotonic + Nanoseconds(timeout))
    let (begun, timeout) = (clock.now, max(timeout, .zero))
    // The waits run in a task of their own, because a cancelled task cannot wait.
    await clock.runtime.task { [driver, clock] in
      await driver.gate.waitUntilEmpty(for: timeout)
      await driver.close(within: min(timeout - (clock.now - begun), .seconds(60)))
    }.value
    await clock.runtime.wait(
      for: driver.messages.receiver.cancelRemaining(), within: min(timeout - (clock.now - begun), .seconds(2)))
  }
}
