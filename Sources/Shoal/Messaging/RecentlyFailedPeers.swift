import ShoalCore
import Synchronization

/// Remembers for two seconds which members failed a request of this process, so that others are asked.
final class RecentlyFailedPeers: Sendable {
  /// How long a member is avoided after a failed request.
  private static let refusalTime = Nanoseconds.seconds(2)
  private let failures = Mutex<[NodeID: Instant]>([:])
  private let turns = Atomic(0)
  private let runtime: any NodeRuntime

  init(_ runtime: any NodeRuntime) { self.runtime = runtime }

  /// Returns the next number of a counter, for round-robin choice.
  func nextTurn() -> Int { turns.wrappingAdd(1, ordering: .relaxed).oldValue & .max }

  /// The members with a recent failure.
  var avoided: Set<NodeID> {
    failures.withLock { failures in
      guard !failures.isEmpty else { return [] }
      let now = runtime.monotonic
      failures = failures.filter { $0.value > now }
      return Set(failures.keys)
    }
  }

  /// Records an error if it is a reason not to ask the member again at once.
  func note(_ error: MessageError, of peer: NodeID) {
    switch error.code {
    case .notMember, .refused, .leaving, .notDelivered, .unknown, .timedOut: avoid(peer)
    default: break
    }
  }

  func avoid(_ peer: NodeID) {
    let until = runtime.monotonic + Self.refusalTime
    failures.withLock { $0[peer] = until }
  }

  func isAvoided(_ peer: NodeID) -> Bool {
    let now = runtime.monotonic
    return failures.withLock { $0[peer].map { $0 > now } ?? false }
  }
}
