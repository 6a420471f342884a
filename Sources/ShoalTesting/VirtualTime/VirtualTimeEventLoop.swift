import Dispatch
import NIOCore
import Synchronization

/// The event loop of one process of a test cluster.
final class VirtualTimeEventLoop: EventLoop {
  let scheduler: VirtualTimeScheduler
  /// The number by which the scheduler knows this process.
  let process: Int
  private let lastCallbackID = Atomic<UInt64>(0)
  /// The timers of the callbacks that have neither run nor been cancelled.
  private let callbacks = Mutex<[UInt64: VirtualTimeScheduler.Timer]>([:])

  init(_ scheduler: VirtualTimeScheduler) { (self.scheduler, process) = (scheduler, scheduler.addProcess()) }

  var inEventLoop: Bool { scheduler.isOnThread }
  var now: NIODeadline { .uptimeNanoseconds(scheduler.now) }

  func execute(_ task: @escaping @Sendable () -> Void) { scheduler.run(for: process, task) }

  @discardableResult
  func scheduleTask<Value>(deadline: NIODeadline, _ task: @escaping @Sendable () throws -> Value) -> Scheduled<Value> {
    let promise = makePromise(of: Value.self)
    let timer = VirtualTimeScheduler.Timer { isDue in
      guard isDue else { return promise.fail(EventLoopError.cancelled) }
      promise.assumeIsolated().completeWith(Result { try task() })
    }
    scheduler.set(timer, to: deadline.uptimeNanoseconds, for: process)
    return Scheduled(promise: promise) { timer.end(isDue: false) }
  }

  @discardableResult
  func scheduleTask<Value>(in delay: TimeAmount, _ task: @escaping @Sendable () throws -> Value) -> Scheduled<Value> {
    scheduleTask(deadline: now + delay, task)
  }

  /// Replaces SwiftNIO's default, whose promises would take a tenth of a test cluster's time.
  @discardableResult
  func scheduleCallback(
    at deadline: NIODeadline, handler: some NIOScheduledCallbackHandler & Sendable
  ) -> NIOScheduledCallback {
    let id = lastCallbackID.add(1, ordering: .relaxed).newValue
    let timer = VirtualTimeScheduler.Timer { [self] isDue in
      callbacks.withLock { $0[id] = nil }
      guard isDue else { return handler.didCancelScheduledCallback(eventLoop: self) }
      handler.handleScheduledCallback(eventLoop: self)
    }
    callbacks.withLock { $0[id] = timer }
    scheduler.set(timer, to: deadline.uptimeNanoseconds, for: process)
    return NIOScheduledCallback(self, id: id)
  }

  func cancelScheduledCallback(_ callback: NIOScheduledCallback) {
    guard let id = callback.customCallbackID else { return }
    callbacks.withLock { $0[id] }?.end(isDue: false)
  }

  /// Replaces SwiftNIO's default, which counts from the system's clock.
  @discardableResult
  func scheduleCallback(
    in delay: TimeAmount, handler: some NIOScheduledCallbackHandler & Sendable
  ) -> NIOScheduledCallback {
    scheduleCallback(at: now + delay, handler: handler)
  }

  /// Does nothing, because the loop ends with its test cluster.
  func shutdownGracefully(queue: DispatchQueue, _ callback: @escaping @Sendable ((any Error)?) -> Void) {
    queue.async { callback(nil) }
  }
}
