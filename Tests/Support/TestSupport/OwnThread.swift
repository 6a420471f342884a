import Foundation

/// Runs blocking code on a thread of its own. Tasks share few threads, so that a blocked one would delay all other tests.
package func onOwnThread<Value: Sendable>(_ body: @Sendable @escaping () throws -> Value) async throws -> Value {
  try await withCheckedThrowingContinuation { continuation in
    Thread { continuation.resume(with: Result { try body() }) }.start()
  }
}
