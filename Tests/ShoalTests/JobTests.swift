import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// Jobs that processes plan when they start, while releases of a service follow each other.
@Suite(.timeLimit(.minutes(20))) struct JobTests {
  private struct Report: Codable, Sendable {
    var kind: String
    var options: [String: Int] = ["a": 1, "b": 2, "c": 3]
  }

  /// The time until a job is due, in seconds, rounded up to hundreds.
  private func timeLeft(of job: String, on mesh: Mesh) async throws -> Int {
    let timeLeft = try #require(try await mesh.store("jobs.reports").get(job)?.timeLeft)
    return Int((timeLeft / .seconds(100)).rounded(.up)) * 100
  }

  @Test("a repeated job keeps its time however often it is planned; a new interval counts from the last run")
  func repeated() async throws {
    try await withStores(2) { cluster in
      let jobs = cluster.members.map { JobScheduler("reports", on: $0, of: Report.self) }
      func plan(_ report: Report, after delay: Double, every interval: Double) async throws -> Int {
        try await jobs[1].schedule("nightly", report, after: .seconds(delay), every: .seconds(interval))
        return try await timeLeft(of: "nightly", on: cluster[0])
      }
      #expect(try await plan(Report(kind: "sales"), after: 1_000, every: 5_000.1) == 1_000)
      let version = try await cluster[0].store("jobs.reports").get("nightly")?.version
      for _ in 0..<10 { #expect(try await plan(Report(kind: "sales"), after: 4_000, every: 5_000.1) == 1_000) }
      #expect(try await cluster[0].store("jobs.reports").get("nightly")?.version == version)
      // Another value changes no time. New intervals count from the last run, which was 4,000 seconds ago.
      #expect(try await plan(Report(kind: "stock"), after: 2_000, every: 5_000.1) == 1_000)
      #expect(try await plan(Report(kind: "stock"), after: 10, every: 6_000) == 2_000)
      #expect(try await plan(Report(kind: "stock"), after: 10, every: 600) == 0)
      try await jobs[0].reschedule("nightly", Report(kind: "stock"), after: .seconds(300), every: .seconds(600))
      #expect(try await timeLeft(of: "nightly", on: cluster[0]) == 300)
    }
  }

  @Test("a job that runs once is planned anew by each call")
  func once() async throws {
    try await withStores(1) { cluster in
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      try await jobs.schedule("a", Report(kind: "sales"), after: .seconds(100))
      try await jobs.schedule("a", Report(kind: "sales"), after: .seconds(1_000))
      #expect(try await timeLeft(of: "a", on: cluster[0]) == 1_000)
    }
  }

  /// The next release of `Report`, which the former one cannot read.
  private struct NextReport: Codable, Sendable { var path: String }

  @Test("jobs that their owner cannot read are run by a member that can, and until then listed and logged once")
  func nextRelease() async throws {
    try await withStores(2) { cluster in
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      let nextJobs = JobScheduler("reports", on: cluster[1], of: NextReport.self)
      let names = (0..<1_000).map { "job-\($0)" }.filter { cluster[0].placement.isOwner(of: $0) }.prefix(10).sorted()
      for name in names { try await nextJobs.schedule(name, NextReport(path: name)) }
      cluster.task(on: 0) { _ in await jobs.run { _, _ in Issue.record("a job of another release has run") } }
      try await cluster.wait { cluster.logCount(with: "cannot decode a store entry") == names.count }
      #expect(try await jobs.names == names)
      try await jobs.cancel(names[0])
      let done = Shared<Set<String>>([])
      cluster.task(on: 1) { _ in await nextJobs.run { job, _ in done.change { _ = $0.insert(job.path) } } }
      try await cluster.wait { (try? await jobs.names) == [] }
      #expect(done.value == Set(names.dropFirst()))
      #expect(cluster.logCount(with: "cannot decode a store entry") == names.count)
    }
  }

  @Test("a job gains a property from the defaults, and keeps it when the former release changes its interval")
  func newProperty() async throws {
    struct RegionalReport: Codable, Sendable { var kind: String, options = Report(kind: "").options, region = "eu" }
    try await withStores(1) { cluster in
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      var nextJobs = JobScheduler("reports", on: cluster[0], of: RegionalReport.self)
      nextJobs.defaults = RegionalReport(kind: "")
      try await jobs.schedule("old", Report(kind: "sales"))
      try await nextJobs.schedule("new", RegionalReport(kind: "stock", region: "us"), every: .seconds(600))
      try await jobs.schedule("new", Report(kind: "stock"), every: .seconds(500))
      let done = Shared<Set<String>>([])
      cluster.task(on: 0) { [nextJobs] _ in
        await nextJobs.run { job, _ in done.change { _ = $0.insert("\(job.kind) \(job.region)") } }
      }
      try await cluster.wait(within: .seconds(600)) { done.value.count == 2 }
      #expect(done.value == ["sales eu", "stock us"])
    }
  }

  @Test("a job that throws runs again after growing pauses")
  func failing() async throws {
    try await withStores(1) { cluster in
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      try await jobs.schedule("a", Report(kind: "sales"))
      let (runs, run) = AsyncStream.makeStream(of: MeshClock.Instant.self)
      cluster.task(on: 0) { _ in
        await jobs.run { _, _ in
          run.yield(cluster.clock.now)
          throw CancellationError()
        }
      }
      var times: [MeshClock.Instant] = []
      for await time in runs {
        times.append(time)
        if times.count == 4 { break }
      }
      let pauses = zip(times, times.dropFirst()).map { $1 - $0 }
      #expect(pauses[0] >= .seconds(1) && pauses[1] >= .seconds(2) && pauses[2] >= .seconds(4))
    }
  }

  @Test("a job that is planned anew while it runs waits for the end of that run")
  func plannedAnew() async throws {
    try await withStores(1) { cluster in
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      let (begun, begin) = AsyncStream.makeStream(of: String.self)
      let (work, worker) = AsyncStream.makeStream(of: Void.self)
      let running = Shared(0)
      try await jobs.schedule("a", Report(kind: "first"))
      cluster.task(on: 0) { _ in
        await jobs.run { job, _ in
          running.change { $0 += 1 }
          #expect(running.value == (job.kind == "other" ? 2 : 1))
          begin.yield(job.kind)
          if job.kind == "first" { for await _ in work {} }
          running.change { $0 -= 1 }
        }
      }
      var runs = begun.makeAsyncIterator()
      #expect(await runs.next() == "first")
      try await jobs.schedule("a", Report(kind: "second"))
      // Until job `b` runs, the owner is told every second that job `a` is due.
      try await jobs.schedule("b", Report(kind: "other"), after: .milliseconds(2_500))
      #expect(await runs.next() == "other")
      worker.finish()
      #expect(await runs.next() == "second")
      try await cluster.wait { (try? await jobs.names) == [] }
    }
  }

  @Test("the job of a member that is cut off is cancelled there before another member begins it")
  func cutOff() async throws {
    try await withStores(3, copies: 3) {
      $0.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    } test: { cluster in
      let owner = try #require(cluster.members.first { $0.placement.isOwner(of: "a") })
      let (running, most, runs) = (Shared(0), Shared(0), Shared(0))
      for node in cluster.members {
        cluster.task(on: node) { node in
          await JobScheduler("reports", on: node, of: Report.self).run { _, _ in
            running.change { $0 += 1 }
            most.change { $0 = max($0, running.value) }
            defer { running.change { $0 -= 1 } }
            runs.change { $0 += 1 }
            try await node.clock.sleep(for: .seconds(3_600))
          }
        }
      }
      try await JobScheduler("reports", on: owner, of: Report.self).schedule("a", Report(kind: "sales"))
      try await cluster.wait { runs.value == 1 }
      cluster.partition([owner], from: cluster.members(except: owner.id))
      try await cluster.wait { runs.value == 2 }
      #expect(most.value == 1)
    }
  }
}
