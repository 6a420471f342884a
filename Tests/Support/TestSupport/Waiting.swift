import NIOCore
import NIOPosix
import Synchronization

/// Repeats a check until it succeeds, for about a minute.
package func waits(until condition: @Sendable () async throws -> Bool) async rethrows -> Bool {
  let loop = MultiThreadedEventLoopGroup.singleton.next()
  for _ in 0..<12_000 {
    if try await condition() { return true }
    try? await loop.scheduleTask(in: .milliseconds(5)) {}.futureResult.get()
  }
  return try await condition()
}

/// A value that actors and tests share.
package final class Shared<Value: Sendable>: Sendable {
  private let state: Mutex<Value>

  package init(_ value: Value) { state = Mutex(value) }

  package var value: Value { state.withLock { $0 } }

  @discardableResult
  package func change<Result: Sendable>(_ body: (inout Value) -> Result) -> Result { state.withLock { body(&$0) } }
}
