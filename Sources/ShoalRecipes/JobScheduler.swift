public import Shoal

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// Runs jobs at their times, each on one member of the cluster.
///
/// ```swift
/// configuration.coordination.quorum = .expectedSize(3)      // without it, both sides of a partition can run a job
/// let reports = JobScheduler("reports", on: mesh, of: Report.self)
/// try await reports.schedule("nightly", Report(kind: .sales), after: .seconds(60), every: .seconds(86_400))
/// await reports.run { report, token in try await write(report, fencedBy: token) }      // on all members
/// ```
/// All members may run these lines whenever they start: a repeated job that is already scheduled keeps its time across
/// any number of restarts. A `Timetable` repeats a job at local times, such as each night at half past two.
///
/// A job runs on the member that owns its name. When that member dies, the job runs again within seconds, so that each
/// job is done at least once. The same holds when the member cannot reach the store for nine seconds: the job is then
/// cancelled there. A job that throws runs again after a second, then after two, four and so on, up to a minute. A job
/// that its owner cannot read, for instance after a change of its type, is offered to other members.
public struct JobScheduler<Job: Codable & Sendable>: Sendable {
  struct Plan: Codable, Sendable {
    var job: Job
    /// When the job runs again; nil for a job that runs once.
    var interval: JobInterval?
  }

  /// The part of a plan that can be read even when another release has stored the job in a form that this one cannot
  /// read.
  private struct Rhythm: Codable {
    var interval: JobInterval?
  }

  private(set) var plans: Store<Plan>
  private let serializer: any MessageSerializer
  var clock: MeshClock { plans.bytes.clock }

  /// Source of properties that a scheduled job lacks or has in an unreadable form, as `Store.defaults`. Set it before
  /// `run` when `Job` gains a property that is not optional. Default nil: a job of the previous release then does not
  /// run.
  public var defaults: Job? {
    get { plans.defaults?.job }
    set { plans.defaults = newValue.map { Plan(job: $0) } }
  }

  /// Describes a list of jobs.
  ///
  /// - Parameters:
  ///   - name: the name of the list, equal on all members.
  ///   - mesh: a member of a cluster with stores.
  ///   - type: the type of the jobs.
  public init(_ name: String, on mesh: Mesh, of type: Job.Type) {
    plans = mesh.store("jobs.\(name)", of: Plan.self)
    serializer = mesh.serializer
  }

  /// Schedules a job.
  ///
  /// With an interval, this declares that the job exists, and can be called at each start. A job that is already
  /// scheduled keeps its time, even if `job` has changed. A new interval counts from the last run. A job that changes
  /// while it runs, runs once more afterwards. Without an interval the job runs once, and replaces a job of the same
  /// name.
  ///
  /// - Parameters:
  ///   - name: the job's name, unique in this list; up to 512 bytes.
  ///   - job: the value that the body of `run` gets.
  ///   - delay: time until the first run. Default: zero.
  ///   - interval: time after each run until the next one. Default nil: the job runs once.
  /// - Throws: `StoreError`.
  public func schedule(
    _ name: String, _ job: Job, after delay: Duration = .zero, every interval: Duration? = nil
  ) async throws(StoreError) {
    guard let interval else { return try await reschedule(name, job, after: delay) }
    try await declare(name, job, .seconds(interval / .seconds(1)), after: delay)
  }

  /// Schedules a job at local times. The first run is the next one of the timetable.
  ///
  /// This declares that the job exists, and can be called at each start. A job that is already scheduled keeps its
  /// time, even if `job` has changed. A new timetable applies at once, but a run that is due within a minute still
  /// takes place. After several missed runs, a single catch-up run is made.
  ///
  /// Releases before 0.3 cannot read timetables, so update all members first. Until then, a job waits if its name is
  /// owned by a member of such a release. That member logs an error every ten seconds once the job is due, and its
  /// `names` throws.
  ///
  /// - Parameters:
  ///   - name: the job's name, unique in this list; up to 512 bytes.
  ///   - job: the value that the body of `run` gets.
  ///   - timetable: the local times, by the clocks of the members. These may differ by up to ten minutes.
  /// - Throws: `StoreError`, with code `.invalidInput` for a wrong time or an unknown time zone.
  public func schedule(_ name: String, _ job: Job, repeating timetable: Timetable) async throws(StoreError) {
    try await declare(name, job, .timetable(timetable))
  }

  /// Plans a repeated job, unless it is planned already.
  ///
  /// - Parameter delay: time until the first run; nil for the next run of a timetable.
  private func declare(
    _ name: String, _ job: Job, _ interval: JobInterval, after delay: Duration? = nil
  ) async throws(StoreError) {
    let plan = Plan(job: job, interval: interval)
    while true {
      let asked = clock.now
      let first = if let delay { delay } else { try interval.timeLeft(by: clock) }
      let entry = try await plans.bytes.get(name)
      do throws(StoreError) {
        guard let entry else {
          try await plans.set(name, plan, dueAfter: first, if: .isAbsent)
          return
        }
        if isEqual(plan, to: entry) { return }
        let timeLeft = max(.zero, (entry.timeLeft ?? .zero) - (clock.now - asked))
        let rhythm = try? serializer.decode(Rhythm.self, from: entry.value)
        let next = rhythm.map { interval.timeLeft(replacing: $0.interval, in: timeLeft, first: first) }
        // Fields that only another release knows are kept. A job of an agent has no type, so it is replaced whole.
        let former = job is any RawJob ? nil : try? serializer.decode(Plan.self, from: entry.value)
        let value = try plans.encode(plan, for: name, inPlaceOf: entry.value, former)
        try await plans.set(name, encoded: value, dueAfter: next ?? timeLeft, if: .hasVersion(entry.version))
        return
      } catch {
        // Another member has changed the plan, or the job has just run, so the plan is read again.
        guard error.code == .conditionFailed else { throw error }
      }
    }
  }

  /// Schedules a job from now on, and replaces a job of the same name. A run that has begun goes on, and the new job
  /// begins after it.
  ///
  /// - Parameters: as those of `schedule`.
  /// - Throws: `StoreError`.
  public func reschedule(
    _ name: String, _ job: Job, after delay: Duration = .zero, every interval: Duration? = nil
  ) async throws(StoreError) {
    let interval = interval.map { JobInterval.seconds($0 / .seconds(1)) }
    try await plans.set(name, Plan(job: job, interval: interval), dueAfter: delay)
  }

  /// Whether an entry has this plan. Jobs need not be `Equatable`, so their JSON is compared.
  private func isEqual(_ plan: Plan, to entry: StoredValue<[UInt8]>) -> Bool {
    guard let planned = try? serializer.decode(Plan.self, from: entry.value) else { return false }
    if let job = plan.job as? any RawJob, serializer is JSONMessageSerializer {
      return job.bytes == (planned.job as? any RawJob)?.bytes && plan.interval == planned.interval
    }
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    guard let text = try? encoder.encode(planned) else { return false }
    return text == (try? encoder.encode(plan))
  }

  /// Cancels a job. A run that has begun goes on.
  public func cancel(_ name: String) async throws(StoreError) { try await plans.remove(name) }

  /// The names of all jobs that are scheduled or running, including those that only another release can read.
  public var names: [String] {
    get async throws(StoreError) { try await plans.bytes.keys().sorted() }
  }

  /// Runs the jobs of this member until the task is cancelled. Call it on all members.
  ///
  /// - Parameters:
  ///   - limit: how many jobs run at once here. Default 16.
  ///   - body: runs a job. Its fencing token is higher than those of all earlier runs of this job.
  public func run(
    atOnce limit: Int = 16, _ body: @Sendable @escaping (_ job: Job, _ token: UInt64) async throws -> Void
  ) async {
    plans.bytes.warnWithoutQuorum(of: .jobs)
    await plans.handleDue(maxConcurrent: limit) { entry in
      let start = clock.timeSince1970
      try await body(entry.value.job, entry.token)
      return try entry.value.interval?.timeLeft(afterRunAt: start, by: clock)
    }
  }
}
