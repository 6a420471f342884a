import DequeModule
import Synchronization

/// Lets tasks work one after the other, in the order in which they call `begin`.
struct AsyncMutex: Sendable, ~Copyable {
  private let state = Mutex<(isTaken: Bool, waiting: Deque<CheckedContinuation<Void, Never>>)>((false, []))

  func begin() async {
    await withCheckedContinuation { continuation in
      let isFirst = state.withLock { state in
        defer { state.isTaken = true }
        if state.isTaken { state.waiting.append(continuation) }
        return !state.isTaken
      }
      if isFirst { continuation.resume() }
    }
  }

  func end() {
    let next = state.withLock { state -> CheckedContinuation<Void, Never>? in
      if let next = state.waiting.popFirst() { return next }
      // A new queue frees the memory of a long backlog.
      state = (false, [])
      return nil
    }
    next?.resume()
  }
}
