import ShoalCore
import Synchronization

/// What has answered at the addresses for which `Mesh.join` waits. Any thread can use it.
final class SeedJoinResponses: Sendable {
  enum Answer: Sendable {
    case reached(NodeID)
    case failed(StreamFailure)
  }

  private let watched = Mutex<[Endpoint: (waiters: Int, answer: Answer?)]>([:])

  func watch(_ endpoints: [Endpoint]) {
    watched.withLock { for endpoint in endpoints { $0[endpoint, default: (0, nil)].waiters += 1 } }
  }

  func unwatch(_ endpoints: [Endpoint]) {
    watched.withLock { watched in
      for endpoint in endpoints {
        watched[endpoint]?.waiters -= 1
        if watched[endpoint]?.waiters == 0 { watched[endpoint] = nil }
      }
    }
  }

  /// Records the outcome of a connection. The end of a connection that had been opened is no failure.
  func note(_ answer: Answer, at endpoint: Endpoint) {
    watched.withLock { watched in
      if case .reached? = watched[endpoint]?.answer { return }
      watched[endpoint]?.answer = answer
    }
  }

  func answer(at endpoint: Endpoint) -> Answer? { watched.withLock { $0[endpoint]?.answer } }
}
