import Synchronization

/// When the jobs of a list are due, for a process that does not own them.
package final class DueTimes: Sendable {
  private struct State {
    /// By the bytes of the job's name: Swift would take two Unicode forms of a name for one job.
    var times: [[UInt8]: MeshClock.Instant] = [:]
    /// No job is due before this time.
    var next: MeshClock.Instant
    /// The jobs that were due at the latest search and have not been offered since, the earliest last.
    var found: [[UInt8]] = []
    var isComplete = false
  }

  /// Time after which a job is offered to another worker, unless the store has reported a change of the job by then.
  private static let pause = Duration.seconds(1)

  private let clock: MeshClock
  private let state: Mutex<State>

  package init(clock: MeshClock) {
    self.clock = clock
    state = Mutex(State(next: clock.now))
  }

  /// Whether the dispatcher knows all jobs that existed when it was created.
  package var isComplete: Bool { state.withLock { $0.isComplete } }

  /// Notes the entries of a store and their changes, until the task is cancelled or the changes end.
  ///
  /// - Parameter isJob: whether an entry counts.
  package func follow(_ store: ByteStore, where isJob: (StoredValue<[UInt8]>) -> Bool = { _ in true }) async {
    for await change in store.changes(under: "", byteLimit: 4 << 20) {
      switch change {
      case .set(let name, let entry):
        if isJob(entry) { set(name, dueAfter: entry.timeLeft ?? .zero) } else { remove(name) }
      case .removed(let name): remove(name)
      case .caughtUp: state.withLock { $0.isComplete = true }
      }
    }
  }

  private func set(_ name: String, dueAfter span: Duration) {
    let due = clock.now + span
    state.withLock { state in
      state.times[Array(name.utf8)] = due
      state.next = min(state.next, due)
    }
  }

  private func remove(_ name: String) { state.withLock { $0.times[Array(name.utf8)] = nil } }

  /// Returns a job that is due, mostly the earliest. Other callers do not get this job for a second.
  package func takeDue() -> String? {
    let now = clock.now
    return state.withLock { state in
      guard now >= state.next else { return nil }
      while let name = state.found.last, state.times[name].map({ $0 > now }) ?? true { state.found.removeLast() }
      if state.found.isEmpty {
        state.found = state.times.filter { $1 <= now }.sorted {
          $0.value == $1.value ? $1.key.lexicographicallyPrecedes($0.key) : $0.value > $1.value
        }.map(\.key)
      }
      guard let name = state.found.popLast() else {
        state.next = state.times.values.min() ?? now + Self.pause
        return nil
      }
      state.times[name] = now + Self.pause
      return String(decoding: name, as: UTF8.self)
    }
  }
}
