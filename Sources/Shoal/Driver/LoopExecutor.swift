import NIOCore
import ShoalCore
import Synchronization

/// Runs tasks on an event loop, and elsewhere after `close`, since an event loop that has shut down runs nothing.
///
/// SwiftNIO reads its sockets only when it has no job to run. Tasks whose calls need no network always have another job
/// ready, so this executor takes a break after each turn.
final class LoopExecutor: TaskExecutor, @unchecked Sendable {
  /// Running time of jobs after which a break begins.
  private static let turn = TimeAmount.milliseconds(2)
  private static let breakTime = TimeAmount.microseconds(100)
  /// Number of times that a break is extended because jobs have arrived in it, so that the loop may not have been idle.
  private static let extensionLimit = 3

  private let eventLoop: any EventLoop
  private let afterwards: any TaskExecutor
  private let isClosed = Atomic(false)
  /// Running time of jobs in this turn. Used on the event loop.
  private var spent = TimeAmount.zero
  /// The jobs that wait for the end of a break; empty during a turn. Used on the event loop.
  private var held: [UnownedJob] = []

  /// - Parameter afterwards: runs tasks after `close`; nil for Swift's shared threads.
  init(_ eventLoop: any EventLoop, afterwards: (any TaskExecutor)?) {
    (self.eventLoop, self.afterwards) = (eventLoop, afterwards ?? globalConcurrentExecutor)
  }

  func close() { isClosed.store(true, ordering: .releasing) }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    guard !isClosed.load(ordering: .acquiring) else { return afterwards.enqueue(job) }
    eventLoop.execute { self.run(job) }
  }

  private func run(_ job: UnownedJob) {
    guard spent < Self.turn else {
      held.append(job)
      if held.count == 1 { takeBreak(extensions: 0) }
      return
    }
    let begun = eventLoop.now
    unsafe job.runSynchronously(on: asUnownedTaskExecutor())
    spent += eventLoop.now - begun
  }

  private func takeBreak(extensions: Int) {
    let count = held.count
    // The timer fails if the event loop shuts down, and the jobs must run then too.
    eventLoop.scheduleTask(in: Self.breakTime) {}.futureResult.whenComplete { [self] _ in
      guard held.count == count || extensions == Self.extensionLimit else {
        return takeBreak(extensions: extensions + 1)
      }
      spent = .zero
      for job in exchange(&held, with: []) { run(job) }
    }
  }
}
