import NIOCore
import Synchronization

/// Runs tasks on an event loop, and elsewhere after `close`, since an event loop that has shut down runs nothing.
final class LoopExecutor: TaskExecutor {
  private let eventLoop: any EventLoop
  private let afterwards: any TaskExecutor
  private let isClosed = Atomic(false)

  /// - Parameter afterwards: runs tasks after `close`; nil for Swift's shared threads.
  init(_ eventLoop: any EventLoop, afterwards: (any TaskExecutor)?) {
    (self.eventLoop, self.afterwards) = (eventLoop, afterwards ?? globalConcurrentExecutor)
  }

  func close() { isClosed.store(true, ordering: .releasing) }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    guard !isClosed.load(ordering: .acquiring) else { return afterwards.enqueue(job) }
    eventLoop.execute { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
