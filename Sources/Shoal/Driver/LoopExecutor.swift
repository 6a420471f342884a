package import NIOCore
import ShoalCore
import Synchronization

/// Runs tasks on an event loop, and elsewhere after `close`, since an event loop that has shut down runs nothing.
///
/// SwiftNIO reads its sockets only when it has no job to run. Tasks whose calls need no network always have another job
/// ready, so this executor takes a break after each turn.
package final class LoopExecutor: TaskExecutor, @unchecked Sendable {
  /// Running time of jobs after which a break begins.
  private static let turn = TimeAmount.milliseconds(2)
  private static let breakTime = TimeAmount.microseconds(100)
  /// Number of times that a break is extended because jobs have arrived in it, so that the loop may not have been idle.
  private static let extensionLimit = 3

  private let eventLoop: any EventLoop
  private let afterwards: any TaskExecutor
  private let isClosed = Atomic(false)
  /// The jobs that the event loop has yet to take. It is woken once for all of them.
  private let waiting = Mutex<[UnownedJob]>([])
  /// Running time of jobs in this turn. Used on the event loop.
  private var spent = TimeAmount.zero
  /// The jobs that wait for the end of a break; empty during a turn. Used on the event loop.
  private var held: [UnownedJob] = []

  /// - Parameter afterwards: runs tasks after `close`; nil for Swift's shared threads.
  package init(_ eventLoop: any EventLoop, afterwards: (any TaskExecutor)?) {
    (self.eventLoop, self.afterwards) = (eventLoop, afterwards ?? globalConcurrentExecutor)
  }

  package func close() { isClosed.store(true, ordering: .releasing) }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    guard !isClosed.load(ordering: .acquiring) else { return afterwards.enqueue(job) }
    let isFirst = waiting.withLock { jobs in
      jobs.append(job)
      return jobs.count == 1
    }
    if isFirst { eventLoop.execute { self.run(self.waiting.withLock { exchange(&$0, with: []) }) } }
  }

  private func run(_ jobs: [UnownedJob]) {
    guard held.isEmpty else { return held += jobs }
    let (begun, executor) = (eventLoop.now - spent, unsafe asUnownedTaskExecutor())
    var (rest, time) = (jobs[...], spent)
    while time < Self.turn, let job = rest.popFirst() {
      unsafe job.runSynchronously(on: executor)
      time = eventLoop.now - begun
    }
    spent = time
    guard !rest.isEmpty else { return }
    held += rest
    takeBreak(extensions: 0)
  }

  private func takeBreak(extensions: Int) {
    let count = held.count
    // The timer fails if the event loop shuts down, and the jobs must run then too.
    eventLoop.scheduleTask(in: Self.breakTime) {}.futureResult.whenComplete { [self] _ in
      guard held.count == count || extensions == Self.extensionLimit else {
        return takeBreak(extensions: extensions + 1)
      }
      spent = .zero
      run(exchange(&held, with: []))
    }
  }
}
