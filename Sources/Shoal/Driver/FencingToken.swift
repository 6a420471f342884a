import Synchronization

import ShoalCore

/// A coordinator's proof of its term (`Reign`). A resource that checks fencing tokens can refuse work from an earlier
/// term.
///
/// Tokens are ordered: by term, and within a term by the time when they were issued. To guard a resource, remember the
/// highest token that it has seen, and refuse lower ones.
public struct FencingToken: Sendable, Hashable, Comparable, Codable {
  /// The epoch of the coordinator's term.
  public let epoch: UInt64
  /// The NodeID of the coordinator, as 32 hexadecimal digits.
  public let coordinator: String
  /// The token's number within the coordinator's term, from 1.
  public let counter: UInt64

  public static func < (left: Self, right: Self) -> Bool {
    (left.epoch, left.coordinator, left.counter) < (right.epoch, right.coordinator, right.counter)
  }
}

/// Numbers the fencing tokens that this member draws as coordinator, and counts the tasks that run under a token.
final class FencingTokenIssuer: Sendable {
  private struct State {
    var epoch: UInt64 = 0
    var counter: UInt64 = 0
    var open = 0
    /// The running bodies of `whileCoordinating`, each with the stream whose end cancels it.
    var jobs: [(task: TaskIdentity, end: AsyncStream<Never>.Continuation)] = []
    var isLeaving = false
  }

  private let state = Mutex(State())

  func draw(epoch: UInt64, coordinator: NodeID) -> FencingToken {
    state.withLock { state in
      if epoch > state.epoch {
        state.epoch = epoch
        state.counter = 0
      }
      state.counter += 1
      return FencingToken(epoch: epoch, coordinator: coordinator.description, counter: state.counter)
    }
  }

  /// The number of tasks that run under a fencing token now.
  var open: Int { state.withLock { $0.open } }

  func change(by count: Int) { state.withLock { $0.open += count } }

  // MARK: Jobs

  /// Whether the member leaves, so that no job may begin.
  var isLeaving: Bool { state.withLock(\.isLeaving) }

  /// Notes that the current task runs a job. Returns false if the member leaves.
  func beginJob(endedBy end: AsyncStream<Never>.Continuation) -> Bool {
    state.withLock { state in
      if !state.isLeaving { state.jobs.append((.current, end)) }
      return !state.isLeaving
    }
  }

  func endJob() { state.withLock { $0.jobs.removeAll { $0.task == .current } } }

  /// Lets no further job begin.
  func beginLeave() { state.withLock { $0.isLeaving = true } }

  /// Cancels all jobs except that of one task, and returns whether any of them still runs.
  @discardableResult
  func cancelJobs(except task: TaskIdentity? = nil) -> Bool {
    let jobs = state.withLock { $0.jobs.filter { $0.task != task } }
    for job in jobs { job.end.finish() }
    return !jobs.isEmpty
  }
}
