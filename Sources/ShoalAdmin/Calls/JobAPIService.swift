#if Tools
import Shoal
import ShoalRecipes
import Synchronization

/// Jobs that are due later, for programs in any language. `JobScheduler` uses the same lists in Swift.
package final class JobAPIService: Sendable {
  /// Lease of a job when the client names none.
  private static let standardLease = Duration.seconds(60)
  /// Shortest and longest lease of a job, in seconds. Others are refused.
  package static let leases = 1...86_400
  /// Longest time until a job is due, in seconds. A longer one is refused.
  package static let longestDelay = 1_000_000_000
  /// How long the agent goes on following a list after the last call for its jobs.
  private static let memory = Duration.seconds(60)
  /// Maximum number of lists from which clients take jobs through this agent at a time. Calls for further lists are
  /// refused.
  private static let dispatcherLimit = 16

  private struct Cached: Sendable {
    weak var dispatcher: JobDispatcher<ValidatedJobJSON>?
    /// Keeps `dispatcher` in memory for a while after its last use.
    let keeper: Task<Void, Never>
  }

  private let mesh: Mesh
  /// The dispatchers, by the bytes of their list's name.
  private let dispatchers = Mutex<[[UInt8]: Cached]>([:])

  init(mesh: Mesh) { self.mesh = mesh }

  /// Plans a job, and replaces one of the same name. A repeated job that is planned already keeps its time.
  ///
  /// - Parameter job: any JSON, which workers get byte for byte.
  /// - Throws: `AdminFailure` for a job that is no JSON; `StoreError`.
  package func plan(
    _ id: String, of list: String, _ job: [UInt8], after delay: Duration, every interval: Duration?
  ) async throws {
    let text: ValidatedJobJSON
    do { text = try ValidatedJobJSON(job) } catch {
      throw AdminFailure(.invalid, "The job \(id) cannot be read as JSON: \(error).")
    }
    try await scheduler(list).schedule(id, text, after: delay, every: interval)
  }

  /// Forgets a job. A run that has begun goes on.
  package func cancel(_ id: String, of list: String) async throws { try await scheduler(list).cancel(id) }

  /// Takes a job that is due, or waits for one. When the calling task is cancelled, no job is taken.
  ///
  /// - Returns: nil when no job was due in time.
  /// - Throws: `AdminFailure` when clients take jobs from too many lists through this agent; `StoreError`;
  ///   `CancellationError`.
  package func take(of list: String, for lease: Duration?, waiting wait: Duration) async throws -> LeasedJobReport? {
    let taken = try await dispatcher(of: list).take(for: lease ?? Self.standardLease, waiting: wait)
    return taken.map { LeasedJobReport(id: $0.name, job: $0.job, token: $0.token) }
  }

  /// Notes that a job is done.
  ///
  /// - Throws: `AdminFailure` when the worker does not have the job any more; `StoreError`.
  package func finish(_ id: String, of list: String, _ token: UInt64) async throws {
    guard try await scheduler(list).finish(id, token) else { throw lost(id, token) }
  }

  /// Begins a job's lease anew, and returns the worker's next token.
  ///
  /// - Throws: `AdminFailure` when the worker does not have the job any more; `StoreError`.
  func renew(_ id: String, of list: String, _ token: UInt64, for lease: Duration?) async throws -> UInt64 {
    guard let next = try await scheduler(list).renew(id, token, for: lease ?? Self.standardLease) else {
      throw lost(id, token)
    }
    return next
  }

  private func lost(_ id: String, _ token: UInt64) -> AdminFailure {
    mesh.meters.note(.lost, of: .job)
    return AdminFailure(
      .refused,
      "The worker with fencing token \(token) no longer holds the job \(id): its lease expired, a renewal replaced the token, or the job was changed."
    )
  }

  private func scheduler(_ list: String) throws(AdminFailure) -> JobScheduler<ValidatedJobJSON> {
    try mesh.requireJoined()
    return JobScheduler(list, on: mesh, of: ValidatedJobJSON.self)
  }

  /// Returns the dispatcher, which hands out the due jobs of a list. Makes a dispatcher for a list from which no client has taken
  /// jobs lately.
  private func dispatcher(of list: String) async throws -> JobDispatcher<ValidatedJobJSON> {
    let scheduler = try scheduler(list)
    // Changes nothing. Throws if the cluster has no stores, or if the list's name is invalid.
    _ = try await scheduler.finish("", 0)
    let key = Array(list.utf8)
    return try dispatchers.withLock { dispatchers in
      dispatchers = dispatchers.filter { $1.dispatcher != nil }
      guard dispatchers[key] != nil || dispatchers.count < Self.dispatcherLimit else {
        throw AdminFailure(
          .tooMany,
          "This agent has served \(Self.dispatcherLimit) job lists in the last two minutes, which is the limit; use another agent for \(list)."
        )
      }
      let former = dispatchers[key]
      let dispatcher = former?.dispatcher ?? JobDispatcher(scheduler)
      former?.keeper.cancel()
      let keeper = Task {
        try? await Task.sleep(for: Self.memory + .seconds(ClientAPIService.longestWait))
        withExtendedLifetime(dispatcher) {}
      }
      dispatchers[key] = Cached(dispatcher: dispatcher, keeper: keeper)
      return dispatcher
    }
  }
}
#endif
