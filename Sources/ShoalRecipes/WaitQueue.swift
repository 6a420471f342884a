import Shoal
import Synchronization

/// The callers at one member that wait for one lock or for the jobs of one list, in the order in which they asked.
///
/// Only the first caller is active, so renewals and hand-overs cost the same with any number of waiters.
struct WaitQueue: Hashable, Sendable {
  /// The place of a caller in the queue.
  struct Turn: Sendable {
    fileprivate let queue: WaitQueue
    fileprivate let number: UInt64
    fileprivate let call: AsyncStream<Void>.Continuation

    /// Leaves the queue. If this caller was first, the next one goes on.
    func end() {
      let next: Turn? = WaitQueue.turns.withLock { turns in
        guard let place = turns[queue]?.firstIndex(where: { $0.number == number }) else { return nil }
        turns[queue]?.remove(at: place)
        if turns[queue]?.isEmpty == true { turns[queue] = nil }
        return place == 0 ? turns[queue]?.first : nil
      }
      next?.call.finish()
    }
  }

  private static let turns = Mutex<[WaitQueue: [Turn]]>([:])
  private static let count = Atomic<UInt64>(0)

  /// The member of a lock, or the dispatcher of a list. Not the NodeID, which is equal in tests that run side by side with the same seed.
  private let owner: ObjectIdentifier
  private let name: [UInt8]

  init(_ name: String, on owner: AnyObject) {
    self.owner = ObjectIdentifier(owner)
    self.name = Array(name.utf8)
  }

  /// Joins the queue, and waits until this caller is first. The caller must end its turn, unless this throws.
  ///
  /// - Parameter limit: longest wait, after which the call returns although others are still ahead. Default: none.
  func waitForTurn(
    atMost limit: (duration: Duration, clock: MeshClock)? = nil
  ) async throws(CancellationError) -> Turn {
    let (calls, call) = AsyncStream.makeStream(of: Void.self)
    let turn = Turn(queue: self, number: Self.count.wrappingAdd(1, ordering: .relaxed).newValue, call: call)
    let isFirst = Self.turns.withLock { turns in
      turns[self, default: []].append(turn)
      return turns[self]?.count == 1
    }
    if !isFirst {
      let wait: @Sendable () async -> Void = { for await _ in calls {} }
      if let limit { await limit.clock.limit(to: limit.duration, wait) } else { await wait() }
    }
    guard Task.isCancelled else { return turn }
    turn.end()
    throw CancellationError()
  }
}
