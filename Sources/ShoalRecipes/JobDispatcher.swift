package import Shoal

/// A job that a worker has to itself until its lease ends.
package struct LeasedJob<Job: Sendable>: Sendable {
  /// The job's name in its list.
  package let name: String
  package let job: Job
  /// The run's fencing token: a number that is higher than those of all earlier runs of this job.
  package let token: UInt64
}

/// Hands the due jobs of a list to workers outside of the cluster, which ask this member for them.
///
/// Members that `run` the list, and workers of other members, take jobs from it as well: each job has one worker at a
/// time, unless the job is planned anew while a worker has it. The dispatcher follows the list's changes until it is
/// deallocated.
package final class JobDispatcher<Job: Codable & Sendable>: Sendable {
  /// Shortest time for which `take` waits for a due job while the dispatcher does not know all jobs of the list yet.
  private static var patience: Duration { .seconds(10) }

  private let scheduler: JobScheduler<Job>
  private let times: DueTimes
  private var clock: MeshClock { scheduler.clock }
  private let following: Task<Void, Never>

  package init(_ scheduler: JobScheduler<Job>) {
    self.scheduler = scheduler
    times = DueTimes(clock: scheduler.clock)
    following = scheduler.clock.runtime.task { [times, entries = scheduler.plans.bytes] in await times.follow(entries) }
  }

  deinit { following.cancel() }

  /// Takes any job that is due, or waits for one. If the lease ends before `finish` is called, the job is due again.
  ///
  /// - Returns: nil when no job was due in time.
  /// - Throws: `StoreError` when a job's owner cannot be reached; `CancellationError`. A cancelled call takes no job.
  package func take(for lease: Duration, waiting wait: Duration) async throws -> LeasedJob<Job>? {
    scheduler.plans.bytes.warnWithoutQuorum(of: .jobs)
    let begun = clock.now
    while let name = try await nextDue(since: begun, waiting: wait) {
      guard let taken = try await take(name, for: lease) else { continue }
      guard Task.isCancelled else { return taken }
      // The worker has gone, so the job is due again at once.
      _ = try await scheduler.finish(name, taken.token, dueAgainAfter: .zero)
      throw CancellationError()
    }
    return nil
  }

  /// Waits for the name of a job that is due; nil when there was none in time. Of all waiting workers, only the first
  /// looks for one.
  private func nextDue(since begun: MeshClock.Instant, waiting wait: Duration) async throws -> String? {
    if let name = times.takeDue() { return name }
    let turn = try await WaitQueue("", on: self).waitForTurn(atMost: (max(.zero, begun + wait - clock.now), clock))
    defer { turn.end() }
    while true {
      if let name = times.takeDue() { return name }
      guard clock.now - begun < (times.isComplete ? wait : max(wait, Self.patience)) else { return nil }
      try await clock.sleep(for: .milliseconds(50))
    }
  }

  /// Takes the job with a name.
  ///
  /// - Returns: nil when the job is not due any more, because another worker was faster, and when it cannot be read.
  private func take(_ name: String, for lease: Duration) async throws(StoreError) -> LeasedJob<Job>? {
    let plans = scheduler.plans
    do throws(StoreError) {
      guard let entry = try await plans.get(name), entry.timeLeft ?? .zero <= .zero else { return nil }
      var token = entry.version
      // After a late answer the lease is nearly over, so it begins anew, at most twice.
      for _ in 0..<3 {
        let asked = clock.now
        token = try await plans.set(name, entry.value, dueAfter: lease, if: .hasVersion(token))
        guard clock.now - asked > lease / 2, !Task.isCancelled else { break }
      }
      return LeasedJob(name: name, job: entry.value.job, token: token)
    } catch {
      switch error.code {
      case .conditionFailed: return nil
      case .notCodable:
        plans.bytes.noteUnreadable(name, error.message)
        return nil
      default: throw error
      }
    }
  }
}

extension JobScheduler {
  /// Begins a worker's lease anew.
  ///
  /// - Returns: the token that the worker has from now on; nil when it does not have the job any more.
  package func renew(_ name: String, _ token: UInt64, for lease: Duration) async throws(StoreError) -> UInt64? {
    do throws(StoreError) {
      if let entry = try await plans.bytes.get(name), entry.version == token {
        return try await plans.set(name, encoded: entry.value, dueAfter: lease, if: .hasVersion(token))
      }
    } catch {
      guard error.code == .conditionFailed else { throw error }
    }
    return nil
  }

  /// Notes that a worker has done a job. A repeated job is due again after its interval; any other job is forgotten.
  ///
  /// - Parameter span: time until the job is due again. With nil, the job's own interval applies.
  /// - Returns: false when the worker does not have the job any more. Its lease is over and another worker has taken
  ///   the job, or the job was planned anew or cancelled meanwhile.
  package func finish(
    _ name: String, _ token: UInt64, dueAgainAfter span: Duration? = nil
  ) async throws(StoreError) -> Bool {
    guard let entry = try await plans.get(name), entry.version == token else { return false }
    // The token is the version of the write by which the worker took the job, or last renewed its lease.
    let start = Duration(ofVersion: token)
    do throws(StoreError) {
      let next: Duration? =
        if let span { span } else { try entry.value.interval?.timeLeft(afterRunAt: start, by: clock) }
      if let next {
        try await plans.set(name, entry.value, dueAfter: next, if: .hasVersion(token))
      } else {
        try await plans.remove(name, if: .hasVersion(token))
      }
      if span == nil { plans.bytes.meters.note(.job, taking: clock.timeSince1970 - start) }
      return true
    } catch {
      guard error.code == .conditionFailed else { throw error }
      return false
    }
  }
}
