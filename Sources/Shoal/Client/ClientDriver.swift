import Logging
import NIOCore
import ShoalCore
import ShoalSecurity
import ShoalStore

/// Runs a client on its `NodeLoop`. A client only dials connections: it accepts none, and uses no datagrams.
///
/// All methods run on the event loop unless they say otherwise. Constants can be read from any thread.
final class ClientDriver: @unchecked Sendable {
  let loop: NodeLoop<ClientEngine>
  let configuration: MeshClientConfiguration
  let failedCalls: RecentlyFailedPeers
  let subscriber: ClientTopicSubscriber
  /// The partitions of the key space with their owners, as members have told them last.
  let placements: PlacementView
  let partitionMapAge: PartitionMapCacheAge
  let directOwners = ReachableKeyOwners()
  let unreadableEntries = UnreadableEntries()
  let clusterClock: ClusterClock
  let publisher: EventPublisher
  let poolMemory: ClientPoolMemory

  private var listDiffer = MemberListDiffer()
  private var knownHome: NodeID?
  /// The task that waits in `start`. It gets nil once a member has accepted the client, or the reasons why none did.
  private var starter: CheckedContinuation<[JoinFailure]?, Never>?
  /// Tasks that wait in `refresh` for the list of members.
  private var refreshers: [CheckedContinuation<Void, Never>] = []

  init(
    _ configuration: MeshClientConfiguration, id: NodeID, keyring: Keyring, trust: NodeTrust?, port: any TransportPort,
    reporter: Reporter
  ) {
    let (runtime, clusterID) = (reporter.runtime, configuration.clusterID)
    var messaging = configuration.messaging
    messaging.offersCompression = configuration.compression != nil
    let engine = ClientEngine(
      identity: id, configuration: configuration.client, messaging: configuration.messaging,
      randomSeed: runtime.randomNumber())
    let keys = NodeKeyring(keyring, store: nil, trust: trust, reporter: reporter)
    loop = NodeLoop(
      Node(engine, identity: id, configuration: messaging, randomSeed: runtime.randomNumber(), isClient: true),
      connections: PeerConnectionManager(
        port, nodeID: id, clusterID: clusterID, keys: keys, compression: configuration.compression, reporter: reporter),
      messages: MessageDriver(
        nodeID: id, messaging,
        handlers: HandlerRegistry(configuration.handlers, topicLimit: TopicPollRequest.topicLimit),
        tracing: MessageTracing(tracer: configuration.tracer), keys: keys, reporter: reporter),
      seeds: SeedFinder(clusterID: clusterID, keys: keys, discovery: configuration.discovery(), reporter: reporter))
    self.configuration = configuration
    clusterClock = ClusterClock(reporter: reporter, gate: loop.messages.gate)
    publisher = EventPublisher(startedAt: runtime.now.wallMilliseconds, poolRule: configuration.poolRule)
    poolMemory = ClientPoolMemory(holdTime: configuration.poolHoldTime)
    failedCalls = RecentlyFailedPeers(runtime)
    subscriber = ClientTopicSubscriber(clock: runtime.clock)
    placements = PlacementView(PlacementConfiguration()) { runtime.monotonic }
    partitionMapAge = PartitionMapCacheAge(clock: runtime.clock)
  }

  var nodeID: NodeID { messages.nodeID }
  var reporter: Reporter { loop.reporter }
  var eventLoop: any EventLoop { reporter.eventLoop }
  var logger: Logger { reporter.logger }
  var messages: MessageDriver { loop.messages }
  var gate: MessageGate { messages.gate }
  var messageLimit: Int { configuration.messaging.messageLimit }

  // MARK: Methods that any task can call

  func read<Value: Sendable>(_ body: (borrowing ClientEngine) -> Value) -> Value { loop.read { body($0.engine) } }

  /// Searches for a member that accepts this client, and returns nil when it is found. If no member accepts the client,
  /// returns the reasons, and the search continues.
  func start(seeds: [SeedAddress]) async -> [JoinFailure]? {
    runtime.task { await self.followTopics() }
    return await withCheckedContinuation { continuation in
      eventLoop.execute { [self] in
        loop.start(for: self)
        starter = continuation
        loop.step { node, now, outbox in node.engine.start(seeds: seeds, now: now.monotonic, into: &outbox) }
      }
    }
  }

  /// Fetches the list of all members from the home member, through which the client learns about the cluster. Returns
  /// when the list has arrived, or when there is no home.
  func refresh() async {
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      eventLoop.execute { [self] in
        refreshers.append(continuation)
        loop.step { node, _, _ in node.engine.refresh() }
        settleWaiters()
      }
    }
  }

  /// Tells all connected members that this client leaves, and closes every connection and timer. Nothing runs after
  /// this has returned.
  ///
  /// - Parameter limit: how long connections may take to send their written data.
  func close(within limit: Duration = .seconds(2)) async {
    subscriber.close()
    try? await eventLoop.flatSubmit { [self] in
      loop.perform(messages.goodbyes(to: loop.node.messenger.connectedPeers))
      loop.step { node, now, outbox in
        node.engine.stop(into: &outbox)
        node.stop(now: now, into: &outbox)
      }
      let closed = loop.close(afterWrites: true)
      let abort = eventLoop.scheduleTask(in: TimeAmount(max(limit, .milliseconds(1)))) {
        self.loop.connections.abortClosing()
      }
      closed.whenComplete { _ in abort.cancel() }
      placements.finish()
      publisher.publish([.stopped(.shutdown)]) { $0.isStopped = true }
      publisher.finish()
      settleWaiters()
      return closed
    }.get()
  }

  // MARK: Following the home member

  /// The members that the home member has listed last, sorted by name. Call it from any thread.
  var members: [Member] {
    let (members, revision) = read { ($0.members, $0.membersRevision) }
    let lists = publisher.memberLists
    return lists.members(living: true, revision: revision) ?? lists.keep(members, living: true, revision: revision)
  }

  private func noteHome() {
    let home = read { $0.home }
    guard home != knownHome else { return }
    knownHome = home
    if let home {
      logger.info("connected to the cluster as a client", metadata: ["node": "\(home.short)"])
    } else {
      logger.info("the member that supplies the member list is not responding; trying another member")
    }
  }

  /// Asks the home member, which tells this client about the others, for the list of members, if the engine wants it.
  private func askHome() {
    guard let (query, home, patience) = loop.change({ node, _ in node.engine.takeQuery() }) else { return }
    // The request travels in the flow of replies, because busy handlers cannot delay that flow.
    let draft = MessageGate.Draft(
      kind: .request, peer: home, lane: .replies, name: Message.membersName, payload: query.bytes)
    runtime.task { [self] in
      let answer = try? await gate.ask(draft, timeout: .nanoseconds(Int64(clamping: patience)))
      eventLoop.execute { [self] in
        loop.step { node, now, outbox in
          if let answer {
            node.engine.answered(answer.rawSpan, from: home, now: now.monotonic, into: &outbox)
          } else {
            node.engine.unanswered(by: home, now: now.monotonic, into: &outbox)
          }
        }
      }
    }
  }

  private func settleWaiters() {
    let (phase, isBetweenSearches, isRefreshing, failures) = read {
      ($0.phase, $0.isBetweenSearches, $0.isRefreshing, $0.failures)
    }
    if let starter, phase == .connected || phase == .stopped || isBetweenSearches {
      self.starter = nil
      starter.resume(returning: phase == .connected ? nil : failures)
    }
    if !isRefreshing || phase == .stopped {
      for refresher in refreshers { refresher.resume() }
      refreshers = []
    }
  }
}

/// A client's part in the work of its loop.
extension ClientDriver: NodeLoopDelegate {
  func send(_ outbox: inout Outbox, wasEngineCalled: Bool) { messages.take(outbox.handovers) }

  func resolve(_ id: DNSLookupID, host: String, port: UInt16) {
    loop.seeds.lookUp(host, port: port).whenSuccess { endpoints in
      self.loop.step { node, now, outbox in
        node.engine.resolved(id, endpoints: endpoints ?? [], now: now.monotonic, into: &outbox)
      }
    }
  }

  func report(_ events: [EngineEvent], _ warnings: [OperatorWarning], addressQuery: Endpoint?) {
    for case .joinFailed(let failure) in events {
      logger.warning("this client cannot reach any seed node", metadata: ["reason": "\(failure.explanation)"])
    }
  }

  /// Keeps commands about topics from the engine, because members publish and subscribe for the client.
  func admit(_ commands: [MessageCommand]) -> [MessageCommand] { commands.filter { !subscriber.takes($0) } }

  func didStep(wasEngineCalled: Bool) {
    let (members, revision) = read { ($0.members, $0.membersRevision) }
    let events = listDiffer.follow(members, revision: revision)
    if poolMemory.follow(events, list: members, hasHome: read { $0.home != nil }, at: runtime.monotonic) {
      publisher.wakeForDoubts()
    }
    if !events.isEmpty { publisher.publish(events) { _ in } }
    noteHome()
    askHome()
    settleWaiters()
  }

  func timerFired() { loop.advance() }

  func streamOpened(_ connection: StreamConnection, peer: NodeID) {
    let id = connection.id
    loop.step { node, _, outbox in node.engine.streamOpened(id, peer: peer, into: &outbox) }
  }
}
