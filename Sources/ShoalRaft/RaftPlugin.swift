import Logging
import Shoal
import Synchronization

/// What a group on the event loop shares with its plug-in.
final class RaftHost<Machine: RaftStateMachine>: Sendable {
  /// Nil if the member has no such group.
  let report: Mutex<RaftReport?>
  let jobs: AsyncStream<StateJob<Machine>>.Continuation

  init(report: RaftReport?, jobs: AsyncStream<StateJob<Machine>>.Continuation) {
    self.report = Mutex(report)
    self.jobs = jobs
  }
}

/// Connects a group to its member: passes outcomes to the tasks that wait for them, runs the group's jobs, and takes
/// part in health, metrics and leave.
final class RaftPlugin<Machine: RaftStateMachine>: MeshPlugin {
  typealias Outcomes = AsyncStream<RaftOutcome<Machine.Output>>
  private typealias Group = RaftGroup<Machine>

  /// Set when the member leaves, and takes no more writes.
  let isClosed = Atomic(false)
  private let mesh: Mesh
  private let host: RaftHost<Machine>
  private let jobs: AsyncStream<StateJob<Machine>>
  private let outcomes: Outcomes
  /// By the numbers of their calls; nil after the member has stopped.
  private let waiters = Mutex<[Int: Outcomes.Continuation]?>([:])

  /// Returns the member's plug-in for a group; nil if another type of state machine has taken the name.
  static func of(_ mesh: Mesh, hasGroup: Bool = false) -> RaftPlugin? {
    mesh.pluginContext(named: Group.name).plugin { RaftPlugin(mesh, hasGroup: hasGroup) } as? RaftPlugin
  }

  private init(_ mesh: Mesh, hasGroup: Bool) {
    let (jobs, source) = AsyncStream.makeStream(of: StateJob<Machine>.self)
    (self.mesh, self.jobs) = (mesh, jobs)
    host = RaftHost(report: hasGroup ? RaftReport(group: Machine.name) : nil, jobs: source)
    // Each outcome has a task that waits for it, so the buffer needs no limit of its own.
    outcomes = mesh.results(of: Group.self, as: Outcomes.Element.self, bufferingPolicy: .unbounded)
  }

  private var report: RaftReport? { host.report.withLock(\.self) }

  var healthFindings: [ClusterHealth.Finding] { report?.findings(in: mesh) ?? [] }
  var reportedMetrics: [MeshMetric] { report?.metrics(in: mesh) ?? [] }
  var restartRisks: [NodeID: String] { report?.restartRisks(in: mesh) ?? [:] }

  func add(_ waiter: Outcomes.Continuation, for call: Int) {
    if waiters.withLock({ $0?[call] = waiter }) == nil { waiter.finish() }
  }

  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await self.runJobs() }
      for await outcome in outcomes { waiters.withLock { $0?.removeValue(forKey: outcome.call) }?.yield(outcome) }
      let rest = waiters.withLock { $0.take() } ?? [:]
      for call in rest.keys.sorted() { rest[call]?.finish() }
      host.jobs.finish()
    }
  }

  private func runJobs() async {
    await mesh.withComponent(Group.self) { [host] group, _ in group.host = host }
    for await var job in jobs {
      job.run()
      // The former state is returned, so that it is freed off the event loop.
      _ = await mesh.withComponent(Group.self) { [job] group, context in
        defer { group.finish(job, in: &context) }
        return group.applied
      }
    }
  }

  /// Waits until another voter leads, and until the running voters that the group will need have caught up.
  func prepareToLeave() async {
    guard await !wait(while: { report?.delaysLeave(in: mesh) == true }), mesh.phase != .stopped else { return }
    mesh.pluginContext(named: Group.name).logger.warning(
      "this member leaves while its Raft group needs it; start it again with its disk")
  }

  func finishWritesBeforeLeave() async {
    isClosed.store(true, ordering: .releasing)
    // A call that has passed the check on the event loop has its waiter after this.
    await mesh.withComponent(Group.self) { _, _ in }
    guard let last = waiters.withLock({ $0?.keys.max() }) else { return }
    await wait { waiters.withLock { $0?.keys.contains { $0 <= last } } == true }
  }

  /// Returns false if the task was cancelled first.
  @discardableResult
  private func wait(while condition: () -> Bool) async -> Bool {
    while condition() { guard (try? await mesh.clock.sleep(for: .milliseconds(10))) != nil else { return false } }
    return true
  }
}
