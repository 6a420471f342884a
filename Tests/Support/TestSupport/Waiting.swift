import Dispatch
import Synchronization

/// Repeats a check until it succeeds, for about a minute.
package func waits(until condition: @Sendable () async throws -> Bool) async rethrows -> Bool {
  for _ in 0..<12_000 {
    if try await condition() { return true }
    await pause(for: .milliseconds(5))
  }
  return try await condition()
}

/// Lets real time pass between two checks of a condition.
package func pause(for time: Duration) async {
  await withCheckedContinuation { continuation in
    DispatchQueue.global().asyncAfter(deadline: .now() + time / .seconds(1)) { continuation.resume() }
  }
}

/// A value that actors and tests share.
package final class Shared<Value: Sendable>: Sendable {
  private let state: Mutex<Value>

  package init(_ value: Value) { state = Mutex(value) }

  package var value: Value { state.withLock { $0 } }

  @discardableResult
  package func change<Result: Sendable>(_ body: (inout Value) -> Result) -> Result { state.withLock { body(&$0) } }
}
