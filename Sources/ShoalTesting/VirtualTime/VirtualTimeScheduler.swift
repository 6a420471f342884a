import DequeModule
import Dispatch
import HeapModule
import Synchronization

/// Runs all work of one test cluster on one thread, in a repeatable order, and keeps its virtual time.
///
/// Jobs run in the order in which they become ready. When none is ready, time jumps to the next timer.
final class VirtualTimeScheduler: Sendable {
  /// Work that runs at a time, unless it is cancelled first.
  final class Timer: Sendable {
    fileprivate let work: Mutex<(@Sendable (_ isDue: Bool) -> Void)?>

    /// - Parameter work: called once, with false when the timer is cancelled or the scheduler has ended.
    init(_ work: @escaping @Sendable (_ isDue: Bool) -> Void) { self.work = Mutex(work) }

    func end(isDue: Bool) { work.withLock { $0.take() }?(isDue) }
  }

  private struct Job {
    let process: Int
    let run: @Sendable () -> Void
  }

  private struct Entry: Comparable {
    let deadline: UInt64
    let number: Int
    let process: Int
    let timer: Timer

    static func == (left: Self, right: Self) -> Bool { left.number == right.number }
    static func < (left: Self, right: Self) -> Bool { (left.deadline, left.number) < (right.deadline, right.number) }
  }

  private struct State {
    var ready: Deque<Job> = []
    var timers: Heap<Entry> = []
    var timerCount = 0
    var processCount = 0
    /// The jobs that wait for each paused process.
    var held: [Int: [Job]] = [:]
    var isRunning = false
    var hasBegun = false
    var hasEnded = false
    var strayCount = 0
    /// The number of jobs that have begun.
    var jobCount = 0
    /// The number of jobs that have begun since all tasks last waited.
    var busyCount = 0
    /// The process of the latest job.
    var process = 0
    /// How often the latest job has tried to sleep in a cancelled task.
    var cancelledSleeps = 0
    /// Whether a task spins, so that no job runs any more.
    var isHalted = false
  }

  /// The monotonic time at the start, in nanoseconds.
  static let start: UInt64 = 1_000_000_000_000
  /// Virtual time that each job takes, in nanoseconds. So time also passes for a task that polls without sleeping.
  private static let jobTime: UInt64 = 1_000

  /// A task spins if this many jobs run without a moment in which all tasks wait: 20 s of virtual time.
  private static let busyLimit = 20_000_000
  /// A cancelled task spins if it tries to sleep this often without a suspension.
  private static let cancelledSleepLimit = 10_000
  /// A task blocks or spins if one job runs for this many seconds of real time.
  private static let jobSeconds = 60

  /// Yields once if a task spins: its process, and what it does.
  let spins: AsyncStream<(process: Int, reason: String)>
  private let spin: AsyncStream<(process: Int, reason: String)>.Continuation
  private let state = Mutex(State())
  private let time = Atomic(VirtualTimeScheduler.start)
  private let queue = DispatchQueue(label: "shoal.test-cluster")
  private let key = DispatchSpecificKey<Bool>()

  init() {
    (spins, spin) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(1))
    queue.setSpecific(key: key, value: true)
    watch(job: 0, seconds: 0)
  }

  var now: UInt64 { time.load(ordering: .relaxed) }
  var isOnThread: Bool { DispatchQueue.getSpecific(key: key) != nil }
  var hasEnded: Bool { state.withLock(\.hasEnded) }
  /// How often another thread has added work. The moment at which such work runs is not repeatable.
  var strayCount: Int { state.withLock(\.strayCount) }

  /// Lets the time of one job pass within a job, and returns the new time.
  func tick() -> UInt64 { time.add(Self.jobTime, ordering: .relaxed).newValue }

  /// Returns the number of a new process, whose jobs can be paused together.
  func addProcess() -> Int {
    state.withLock { state in
      state.processCount += 1
      return state.processCount
    }
  }

  func run(for process: Int, _ job: @escaping @Sendable () -> Void) {
    add { $0.ready.append(Job(process: process, run: job)) }
  }

  func set(_ timer: Timer, to deadline: UInt64, for process: Int) {
    var hasEnded = false
    add { state in
      hasEnded = state.hasEnded
      state.timerCount += 1
      if !hasEnded {
        state.timers.insert(Entry(deadline: deadline, number: state.timerCount, process: process, timer: timer))
      }
    }
    if hasEnded { timer.end(isDue: false) }
  }

  func pause(_ process: Int) { state.withLock { $0.held[process] = $0.held[process] ?? [] } }

  /// Lets a paused process go on. Its jobs keep their order.
  func resume(_ process: Int) { add { $0.ready.prepend(contentsOf: $0.held.removeValue(forKey: process) ?? []) } }

  /// Stops time, and cancels all timers. Jobs still run, so that tasks can end.
  func end() {
    let timers = state.withLock { state in
      defer { state.timers = [] }
      state.hasEnded = true
      return state.timers.unordered
    }
    for entry in timers { entry.timer.end(isDue: false) }
  }

  // MARK: Tasks that spin

  /// Counts a sleep that ends at once, because its task is cancelled. Returns true if the task spins.
  func noteCancelledSleep() -> Bool {
    guard isOnThread else { return false }
    return state.withLock { state in
      state.cancelledSleeps += 1
      guard state.cancelledSleeps >= Self.cancelledSleepLimit else { return false }
      halt(
        &state,
        "goes on sleeping in a loop although it is cancelled; end the loop when sleep throws, or when Task.isCancelled")
      return true
    }
  }

  /// Checks once a second whether one job keeps the thread. Checks are counted, so that a debugger can stop the process.
  private func watch(job: Int, seconds: Int) {
    DispatchQueue.global().asyncAfter(deadline: .now() + 1) { [weak self] in
      guard let self else { return }
      let latest = state.withLock { state -> (job: Int, seconds: Int)? in
        let seconds = state.isRunning && state.jobCount == job ? seconds + 1 : 0
        if seconds >= Self.jobSeconds {
          halt(&state, "has kept the thread for \(seconds) s of real time; let its loop wait by mesh.clock.sleep")
        }
        return state.isHalted || state.hasEnded ? nil : (state.jobCount, seconds)
      }
      if let latest { watch(job: latest.job, seconds: latest.seconds) }
    }
  }

  private func halt(_ state: inout State, _ reason: String) {
    state.isHalted = true
    spin.yield((state.process, reason))
  }

  // MARK: Running jobs

  private func add(_ change: (inout State) -> Void) {
    let isStray = !isOnThread
    let starts = state.withLock { state in
      change(&state)
      if isStray, state.hasBegun, !state.hasEnded { state.strayCount += 1 }
      defer { (state.isRunning, state.hasBegun) = (true, true) }
      return !state.isRunning
    }
    if starts { queue.async { while let job = self.next() { job.run() } } }
  }

  private func next() -> Job? {
    state.withLock { state in
      var now = self.now + Self.jobTime
      if state.ready.isEmpty { state.busyCount = 0 }
      if state.busyCount >= Self.busyLimit {
        halt(&state, "has been busy for 20 s of virtual time without a pause; let its loop wait by mesh.clock.sleep")
      }
      while !state.isHalted {
        while let first = state.timers.min, first.deadline <= now || state.ready.isEmpty {
          _ = state.timers.popMin()
          guard first.timer.work.withLock({ $0 != nil }) else { continue }
          now = max(now, first.deadline)
          state.ready.append(Job(process: first.process) { first.timer.end(isDue: true) })
        }
        guard let job = state.ready.popFirst() else {
          state.isRunning = false
          return nil
        }
        guard state.held[job.process]?.append(job) == nil else { continue }
        time.store(now, ordering: .relaxed)
        (state.jobCount, state.busyCount) = (state.jobCount + 1, state.busyCount + 1)
        (state.process, state.cancelledSleeps) = (job.process, 0)
        return job
      }
      return nil
    }
  }
}
