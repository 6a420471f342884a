import Logging
import ShoalCore
import Synchronization

/// Passes received messages to handlers, off the event loop.
///
/// Messages that must stay in order form a flow. Each flow has a queue, which one task at a time empties. Requests are
/// answered concurrently, outside the queues.
final class MessageReceiver: Sendable {
  struct Asked: Hashable, Comparable {
    let peer: NodeID
    let number: UInt64

    init(peer: NodeID, number: UInt64) {
      self.peer = peer
      self.number = number
    }

    init(_ item: Item) { self.init(peer: item.origin.peer, number: item.message.number) }

    static func < (left: Self, right: Self) -> Bool { (left.peer, left.number) < (right.peer, right.number) }
  }

  /// The progress of the answer to a request.
  enum Answering {
    case waiting
    case running(Task<Void, Never>)
    /// The caller stopped waiting before the handler began.
    case abandoned
  }

  struct State {
    /// Messages that wait for their handlers, by flow (ordered queue). A flow has an entry only while a task handles
    /// its messages.
    var queues: [Flow: [Work]] = [:]
    /// For each flow, the task that handles it, and when that task took its current batch of messages.
    var batches: [Flow: (task: TaskIdentity, since: Instant)] = [:]
    var requests: [Asked: Answering] = [:]
    /// The task of each queue, which the stop cancels.
    var tasks: [Flow: Task<Void, Never>] = [:]
    /// The tasks that were running at the stop.
    var remaining: [Task<Void, Never>] = []
    /// Until when handlers of one-way messages and publications may run on after a graceful stop.
    var graceEnd: Instant?
    /// The tasks that have asked for the stop. They go on after it.
    var stoppers: Set<TaskIdentity> = []
    /// Bytes of the requests that are answered outside of their senders' flow-control windows.
    var runningCost = 0
    /// The member that handlers can send from; nil for a client, and after the stop.
    var node: (any MessageHandlerNode)?
    var isLeaving = false
    var logLimiter = LogRateLimiter()
    /// Flows (ordered queues) with messages from before this member began to leave, and how many more batches each flow
    /// takes to handle them.
    var unfinished: [Flow: Int] = [:]
    /// Tasks that wait until this leaving member has handled all messages that came before it began to leave.
    var waiters: [UInt64: CheckedContinuation<Void, Never>] = [:]
    var nextWaiter: UInt64 = 0

    /// Whether an inline handler is running.
    var isAnsweringInline = false

    var isFinished: Bool { unfinished.isEmpty && requests.isEmpty && !isAnsweringInline }

    /// Queues the call of `onGap` for a subscription behind the publications that wait for that subscription. Returns
    /// true if the flow `gaps` needs a task.
    mutating func queue(_ gap: TopicGap) -> Bool {
      let busy = queues.keys.filter { flow in
        switch flow {
        case .publisher(_, let topic), .topic(let topic): gap.topic?.matches(topic) == true
        case .lane, .ordered, .gaps: false
        }
      }
      let needsTask = busy.isEmpty && queues[.gaps] == nil
      for flow in busy.isEmpty ? [.gaps] : busy {
        let last = queues[flow]?.reversed().prefix { $0.gap != nil } ?? []
        if !last.contains(where: { $0.gap == gap }) { queues[flow, default: []].append(.gap(gap)) }
      }
      return needsTask
    }

    /// Removes and returns the tasks in `waiters`, once this leaving member has handled all messages that came before
    /// it began to leave.
    mutating func takeWaiters() -> [CheckedContinuation<Void, Never>] {
      guard isLeaving, isFinished, !waiters.isEmpty else { return [] }
      defer { waiters = [:] }
      return waiters.valuesInOrder
    }
  }

  let state = Mutex(State())
  let nodeID: NodeID
  let gaps = TopicGaps()
  /// Publications that could not be decoded. Publications that wait in a queue report these gaps too.
  let unread = TopicGaps()
  let buffers = SlowSubscriberBuffers()
  let handlers: HandlerRegistry
  let gate: MessageGate
  let tracing: MessageTracing
  let logger: Logger
  /// Most bytes of requests that are answered outside of their senders' flow-control windows.
  private let runningLimit: Int

  /// The number of requests that wait for a handler, or are being answered.
  var openRequestCount: Int { state.withLock { $0.requests.count } }

  /// Bytes of messages that a flow (an ordered queue) handles before it reports them as handled. The report lets their
  /// senders send more.
  private static let reportBytes = 65_536
  let reportsUndecodableAsGap: Bool

  init(
    nodeID: NodeID, handlers: HandlerRegistry, gate: MessageGate, tracing: MessageTracing, logger: Logger,
    runningLimit: Int, reportsUndecodableAsGap: Bool
  ) {
    self.reportsUndecodableAsGap = reportsUndecodableAsGap
    self.nodeID = nodeID
    self.runningLimit = runningLimit
    self.handlers = handlers
    self.gate = gate
    self.tracing = tracing
    self.logger = logger
  }

  /// Lets handlers send from this member, until `stop()`.
  func connect(to node: any MessageHandlerNode) { state.withLock { $0.node = node } }

  /// Passes received messages to their handlers, or queues them. Call it on the event loop.
  func take(_ arrivals: Arrivals) {
    var runs = arrivals.runs
    for place in runs.indices {
      if case .lane = runs[place].flow { continue }
      runs[place].works = prepare(runs[place].works, of: runs[place].flow)
    }
    var idle: [Flow] = []
    var requests: [Item] = []
    var refused: [Item] = []
    state.withLock { state in
      for (flow, hasRequests, works) in runs {
        guard flow != .gaps else {
          for case .gap(let gap) in works where state.queue(gap) { idle.append(.gaps) }
          continue
        }
        var works = works
        if hasRequests {
          if state.isLeaving {
            refused += works.filter(isRefusedWhileLeaving).compactMap(\.request)
            works.removeAll(where: isRefusedWhileLeaving)
          }
          for item in works.lazy.compactMap(\.request) { state.requests[Asked(item)] = .waiting }
          if state.queues[flow] == nil {
            // No task handles messages of this flow (ordered queue) now, so these requests overtake nothing and can
            // start at once.
            let first = works.prefix { $0.request != nil }
            requests += first.compactMap(\.request)
            works.removeFirst(first.count)
          }
        }
        guard !works.isEmpty else { continue }
        if state.queues[flow]?.append(contentsOf: works) == nil {
          state.queues[flow] = works
          idle.append(flow)
        }
      }
    }
    for item in requests { answer(item) }
    for item in refused {
      gate.runtime.task { await self.reply(to: item, .failure, RequestFailure(.leaving, "").bytes) }
    }
    for flow in idle { state.withLock { $0.tasks[flow] = gate.runtime.task { await self.empty(flow) } } }
  }

  private func isRefusedWhileLeaving(_ work: Work) -> Bool {
    work.request.map { handlers.requestHandler($0.message.name)?.answersWhileLeaving != true } ?? false
  }

  /// Whether the current task handles a message that this member has sent to itself.
  var isHandlingOwnMessage: Bool {
    let task = TaskIdentity.current
    return state.withLock { state in MessageLane.allCases.contains { state.batches[.lane(nodeID, $0)]?.task == task } }
  }

  /// The names of the topics whose subscribers have worked on one batch of publications for some time, sorted.
  func topics(busyFor time: Nanoseconds, at now: Instant) -> [String] {
    let flows = state.withLock { $0.batches.filter { $0.value.since + time <= now }.keys }
    let names = flows.filter { !buffers.contains($0) }.compactMap { flow -> String? in
      switch flow {
      case .publisher(_, let topic), .topic(let topic): topic == .everybody ? "broadcasts" : "\(topic)"
      case .ordered: "the topics of order total"
      case .lane, .gaps: nil
      }
    }
    return Set(names).sorted()
  }

  /// Cancels the handler of a request whose caller no longer waits.
  func cancel(_ number: UInt64, from peer: NodeID) {
    let asked = Asked(peer: peer, number: number)
    let task = state.withLock { state -> Task<Void, Never>? in
      switch state.requests[asked] {
      case .running(let task): return task
      case .waiting: state.requests[asked] = .abandoned
      case .abandoned, nil: break
      }
      return nil
    }
    task?.cancel()
  }

  // MARK: Handling queued messages, and answering requests

  private func empty(_ flow: Flow) async {
    var latest = HandlerRegistry.LatestHandler()
    let task = TaskIdentity.current
    while let works = next(flow, for: task) {
      let (node, isTraced) = (node, tracing.isActive)
      var handled = MessageGate.Handled()
      var bytes = 0
      for work in works where !handlers.isStopped {
        if bytes >= Self.reportBytes {
          gate.report(handled)
          handled = MessageGate.Handled()
          bytes = 0
        }
        switch work {
        case .message(let item) where item.message.kind == .request: answer(item)
        case .message(let item):
          await handle(item, at: node, isTraced: isTraced, latest: &latest)
          handled.add(item.message.cost, from: item.origin)
          bytes += item.message.cost
        case .published(let published):
          await handle(published, at: node)
          handled.add(published.cost, from: published.origin)
          bytes += published.cost
        case .orderBroken(let position): await handlers.orderBroken(at: position)
        case .gap(let gap): if let subscription = gap.topic { await handlers.gap(in: subscription) }
        case .buffered:
          gate.report(exchange(&handled, with: MessageGate.Handled()))
          await emptyBuffer(of: flow, at: node)
        }
      }
      gate.report(handled)
    }
  }

  /// Removes and returns the messages that wait in a flow (an ordered queue). Returns nil when there are none; the next
  /// message that arrives then starts another task.
  private func next(_ flow: Flow, for task: TaskIdentity) -> [Work]? {
    let (works, waiters) = state.withLock { state -> ([Work]?, [CheckedContinuation<Void, Never>]) in
      let works = state.queues[flow] ?? []
      state.queues[flow] = works.isEmpty ? nil : []
      state.batches[flow] = works.isEmpty ? nil : (task, gate.runtime.monotonic)
      if works.isEmpty { state.tasks[flow] = nil }
      if let looks = state.unfinished[flow] { state.unfinished[flow] = works.isEmpty || looks == 0 ? nil : looks - 1 }
      return (works.isEmpty ? nil : works, state.takeWaiters())
    }
    for waiter in waiters { waiter.resume() }
    return works
  }

  var node: (any MessageHandlerNode)? { state.withLock(\.node) }

  func ended(_ asked: Asked, cost: Int = 0) {
    let waiters = state.withLock { state in
      state.runningCost -= cost
      state.requests[asked] = nil
      return state.takeWaiters()
    }
    for waiter in waiters { waiter.resume() }
  }

  /// Logs a message that no handler could take, once a minute for each name.
  ///
  /// - Parameter detail: further details of this message.
  func noteUnhandled(_ message: ReceivedMessage, _ sentence: String, _ detail: String = "") {
    gate.noteUnhandled()
    let now = gate.runtime.monotonic
    guard state.withLock({ $0.logLimiter.admit("\(sentence) \(message.name)", at: now) }) != nil else { return }
    logger.warning(
      "\(sentence)\(detail.isEmpty ? "" : ": \(detail)")",
      metadata: [
        "name": "\(message.name)", "sender": "\(node?.member(message.sender)?.name ?? message.sender.short)",
        "message": "\(message.id)",
      ])
  }

  /// Answers a request in its own task, which the caller can cancel.
  ///
  /// The request leaves its sender's flow-control window now, so that a handler that waits holds up no later message,
  /// not even a request on which it depends. Beyond `runningLimit`, the request stays in the window until its reply.
  private func answer(_ item: Item) {
    let asked = Asked(item)
    let cost = ReceivedMessage.runningCost(of: item.message.payload.count)
    let (isWanted, isHeld) = state.withLock { state in
      guard case .waiting = state.requests[asked] else { return (false, false) }
      let isHeld = state.runningCost + cost > runningLimit
      if !isHeld { state.runningCost += cost }
      state.requests[asked] = .running(
        gate.runtime.task {
          await self.respond(to: item, reporting: isHeld ? Self.handled(item) : MessageGate.Handled())
          self.ended(asked, cost: isHeld ? 0 : cost)
        })
      return (true, isHeld)
    }
    if !isWanted { ended(asked) }
    if !isHeld { gate.report(Self.handled(item)) }
  }
}
