package import NIOCore
package import ShoalCore

/// What a member or client takes from its machine, besides the network: time, threads, random numbers and the disk.
///
/// No other code of the library reads a clock, sleeps, starts a task or draws a number by itself. So a runtime in
/// virtual time runs the same code as `SystemRuntime`, repeatably.
package protocol NodeRuntime: AnyObject, Sendable {
  var now: Now { get }
  /// The monotonic clock alone, which is quicker to read than `now`.
  var monotonic: Instant { get }
  /// Where the tasks of the library run; nil for Swift's shared threads.
  var executor: (any TaskExecutor)? { get }
  var disk: any StateFileSystem { get }
  var pauseDetector: ProcessPauseDetector { get }
  /// The processor time that this process has used; nil in virtual time.
  var processorTime: Duration? { get }
  /// The resident memory of this process in bytes; nil in virtual time, and on systems that do not tell.
  var residentBytes: Int? { get }

  /// Reads a monotonic clock that is only good for measuring how long a call takes.
  ///
  /// - Parameter isExact: false allows a reading that is a few milliseconds late, and quicker.
  func stopwatch(isExact: Bool) -> Duration
  /// Waits until the monotonic clock has reached a deadline. Throws `CancellationError` in a cancelled task.
  func sleep(until deadline: Instant) async throws
  func randomNumber() -> UInt64
  /// Returns the timer of a member or client that runs on this event loop.
  func timer(for owner: any LoopTimerOwner, on eventLoop: any EventLoop) -> LoopTimer
}

extension NodeRuntime {
  package var processorTime: Duration? { nil }
  package var residentBytes: Int? { nil }
  package var clock: MeshClock { MeshClock(self) }
  package var generator: RuntimeRandomGenerator { RuntimeRandomGenerator(runtime: self) }

  package func random(in range: ClosedRange<Double>) -> Double {
    var generator = generator
    return Double.random(in: range, using: &generator)
  }

  /// Draws the identity of a process. It is never `NodeID.unknown`.
  func randomID() -> NodeID { NodeID(high: randomNumber() | 1, low: randomNumber()) }

  /// Starts a task, as `Task.init` does.
  @discardableResult
  package func task<Value: Sendable>(
    _ body: @escaping @Sendable @concurrent () async -> Value
  ) -> Task<Value, Never> {
    Task(executorPreference: executor, operation: body)
  }

  /// Starts a task that may throw, as `Task.init` does.
  package func throwingTask<Value: Sendable>(
    _ body: @escaping @Sendable @concurrent () async throws -> Value
  ) -> Task<Value, any Error> {
    Task(executorPreference: executor, operation: body)
  }

  /// Runs `body` in a task of its own, and throws after `limit` without waiting for that task, which is cancelled.
  package func attempt<Value: Sendable>(
    within limit: Duration, _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let (outcomes, outcome) = AsyncStream.makeStream(of: Result<Value, any Error>.self)
    let work = task {
      do { outcome.yield(.success(try await body())) } catch { outcome.yield(.failure(error)) }
    }
    let timer = task { [clock] in
      if (try? await clock.sleep(for: limit)) != nil { outcome.yield(.failure(Overdue(limit: limit))) }
    }
    defer {
      work.cancel()
      timer.cancel()
    }
    for await first in outcomes { return try first.get() }
    throw CancellationError()
  }

  /// Waits until tasks have ended, for at most `limit`. It waits also in a cancelled task.
  func wait(for tasks: [Task<Void, Never>], within limit: Duration) async {
    guard !tasks.isEmpty, limit > .zero else { return }
    await task { _ = try? await self.attempt(within: limit) { for task in tasks { await task.value } } }.value
  }

  /// Starts a task without the task-local values of its creator, as `Task.detached` does.
  @discardableResult
  package func detachedTask(_ body: @escaping @Sendable @concurrent () async -> Void) -> Task<Void, Never> {
    Task.detached(executorPreference: executor, operation: body)
  }
}

private struct Overdue: Error, CustomStringConvertible {
  let limit: Duration

  var description: String { "it has not answered within \(limit)" }
}

/// The random numbers of a runtime, for functions of the standard library such as `shuffled(using:)`.
package struct RuntimeRandomGenerator: RandomNumberGenerator {
  fileprivate let runtime: any NodeRuntime

  package func next() -> UInt64 { runtime.randomNumber() }
}
