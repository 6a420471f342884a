import ShoalCore
import Synchronization

/// Remembers when members stopped being available by their own word: by an impairment or a drain. Their records do not
/// tell that. It has an entry only for those members, until they are available again or forgotten.
final class PoolDropouts: Sendable {
  private let times = Mutex<[NodeID: Instant]>([:])

  /// The time of each dropout. It is zero for a member that this process has never seen available.
  var all: [NodeID: Instant] { times.withLock { $0 } }

  func follow(_ events: [MeshEvent], at now: Instant) {
    times.withLock { times in
      for event in events {
        guard let member = event.member else { continue }
        if case .reaped = event {
          times[member.id] = nil
        } else if !member.hasDroppedOut {
          times[member.id] = nil
        } else if times[member.id] == nil {
          if case .joined = event { times[member.id] = .zero } else { times[member.id] = now }
        }
      }
    }
  }
}

extension Member {
  var hasDroppedOut: Bool { isDrained || !impairments.isEmpty }
}
