import Logging
import NIOCore
import ShoalCore
import ShoalSecurity

/// The loop that runs the `Node` for a `MessageDriver`.
protocol MessageDriverHost: AnyObject {
  /// Passes commands of the application to the `Node`.
  func perform(_ commands: [MessageCommand])
  /// Stops waiting for the members that have not acknowledged a publication yet. Returns the publication's progress;
  /// nil when it has already ended, or does not exist.
  func giveUp(publication: UInt64) -> (progress: BroadcastProgress, isTakenBack: Bool)?
  /// Takes over the cluster's encryption keys as another process has them, if they are newer than the present ones.
  func adopt(_ later: Keyring)
  /// Takes over the later decisions in a member's policy.
  func adopt(_ policy: TrustPolicy)
}

/// What only members do about messages, and clients do not.
protocol MemberOnlyMessageHooks: AnyObject {
  /// Records that a peer is silent although this process waits for it, or that it has answered again.
  func noteSilence(of peer: NodeID, _ isSilent: Bool)
  /// A member's name, or the first digits of the NodeID of any other process.
  func name(of id: NodeID) -> String
  /// Whether a process is a member, or was one and is remembered.
  func knows(_ id: NodeID) -> Bool
  /// Whether an operator has evicted a member that is remembered.
  func isEvicted(_ id: NodeID) -> Bool
  /// Whether a publisher's first publications may have been meant for this member: the publisher has joined later, was
  /// out of reach, or has failed.
  func mayHaveMissedStart(of id: NodeID) -> Bool
  func clientCame(_ client: NodeID)
  /// Whether this member has just been admitted, and still fetches the list of members.
  var isFetchingMembers: Bool { get }
  /// Returns the answer to a query for members; nil for a malformed query.
  func memberListPage(for query: MemberListPageRequest) -> [UInt8]?
  /// Carries out a request of a client that is meant for this member itself, and replies later. Returns false for
  /// requests to the application.
  func serve(_ request: MessageReceiver.Item) -> Bool
}

/// Carries messages between the `Node` and the application: forwards messages that tasks submit, and passes received
/// ones to handlers and waiting tasks. Confined to the event loop, except for the constants.
final class MessageDriver: @unchecked Sendable {
  let nodeID: NodeID
  let reporter: Reporter
  /// Passes messages between any task and the event loop.
  let gate: MessageGate
  let handlers: HandlerRegistry
  let tracing: MessageTracing
  let receiver: MessageReceiver
  private let keys: NodeKeyring
  private let link = Link()
  /// Nil before `start` and after `stop`.
  private var loop: (any MessageDriverHost)?
  private var member: (any MemberOnlyMessageHooks)?
  private var topicsVersion: UInt64 = 0
  private var deadlines = RequestDeadlines()
  /// The reasons why members refuse this client. An entry is removed when the member accepts the client.
  private var refusals: [NodeID: Refusal] = [:]
  private(set) var sources = TopicsByPublisher()
  private var backpressure = SlowSubscriberDetector()
  private var missedPublications = MissedPublicationDetector()

  /// Leads from the gate to this driver while it runs. A weak reference would slow down every retain and release.
  private final class Link: @unchecked Sendable {
    var driver: MessageDriver?
  }

  init(
    nodeID: NodeID, _ configuration: MessagingConfiguration, handlers: HandlerRegistry, tracing: MessageTracing,
    keys: NodeKeyring, reporter: Reporter
  ) {
    (self.nodeID, self.handlers, self.tracing, self.keys, self.reporter) = (nodeID, handlers, tracing, keys, reporter)
    gate = MessageGate(configuration, runtime: reporter.runtime) { [link, eventLoop = reporter.eventLoop] in
      eventLoop.execute { link.driver?.takeIntake() }
    }
    receiver = MessageReceiver(
      nodeID: nodeID, handlers: handlers, gate: gate, tracing: tracing, logger: reporter.logger,
      runningLimit: configuration.receiveLimitInAll, reportsUndecodableAsGap: configuration.reportsUndecodableAsGap)
  }

  /// Makes this the driver of a member. Call it before `start`.
  ///
  /// - Parameter node: the member that handlers can send from.
  func serve(as member: any MemberOnlyMessageHooks, node: any MessageHandlerNode) {
    self.member = member
    receiver.connect(to: node)
  }

  func start(on loop: any MessageDriverHost) {
    self.loop = loop
    link.driver = self
    takeIntake()
  }

  func name(of id: NodeID) -> String { member?.name(of: id) ?? id.short }

  // MARK: Messages that tasks submit

  /// Passes on everything that tasks have submitted: messages, publications, and reports of handled messages.
  func takeIntake() {
    guard let loop else { return }
    let intake = gate.takeIntake()
    loop.perform(commands(for: intake))
    guard !intake.abandoned.isEmpty else { return }
    for number in intake.abandoned {
      deadlines.remove(number)
      guard let (progress, _) = loop.giveUp(publication: number) else { continue }
      gate.finishPublication(number, progress, isOverdue: false)
    }
    loop.perform([])
  }

  /// Returns the commands with which the `Node` sends and publishes what tasks have submitted, and frees the room of
  /// handled messages.
  private func commands(for intake: MessageGate.Intake) -> [MessageCommand] {
    if reporter.debug.isOn(.messages) { log(sent: intake.submissions) }
    var commands = subscription()
    commands.reserveCapacity(intake.submissions.count + intake.handled.consumed.count)
    for (number, time) in intake.deadlines { deadlines.add(number, at: time) }
    for submission in intake.submissions {
      if let topic = submission.topic {
        sources.noteOwn(submission.message, to: topic, by: nodeID)
        commands.append(.publish(submission.message, to: topic))
      } else if submission.peer == nodeID {
        commands += loopBack(submission)
      } else {
        commands.append(
          .send(
            submission.message, to: submission.peer, lane: submission.lane, isPressing: submission.isPressing))
      }
    }
    for (origin, cost) in intake.handled.consumed { release(cost, from: origin, by: &commands) }
    if intake.handled.publicationCost > 0 {
      commands.append(.publicationsHandled(cost: intake.handled.publicationCost))
    }
    return commands
  }

  /// Returns a command with the subscribed topics, if they have changed.
  private func subscription() -> [MessageCommand] {
    guard let topics = handlers.topics(since: &topicsVersion) else { return [] }
    return [.subscribe(topics.all, gained: topics.gained)]
  }

  /// Frees the room that handled messages took up in their sender's flow-control window, so that the sender may send
  /// more.
  private func release(_ cost: Int, from origin: MessengerEvent.Origin, by commands: inout [MessageCommand]) {
    if origin.peer == nodeID {
      gate.finish([MessageGate.Finished(number: 0, peer: origin.peer, cost: cost, error: nil)])
    } else {
      commands.append(.consumed(cost: cost, from: origin))
    }
  }

  /// Delivers a message from this member to itself, as if another member had sent it.
  private func loopBack(_ submission: MessageGate.Submission) -> [MessageCommand] {
    var delivered: [MessageGate.Finished] = []
    submission.message.forEachOutcome { number, _ in
      delivered.append(.init(number: number, peer: submission.peer, cost: 0, error: nil))
    }
    gate.finish(delivered)
    let origin = MessengerEvent.Origin(peer: submission.peer, generation: 0, lane: submission.lane)
    // Replies of inline handlers follow in a later turn of the event loop, because they must not overtake messages that
    // were submitted together with this one.
    return take([.received(submission.message, from: origin)], [], holdsIntake: false)
  }

  // MARK: Events of the `Node`, the protocol state machine

  /// Processes events of the `Node`, the protocol state machine, that concern messages and publications.
  ///
  /// - Parameter holdsIntake: whether the returned commands include the replies of inline handlers. Otherwise the
  ///   replies follow in a later turn of the event loop.
  /// - Returns: the commands that follow for the `Node`.
  func take(
    _ messages: [MessengerEvent], _ publications: [PubSubEvent], holdsIntake: Bool = true
  ) -> [MessageCommand] {
    if reporter.debug.isOn(.messages) { log(received: messages, publications) }
    var commands: [MessageCommand] = []
    var arrivals = MessageReceiver.Arrivals()
    var finished: [MessageGate.Finished] = []
    var ended: [NodeID] = []
    // The replies of inline handlers leave with the returned commands, rather than in another turn of the event loop.
    let isHeld = holdsIntake && messages.contains(where: \.isRequest) && gate.holdIntake()
    for event in publications { take(event, &arrivals) }
    for event in messages {
      switch event {
      case .received(let message, let origin): sort(message, origin, &arrivals, &commands)
      case .finished(let number, let cost, let peer, let outcome):
        finished.append(
          MessageGate.Finished(
            number: number, peer: peer, cost: cost,
            error: MessageError(outcome, peer: peer, refusal: refusals[peer])))
      case .refused(let number, let cost, let peer, let refusal):
        if refusal == .tooLong {
          reporter.complain(
            "a message is longer than messaging.messageLimit at its receiver; set the same limit at both ends",
            ["receiver": "\(name(of: peer))", "bytes": "\(ChunkLimits.bytes(costing: cost))"])
        }
        finished.append(
          MessageGate.Finished(
            number: number, peer: peer, cost: cost, error: MessageError(refusal, peer: peer)))
      case .broken(let peer, let generation, let end):
        reporter.logger.debug(
          "message session closed",
          metadata: ["peer": "\(name(of: peer))", "generation": "\(generation)", "why": "\(end)"])
        ended.append(peer)
        let start = reporter.runtime.monotonic
        handlers.sessionHandler?(peer, end)
        if reporter.runtime.monotonic.since(start) > MessageReceiver.inlineLimit {
          reporter.complain("the onSessionEnd handler has blocked the event loop; move its work into a task")
        }
      case .closed(let id, let fault):
        reporter.logger.debug(
          "closed a message connection", metadata: ["reason": "\(fault.counterName)", "stream": "\(id.raw)"])
      case .clientCame(let peer):
        reporter.logger.info("client connected", metadata: ["node": "\(peer.short)"])
        member?.clientCame(peer)
      case .clientGone(let peer): reporter.logger.info("client gone", metadata: ["node": "\(peer.short)"])
      case .silent(let peer): member?.noteSilence(of: peer, true)
      case .silenceEnded(let peer): member?.noteSilence(of: peer, false)
      }
    }
    if !arrivals.isEmpty { receiver.take(arrivals) }
    if isHeld { commands += self.commands(for: gate.takeHeldIntake()) }
    if !finished.isEmpty { gate.finish(finished) }
    // The outcomes of messages come first, because they tell which requests the peer never got. `sessionEnded` then
    // fails the requests that the peer did get.
    for peer in ended { gate.sessionEnded(with: peer) }
    return commands
  }

  /// Records which members refuse this client. Only clients use this.
  func take(_ handovers: [StreamHandover]) {
    for handover in handovers {
      switch handover {
      case .opened(_, let peer, _), .gone(let peer): refusals[peer] = nil
      case .refused(let peer, let refusal): refusals[peer] = refusal
      case .failed, .accepted, .detour: break
      }
    }
  }

  private func take(_ event: PubSubEvent, _ arrivals: inout MessageReceiver.Arrivals) {
    switch event {
    case .received(let publication, let missed, let cost, let origin):
      let previous = sources.note(publication)
      arrivals.append(
        .published(.init(publication: publication, missed: missed, previous: previous, cost: cost, origin: origin)))
    case .gap(let count, let topic): arrivals.append(.gap(TopicGap(topic: topic, count: count)))
    case .lateStart(let publisher):
      // Otherwise, the earlier publications were made before this member joined.
      if missedPublications.wasAbsent || member?.mayHaveMissedStart(of: publisher) == true {
        arrivals.append(.gap(TopicGap()))
      }
    case .settled(let number, let bytes, let progress):
      deadlines.remove(number)
      gate.finish([.init(number: number, peer: .unknown, cost: ChunkLimits.cost(of: bytes), error: nil)])
      gate.finishPublication(number, progress)
    case .orderBroken(let position):
      reporter.logger.warning(
        "this node fell behind on totally ordered topics, and resumes at the latest publication",
        metadata: ["delivered": "\(position)"])
      arrivals.append(.orderBroken(position))
    }
  }

  /// Passes replies to waiting tasks, answers the requests that need no task, and leaves all other messages to handlers.
  private func sort(
    _ message: Message, _ origin: MessengerEvent.Origin, _ arrivals: inout MessageReceiver.Arrivals,
    _ commands: inout [MessageCommand]
  ) {
    switch message.kind {
    case .send where message.name == Message.goodbyeName: commands.append(.endClient(origin.peer))
    case .send: return arrivals.append(.message(.init(message: message, origin: origin)))
    case .request where MessageGate.Draft.isInternal(message.name):
      for request in message.unpacked {
        let item = MessageReceiver.Item(message: request, origin: origin)
        if answer(internal: request, of: origin.peer) {
          release(request.cost, from: origin, by: &commands)
        } else if member?.serve(item) != true {
          receiver.take(requests: item, after: &arrivals)
        }
      }
      return
    case .request: return receiver.take(requests: .init(message: message, origin: origin), after: &arrivals)
    case .reply, .failure: take(replies: message, from: origin.peer)
    case .cancellation:
      // The request that is to be cancelled may have arrived in the same frame, so the receiver must get it first.
      receiver.take(exchange(&arrivals, with: MessageReceiver.Arrivals()))
      receiver.cancel(message.request, from: origin.peer)
    case .publication, .spreadReport, .seriesQuery, .seriesStart, .order, .latest, .component: return
    }
    release(message.cost, from: origin, by: &commands)
  }

  /// Resumes the tasks that wait for a reply, or for the replies of a batch.
  private func take(replies message: Message, from peer: NodeID) {
    for place in 0..<message.count {
      var bytes: [UInt8] = []
      message.read(place, into: &bytes)
      let reply: MessageGate.Reply =
        if message.name == Message.tooLongName {
          .failure(.replyTooLong(peer))
        } else if message.kind == .reply {
          .success(bytes)
        } else {
          .failure(RequestFailure(bytes: bytes).error(from: peer, serializer: handlers.serializer))
        }
      let request = message.identifiers(at: place).request
      if gate.answer(request, from: peer, reply) { deadlines.remove(request) }
    }
  }

  /// Answers a request that every member and client understands. Returns false for other requests.
  private func answer(internal request: Message, of asker: NodeID) -> Bool {
    switch request.name {
    case Message.pingName: answer(request, with: [], to: asker)
    case Message.clockName: answer(request, with: Array("\(reporter.runtime.now.wallMilliseconds)".utf8), to: asker)
    case Message.membersName: answerMembers(request, to: asker)
    case Message.evictedName:
      let evicted = NodeID.list(in: request.payload).filter { member?.isEvicted($0) == true }
      answer(request, with: NodeID.bytes(of: evicted), to: asker)
    case let name where Self.memberRequests.contains(name) && member?.knows(asker) == false:
      // A client may not change keys, ban, evict or drain.
      answer(request, with: [], to: asker)
    case Message.keysName: answerKeys(request, to: asker)
    case Message.trustName: answerTrust(request, to: asker)
    case Message.operatorsName: answerOperators(request, to: asker)
    default: return false
    }
    return true
  }

  /// Answers an internal request at once, even when handlers are busy. If the outbox is full, there is no answer, and
  /// the caller times out.
  private func answer(_ request: Message, with payload: [UInt8], to asker: NodeID) {
    try? gate.submit(
      MessageGate.Draft(
        kind: .reply, peer: asker, lane: .replies, correlation: request.correlation, request: request.number,
        payload: payload))
  }

  /// The requests that only members may make.
  private static let memberRequests = [Message.keysName, Message.trustName, Message.operatorsName]

  /// Interval at which a query for members checks whether this member has the whole list.
  private static let membersInterval = TimeAmount.milliseconds(10)

  /// Most checks for one query for members. The query is then dropped, and its client asks another member.
  private static let membersChecks = 1_000

  private func answerMembers(_ request: Message, to asker: NodeID, checks: Int = 0) {
    // A client ends its sessions with members that the list lacks, so it must not get a partial list.
    guard member?.isFetchingMembers != true else {
      guard checks < Self.membersChecks else { return }
      reporter.eventLoop.scheduleTask(in: Self.membersInterval) {
        self.answerMembers(request, to: asker, checks: checks + 1)
      }
      return
    }
    let question = request.payload
    var reader = ByteReader(question.rawSpan)
    // A malformed query for the list of members gets no answer. Neither does any query to a process that does not know
    // the members.
    guard let query = try? MemberListPageRequest(from: &reader), let page = member?.memberListPage(for: query) else {
      return
    }
    answer(request, with: page, to: asker)
  }

  /// Takes over encryption keys from another member, and answers with the keys that this member has stored for its next
  /// start.
  private func answerKeys(_ request: Message, to asker: NodeID) {
    let keys = request.payload
    guard let keyring = Keyring(encoded: keys.rawSpan) else { return }
    loop?.adopt(keyring)
    reporter.runtime.task { [self] in answer(request, with: self.keys.keep()?.encoded ?? [], to: asker) }
  }

  /// Takes over bans from a member, and answers with the policy that this process has stored for its next start.
  private func answerTrust(_ request: Message, to asker: NodeID) {
    guard let policy = TrustPolicy(encoded: request.payload), let trust = keys.trust else {
      return answer(request, with: [], to: asker)
    }
    // A new policy may close connections, which must not happen while their messages are sorted.
    reporter.eventLoop.execute { [self] in
      loop?.adopt(policy)
      reporter.runtime.task { [self] in answer(request, with: trust.keep()?.encoded ?? [], to: asker) }
    }
  }

  /// Answers a question that an operator asks through another member. An unreadable question has no answer.
  private func answerOperators(_ request: Message, to asker: NodeID) {
    reporter.runtime.task { [self] in
      if let payload = await receiver.node?.answer(operators: request.payload) {
        answer(request, with: payload, to: asker)
      }
    }
  }

  // MARK: Lost and blocked publications

  /// Tells the subscribers of a publisher's topics of a gap, if the event is about the failure of that publisher.
  func follow(_ event: EngineEvent, hasDelivered: (Member) -> Bool) {
    guard let (publisher, gaps) = sources.follow(event, hasDelivered: hasDelivered) else { return }
    handlers.clientTopics.keep(.failed(publisher: publisher))
    report(gaps)
  }

  func noteStall(at now: Instant) { missedPublications.noteStall(at: now) }

  /// Tells all subscribers of a gap if publishers may have considered this member dead.
  func follow(refutations: UInt64, hasRefutedDeath: Bool) {
    let runtime = reporter.runtime
    if missedPublications.hasReturned(refutations: refutations, hasRefutedDeath: hasRefutedDeath, at: runtime.monotonic)
    {
      report([TopicGap()])
    }
  }

  private func report(_ gaps: [TopicGap]) {
    var arrivals = MessageReceiver.Arrivals()
    for gap in gaps { arrivals.append(.gap(gap)) }
    if !arrivals.isEmpty { receiver.take(arrivals) }
  }

  /// Returns the peers that have blocked this member's publications for some time; nil when no check is due.
  func blockingPeers(at now: Instant, among blocked: () -> [(peer: NodeID, chunks: Range<UInt64>)]) -> [NodeID]? {
    backpressure.isDue(at: now) ? backpressure.blockers(among: blocked(), at: now) : nil
  }

  // MARK: Deadlines of requests and publications

  /// The next deadline of a request or publication; nil when there is none.
  var nextDeadline: Instant? { deadlines.next }

  func advance(to now: Instant) {
    guard let loop, let nextDeadline, nextDeadline <= now else { return }
    while let number = deadlines.popDue(at: now) {
      guard let (progress, isTakenBack) = loop.giveUp(publication: number) else {
        gate.expire(number)
        continue
      }
      if isTakenBack { gate.failPublication(number) { .noCoordinator($0) } }
      gate.finishPublication(number, progress)
    }
    loop.perform([])
  }

  // MARK: Saying goodbye, and ending all waiting tasks

  /// The messages with which a client says goodbye to its members.
  func goodbyes(to peers: [NodeID]) -> [MessageCommand] {
    peers.map { peer in
      let goodbye = Message(
        .send, number: gate.drawNumber(), correlation: gate.drawCorrelation(), name: Message.goodbyeName, payload: [])
      // If the goodbye is lost, the member notices the client's end by itself.
      return .send(goodbye, to: peer, lane: .messages, isPressing: false)
    }
  }

  /// Ends all waiting tasks. Call it after the `Node` has stopped and has reported the outcomes of its messages.
  func stop() {
    (loop, member, link.driver) = (nil, nil, nil)
    gate.close()
    receiver.stop()
  }
}

extension MessengerEvent {
  fileprivate var isRequest: Bool {
    if case .received(let message, _) = self { message.kind == .request } else { false }
  }
}
