import NIOCore
import Shoal
import ShoalCore
import Synchronization

/// The clock, tasks, random numbers and disk of one process of a test cluster.
final class VirtualTimeRuntime: NodeRuntime, TaskExecutor {
  /// The wall-clock time at which every test cluster starts: 1 January 2026, 00:00 UTC.
  private static let startMilliseconds: UInt64 = 1_767_225_600_000

  let loop: VirtualTimeEventLoop
  let disk: any StateFileSystem
  let pauseDetector = ProcessPauseDetector()
  private let random: Mutex<PRNG>
  /// How far the wall clock is ahead of virtual time, in milliseconds.
  private let clockOffset = Atomic<Int64>(0)

  init(_ scheduler: VirtualTimeScheduler, seed: UInt64, disk: any StateFileSystem) {
    (loop, self.disk) = (VirtualTimeEventLoop(scheduler), disk)
    random = Mutex(PRNG(seed: seed))
  }

  /// The offsets that a wall clock can have: 50 years in either direction.
  static let clockOffsets = Duration.seconds(-50 * 365 * 86_400)...Duration.seconds(50 * 365 * 86_400)

  func setClock(offset: Duration) { clockOffset.store(Int64(offset / .milliseconds(1)), ordering: .relaxed) }

  var now: Now {
    let time = loop.scheduler.now
    let (milliseconds, fraction) = (time - VirtualTimeScheduler.start).quotientAndRemainder(dividingBy: 1_000_000)
    let wall = Int64(Self.startMilliseconds + milliseconds) + clockOffset.load(ordering: .relaxed)
    return Now(
      monotonic: Instant(nanoseconds: time), wallMilliseconds: UInt64(wall), wallFraction: fraction)
  }

  var monotonic: Instant { Instant(nanoseconds: loop.scheduler.now) }
  var executor: (any TaskExecutor)? { self }

  func stopwatch(isExact: Bool) -> Duration { .nanoseconds(loop.scheduler.now) }
  func randomNumber() -> UInt64 { random.withLock { $0.next() } }

  func sleep(until deadline: Instant) async throws {
    if Task.isCancelled, loop.scheduler.noteCancelledSleep() {
      // The test fails, and the task is never resumed, so that it frees the thread.
      await unsafe withUnsafeContinuation { (_: UnsafeContinuation<Void, Never>) in }
    }
    try Task.checkCancellation()
    let timer = loop.scheduleTask(deadline: .uptimeNanoseconds(deadline.nanoseconds)) {}
    do {
      try await withTaskCancellationHandler {
        try await timer.futureResult.get()
      } onCancel: {
        timer.cancel()
      }
    } catch {
      try Task.checkCancellation()
      // Virtual time has ended with the test. A task that outlives it waits in real time, so that it cannot spin.
      try await SystemRuntime().clock.sleep(for: .nanoseconds(deadline.since(monotonic)))
    }
  }

  func timer(for owner: any LoopTimerOwner, on eventLoop: any EventLoop) -> LoopTimer {
    // Each firing takes time, as on a machine. Otherwise a timer that is set to the present again and again would stop
    // the clock.
    let timers = LoopTimers(on: eventLoop) { [scheduler = loop.scheduler] in Instant(nanoseconds: scheduler.tick()) }
    return LoopTimer(for: owner, among: timers)
  }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    loop.execute { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
