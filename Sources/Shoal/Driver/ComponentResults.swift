import ShoalCore
import Synchronization

/// Passes the results of components to the streams that the application has opened.
final class ComponentResults: Sendable {
  private struct Reader {
    let component: String
    /// Returns false when the stream is no longer read.
    let yield: @Sendable (any Sendable) -> Bool
    let finish: @Sendable () -> Void
  }

  /// Nil after the member has stopped.
  private let readers = Mutex<[Reader]?>([])

  func add<Value: Sendable>(_ stream: AsyncStream<Value>.Continuation, for component: String) {
    let reader = Reader(component: component) { result in
      guard let value = result as? Value, case .terminated = stream.yield(value) else { return true }
      return false
    } finish: {
      stream.finish()
    }
    if readers.withLock({ $0?.append(reader) }) == nil { stream.finish() }
  }

  func publish(_ result: ComponentResult) {
    readers.withLock { $0?.removeAll { $0.component == result.component && !$0.yield(result.value) } }
  }

  func finish() { for reader in readers.withLock({ $0.take() }) ?? [] { reader.finish() } }
}
