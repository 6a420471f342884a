import Foundation

/// Runs blocking code on a thread of its own. Tasks share few threads, so that a blocked one would delay all other tests.
package func onOwnThread<Value: Sendable>(_ body: @Sendable @escaping () throws -> Value) async throws -> Value {
  try await withCheckedThrowingContinuation { continuation in
    Thread { continuation.resume(with: Result { try body() }) }.start()
  }
}

/// Runs asynchronous code that also blocks. Each stretch between two suspensions gets a thread of its own.
package func onOwnThreads(_ body: () async throws -> Void) async throws {
  try await withTaskExecutorPreference(NewThreads.shared) { try await body() }
}

private final class NewThreads: TaskExecutor {
  static let shared = NewThreads()

  func enqueue(_ job: UnownedJob) {
    Thread.detachNewThread { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
