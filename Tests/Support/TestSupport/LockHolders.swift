import Synchronization

/// The present and the former holders of a lock.
package final class LockHolders: Sendable {
  private let state = Mutex<(now: Int, most: Int, tokens: [UInt64], names: [Int])>((0, 0, [], []))

  package init() {}

  /// The highest number of holders at one time.
  package var most: Int { state.withLock { $0.most } }
  package var tokens: [UInt64] { state.withLock { $0.tokens } }
  /// The names of the holders, in the order in which they had the lock.
  package var names: [Int] { state.withLock { $0.names } }

  package func enter(_ token: UInt64, as name: Int = 0) {
    state.withLock { state in
      state.now += 1
      state.most = max(state.most, state.now)
      state.tokens.append(token)
      state.names.append(name)
    }
  }

  package func leave() { state.withLock { $0.now -= 1 } }
}
