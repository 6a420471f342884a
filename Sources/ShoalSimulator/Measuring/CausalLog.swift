package import ShoalCore

/// Records for each step of a simulation which earlier step has caused it, by sending a packet or setting a timer.
///
/// Followed backwards from the step in which the last member learned something, the causes give the critical path: a
/// chain of waits without gaps or overlaps. A log never changes the run.
package final class CausalLog {
  /// What a step has waited for since its cause.
  package enum Wait: Equatable, Sendable {
    case timer(TimerKind)
    /// A timer whose kind serves several purposes.
    case purpose(TimerPurpose)
    /// A member's turn to ping a member that it holds dead.
    case pingOfDead
    case network
    /// TCP's wait before it repeats a request to connect.
    case redial
    case disk
    /// A fault or an action that the scenario has scheduled.
    case scenario
  }

  /// Waits without gaps or overlaps, earliest first.
  package typealias Path = [(wait: Wait, length: Duration)]

  private struct Step {
    let time: Duration
    /// Index of the causing step; negative for a command, or a step before the log began.
    let cause: Int32
    var wait: Wait
    /// Index of the last step in which the acting process had learned something; negative for none.
    var learned: Int32 = -1
    /// The acting process; negative for none.
    var process: Int32 = -1
  }

  /// The steps that have caused some numbered things: events of the world, or timers of one process.
  private struct Causes {
    /// The number of the first thing that came after the log began.
    var first: UInt64 = 0
    var steps: [Int32] = []

    subscript(order: UInt64) -> Int32 { order >= first && order - first < steps.count ? steps[Int(order - first)] : -1 }

    mutating func fill(upTo count: UInt64, with step: Int32) {
      while first + UInt64(steps.count) < count { steps.append(step) }
    }
  }

  /// Maximum number of steps, which take about 150 MB. Later steps have no path.
  private static let limit = 4_000_000

  /// Virtual time at which the log began.
  package let origin: Duration
  private let background: Set<EventKind>
  private var steps: [Step] = []
  private var events: Causes
  private var timers: [Causes]
  /// For each process, the last step in which it has learned something about the cluster.
  private var lastLearned: [Int32: Int32] = [:]
  /// Index of the running step; negative between steps.
  private(set) var current: Int32 = -1
  private var isFull: Bool { steps.count >= Self.limit }

  /// Begins a log at the present moment of a world.
  ///
  /// - Parameter background: the kinds of events that go on all the time, and that no periodic timer waits for.
  package init(_ world: World, background: Set<EventKind> = []) {
    self.background = background
    origin = world.now
    events = Causes(first: world.queue.nextOrder)
    timers = world.nodes.map { Causes(first: $0.engine.timersSet) }
  }

  /// The waits that have led to the last step of a span of virtual time. They add up to that span. Nil when the log
  /// was full by then.
  package func path(over span: ClosedRange<Duration>) -> Path? {
    if isFull, steps[steps.count - 1].time <= span.upperBound { return nil }
    return path(to: steps.lastIndex { $0.time <= span.upperBound } ?? -1, over: span)
  }

  /// The waits on the way of one update, from its publication to a process that has learned it. Nil when the log
  /// was full by then.
  ///
  /// In a busy cluster, the cause of a packet is often another update. So the way is followed from each process to
  /// the one that told it, and only the waits since that one had learned the update count.
  package func path(of update: GossipSpreadMeasurement, to process: Int32) -> Path? {
    guard var learning = update.steps[process], learning >= 0 else { return nil }
    var way: Path = []
    while true {
      let step = steps[Int(learning)]
      let teller = step.cause >= 0 ? steps[Int(step.cause)].process : -1
      guard let former = update.steps[teller], former >= 0, former < learning else {
        return path(to: Int(learning), over: update.since...step.time) + way
      }
      way = path(to: Int(learning), over: steps[Int(former)].time...step.time) + way
      learning = former
    }
  }

  private func path(to last: Int, over span: ClosedRange<Duration>) -> Path {
    let beginning = span.lowerBound
    var path: Path = []
    var (index, time) = (last, span.upperBound)
    // The latest step in which a process that has handled the packets after `index` had learned something.
    var answered: Int32 = -1
    while index >= 0, time > beginning {
      let step = steps[index]
      // A periodic probe fetches what its target has learned, unless the path begins with that probe.
      let isFetching = step.wait == .timer(.probe) && step.cause >= 0 && answered < index
      let cause = isFetching ? max(step.cause, answered) : step.cause
      if step.wait == .network {
        answered = max(answered, step.learned < index ? step.learned : -1)
      } else if !isFetching {
        answered = -1
      }
      if answered >= cause { answered = -1 }
      let start = cause < 0 ? beginning : max(beginning, steps[Int(cause)].time)
      // A member takes its turn at pinging the dead in one of several probe periods.
      let isTurn = step.wait == .timer(.probe) && path.last?.wait == .pingOfDead
      path.append((isTurn ? .pingOfDead : step.wait, time - start))
      (index, time) = (Int(cause), start)
    }
    return (path + [(.scenario, time - beginning)]).filter { $0.length > .zero }.reversed()
  }

  // MARK: Reports from the simulated world

  func begin(_ event: SimulatedEvent, order: UInt64, in world: World) {
    guard !isFull else { return }
    events.fill(upTo: world.queue.nextOrder, with: -1)
    var (cause, wait) = (events[order], Wait.scenario)
    switch event {
    case .wake(let process):
      if let timer = timer(of: world.nodes[Int(process)]) { (cause, wait) = timer }
    case .packet, .dialArrives, .dialConnected, .segment, .linkEnds, .resolved: wait = .network
    case .dialAttempt, .patienceEnds: wait = .redial
    case .memoryKept, .stateWritten: wait = .disk
    case .messagesDue, .faultBegins, .faultEnds, .forgeryDue, .keysRetire, .action, .checkpoint: break
    }
    current = Int32(steps.count)
    steps.append(Step(time: world.now, cause: cause, wait: wait))
  }

  /// The cause of a process's next timer, and what the process waits for.
  private func timer(of node: SimulatedNode) -> (cause: Int32, wait: Wait)? {
    guard let timer = node.engine.nextTimer, node.index < timers.count else { return nil }
    let setter = timers[Int(node.index)][timer.order]
    if node.engine.isProvingLinks { return (setter, .timer(.comeback)) }
    // A periodic timer sets itself again, but passes on what its member has learned since then.
    let isPeriodic = timer.kind == .gossip || (timer.kind == .probe || timer.kind == .compare) && setter >= 0
    let cause = isPeriodic ? max(setter, lastLearned[node.index] ?? -1) : setter
    return (cause, timer.purpose == .usual ? .timer(timer.kind) : .purpose(timer.purpose))
  }

  func noteEvent(_ kind: EventKind, at node: SimulatedNode) {
    if !background.contains(kind) { lastLearned[node.index] = current }
  }

  func end(in world: World) {
    if current >= 0 { events.fill(upTo: world.queue.nextOrder, with: current) }
    current = -1
  }

  func noteTimers(of node: SimulatedNode) {
    guard !isFull else { return }
    if current >= 0 {
      steps[Int(current)].learned = lastLearned[node.index] ?? -1
      steps[Int(current)].process = node.index
    }
    while timers.count <= node.index { timers.append(Causes()) }
    timers[Int(node.index)].fill(upTo: node.engine.timersSet, with: current)
  }

  /// Notes the receivers of the datagrams that a process sends in the running step.
  func note(_ receivers: some Sequence<NodeID>, of node: SimulatedNode) {
    guard current >= 0, steps[Int(current)].wait == .timer(.probe),
      receivers.contains(where: { node.engine.member($0)?.status == .dead })
    else { return }
    steps[Int(current)].wait = .pingOfDead
  }
}
