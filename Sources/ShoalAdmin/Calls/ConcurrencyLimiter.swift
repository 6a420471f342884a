#if Tools
import Synchronization

/// Counts what a server handles at a time, such as calls or connections, and refuses more than a limit.
package final class ConcurrencyLimiter: Sendable {
  /// A place within the limit. It becomes free when this object is deallocated.
  package final class Place: Sendable {
    private let crowd: ConcurrencyLimiter

    fileprivate init(in crowd: ConcurrencyLimiter) { self.crowd = crowd }

    deinit { crowd.count.withLock { $0 -= 1 } }
  }

  package let limit: Int
  private let count = Mutex(0)

  package init(limit: Int) { self.limit = limit }

  /// Takes a place. Returns nil when the limit is reached.
  package func enter() -> Place? {
    let isFree = count.withLock { count in
      guard count < limit else { return false }
      count += 1
      return true
    }
    return isFree ? Place(in: self) : nil
  }
}
#endif
