import ShoalCore
import Synchronization

/// Counts the calls of each client that wait for changes of stores.
final class ClientWatches: Sendable {
  /// Most calls of one client that wait at a time. Further ones are answered at once, and the client asks again after a
  /// second. A client that follows a whole store needs one for each partition.
  private static let limit = 1_024
  /// The same limit for a worker, whose agent watches for many programs.
  private static let workerLimit = 16_384

  private let counts = Mutex<[NodeID: Int]>([:])

  /// Counts one more call of a client that waits for changes.
  ///
  /// - Returns: false when the client is at its limit.
  func begin(for client: NodeID, isWorker: Bool) -> Bool {
    counts.withLock { counts in
      let count = counts[client] ?? 0
      guard count < (isWorker ? Self.workerLimit : Self.limit) else { return false }
      counts[client] = count + 1
      return true
    }
  }

  func end(for client: NodeID) {
    counts.withLock { counts in
      let count = (counts[client] ?? 0) - 1
      counts[client] = count > 0 ? count : nil
    }
  }
}
