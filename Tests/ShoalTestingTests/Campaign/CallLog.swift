import ShoalTesting
import Synchronization

/// What the callers of a campaign have asked and were told, and what handlers, jobs and lock holders have done.
final class CallLog: Sendable {
  enum Kind: CaseIterable { case write, read, request, job, limit, actor }

  enum Outcome: Equatable {
    /// The call has succeeded. `number` is a version, a position, or 1 for an allowed use of a limit.
    case done(number: UInt64 = 0, value: Int? = nil)
    /// The call has failed, and its error says that it had no effect.
    case refused(String)
    case unknown(String)
  }

  struct Call {
    /// Identifies the call, and is the value that it writes.
    let id: Int
    let kind: Kind
    let key: String
    let caller: String
    let begin: MeshClock.Instant
    var end: MeshClock.Instant?
    var outcome = Outcome.unknown("the call has not ended")

    var number: UInt64? { if case .done(let number, _) = outcome { number } else { nil } }
    var isRefused: Bool { if case .refused = outcome { true } else { false } }
  }

  struct Records {
    var calls: [Call] = []
    /// For each request and job, when its handler or run began.
    var begun: [Int: [MeshClock.Instant]] = [:]
    /// The jobs that have run to their end.
    var finishedJobs: Set<Int> = []
    /// The tokens with which holders of the lock have acted, in the order of time.
    var lockActs: [(token: UInt64, holder: String, time: MeshClock.Instant)] = []
    /// The state of each actor at the end.
    var ledgers: [String: [Int]] = [:]
    var isOver = false
  }

  private let state = Mutex(Records())

  var records: Records { state.withLock { $0 } }
  var isOver: Bool { state.withLock(\.isOver) }

  func note(_ change: (inout Records) -> Void) { state.withLock { change(&$0) } }

  /// Makes a call, and records it with its outcome.
  func call(
    _ kind: Kind, on key: String = "", by caller: String, clock: MeshClock, _ body: (_ id: Int) async throws -> Outcome
  ) async {
    let id = state.withLock { records in
      records.calls.append(Call(id: records.calls.count, kind: kind, key: key, caller: caller, begin: clock.now))
      return records.calls.count - 1
    }
    let outcome: Outcome
    do { outcome = try await body(id) } catch {
      outcome = Workload.mayHaveEffect(error) ? .unknown("\(error)") : .refused("\(error)")
    }
    note { ($0.calls[id].end, $0.calls[id].outcome) = (clock.now, outcome) }
  }
}
