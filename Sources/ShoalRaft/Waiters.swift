import Shoal
import Synchronization

/// Passes the outcomes of a group to the tasks that wait for them.
final class Waiters<Machine: RaftStateMachine>: MeshPlugin {
  typealias Outcomes = AsyncStream<RaftOutcome<Machine.Output>>

  private let outcomes: Outcomes
  private let clock: MeshClock
  /// By the numbers of their calls; nil after the member has stopped.
  private let waiters = Mutex<[Int: Outcomes.Continuation]?>([:])

  init(_ mesh: Mesh) {
    // Each outcome has a task that waits for it, so the buffer needs no limit of its own.
    outcomes = mesh.results(of: RaftGroup<Machine>.self, as: Outcomes.Element.self, bufferingPolicy: .unbounded)
    clock = mesh.clock
  }

  func add(_ waiter: Outcomes.Continuation, for call: Int) {
    if waiters.withLock({ $0?[call] = waiter }) == nil { waiter.finish() }
  }

  func run() async {
    for await outcome in outcomes { waiters.withLock { $0?.removeValue(forKey: outcome.call) }?.yield(outcome) }
    let rest = waiters.withLock { $0.take() } ?? [:]
    for call in rest.keys.sorted() { rest[call]?.finish() }
  }

  /// Waits for the calls that have begun so far.
  func prepareToLeave() async {
    guard let last = waiters.withLock({ $0?.keys.max() }) else { return }
    while waiters.withLock({ $0?.keys.contains { $0 <= last } }) == true {
      guard (try? await clock.sleep(for: .milliseconds(10))) != nil else { return }
    }
  }
}
