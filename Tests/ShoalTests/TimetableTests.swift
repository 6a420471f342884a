import Foundation
import Shoal
import ShoalRecipes
import ShoalTesting
import TestSupport
import Testing

/// Jobs that run at local times, also on days on which the clocks change.
@Suite(.timeLimit(.minutes(20))) struct TimetableTests {
  /// Runs of a timetable in UTC, as in `2026-03-29 01:00`, beginning after a moment that is written so.
  private func runs(of timetable: Timetable, after start: String, count: Int) throws -> [String] {
    let style = Date.ISO8601FormatStyle().year().month().day().dateTimeSeparator(.space)
      .time(includingFractionalSeconds: false)
    var run = Int(try Date("\(start):00", strategy: style).timeIntervalSince1970)
    return try (0..<count).map { _ in
      run = try timetable.firstRun(after: run)
      return String(Date(timeIntervalSince1970: Double(run)).formatted(style).dropLast(3))
    }
  }

  @Test(
    "a job runs once a day: at the change where clocks skip its time, and at the first of two equal times",
    arguments: [
      ("02:30", "Europe/Berlin", "2026-03-28 12:00", ["2026-03-29 01:00", "2026-03-30 00:30"]),
      ("02:30", "Europe/Berlin", "2026-10-24 12:00", ["2026-10-25 00:30", "2026-10-26 01:30"]),
      ("02:30", "America/New_York", "2026-03-07 12:00", ["2026-03-08 07:00", "2026-03-09 06:30"]),
      ("01:30", "America/New_York", "2026-10-31 12:00", ["2026-11-01 05:30", "2026-11-02 06:30"]),
      ("02:15", "Australia/Lord_Howe", "2026-10-03 00:00", ["2026-10-03 15:30", "2026-10-04 15:15"]),
      ("01:45", "Australia/Lord_Howe", "2026-04-04 00:00", ["2026-04-04 14:45", "2026-04-05 15:15"]),
      ("02:30", "Asia/Kolkata", "2026-03-28 12:00", ["2026-03-28 21:00", "2026-03-29 21:00"]),
      // Samoa had no 30 December 2011, so that the next run after that of the 29th is on the 31st.
      ("02:30", "Pacific/Apia", "2011-12-29 00:00", ["2011-12-29 12:30", "2011-12-30 12:30"]),
    ])
  func clockChanges(time: String, zone: String, start: String, expected: [String]) throws {
    #expect(try runs(of: .daily(at: time, in: zone), after: start, count: expected.count) == expected)
  }

  /// The first minute of each day at which the clocks show `time` or more, found by looking at each minute.
  private func minutes(showing time: Int, in month: DateComponents, of calendar: Calendar) throws -> [Int] {
    let start = try #require(calendar.date(from: month))
    var (runs, days) = ([Int](), Set<DateComponents>())
    for minute in 0..<32 * 1_440 {
      let date = start + Double(minute * 60)
      let shown = calendar.dateComponents([.hour, .minute], from: date)
      guard try #require(shown.hour) * 60 + #require(shown.minute) >= time,
        days.insert(calendar.dateComponents([.month, .day], from: date)).inserted
      else { continue }
      runs.append(Int(date.timeIntervalSince1970))
    }
    return runs
  }

  @Test(
    "the runs of a month are those that one finds by looking at a clock each minute", .enabled(if: isOptimised),
    arguments: [
      ("Europe/Berlin", 2026, 3), ("Europe/Berlin", 2026, 10), ("America/New_York", 2026, 3),
      ("America/New_York", 2026, 11), ("Australia/Lord_Howe", 2026, 4), ("Australia/Lord_Howe", 2026, 10),
      ("Asia/Kolkata", 2026, 3), ("Pacific/Apia", 2011, 12),
    ])
  func everyMinute(zone: String, year: Int, month: Int) throws {
    var calendar = Calendar(identifier: .gregorian)
    calendar.timeZone = try #require(TimeZone(identifier: zone))
    for (time, minute) in [("00:00", 0), ("01:45", 105), ("02:15", 135), ("02:30", 150), ("23:59", 1_439)] {
      let month = DateComponents(year: year, month: month, day: 1)
      let expected = try minutes(showing: minute, in: month, of: calendar)
      #expect(expected.count >= 30)
      var run = try #require(expected.first) - 1
      for expected in expected {
        run = try Timetable.daily(at: time, in: zone).firstRun(after: run)
        #expect(run == expected, "\(time)")
      }
    }
  }

  @Test("weekly jobs run on their days, and monthly ones on the last day of a month that is too short")
  func longer() throws {
    let weekly = Timetable.weekly(on: .friday, .monday, at: "06:00", in: "UTC")
    #expect(weekly == .weekly(on: .monday, .friday, at: "06:00", in: "UTC"))
    #expect(
      try runs(of: weekly, after: "2026-12-31 12:00", count: 3)
        == ["2027-01-01 06:00", "2027-01-04 06:00", "2027-01-08 06:00"])
    #expect(
      try runs(of: .monthly(on: 31, at: "06:00", in: "UTC"), after: "2028-01-31 06:00", count: 3)
        == ["2028-02-29 06:00", "2028-03-31 06:00", "2028-04-30 06:00"])
  }

  private struct Report: Codable, Sendable { var kind = "sales" }

  @Test("a wrong time, time zone or day is told by its value, and plans nothing")
  func wrong() async throws {
    try await withStores(1) { cluster throws in
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      let timetables: [(Timetable, String)] = [
        (.daily(at: "24:00", in: "UTC"), "\"24:00\""), (.daily(at: "2:30 pm", in: "UTC"), "\"2:30 pm\""),
        (.daily(at: "", in: "UTC"), "\"\""), (.daily(at: "02:30", in: "Europe/Berln"), "\"Europe/Berln\""),
        (.weekly(at: "02:30", in: "UTC"), "day of the week"), (.monthly(on: 32, at: "02:30", in: "UTC"), "32"),
      ]
      for (timetable, mention) in timetables {
        let error = await #expect(throws: StoreError.self) {
          try await jobs.schedule("nightly", Report(), repeating: timetable)
        }
        #expect(
          error?.code == .invalidInput && error?.message.contains(mention) == true, "\(String(describing: error))")
      }
      #expect(try await jobs.names == [])
    }
  }

  /// A daily run in UTC whose next time is `hours` away, or up to a minute less.
  private func daily(inHours hours: Double, in cluster: TestCluster) -> Timetable {
    let now = Date(timeIntervalSince1970: cluster.clock.timeSince1970 / .seconds(1))
    let time = (now + hours * 3_600).formatted(.iso8601.time(includingFractionalSeconds: false))
    return .daily(at: String(time.prefix(5)), in: "UTC")
  }

  /// Whether a job is due after `hours`, or up to two minutes earlier.
  private func isDue(_ name: String, inHours hours: Double, on mesh: Mesh) async throws -> Bool {
    let timeLeft = try #require(try await mesh.store("jobs.reports").get(name)?.timeLeft) / .seconds(3_600)
    return timeLeft <= hours && timeLeft > hours - 1 / 30
  }

  @Test("planning an equal job again changes nothing; a changed timetable takes effect at once")
  func plannedAgain() async throws {
    try await withStores(2) { cluster in
      let jobs = cluster.members.map { JobScheduler("reports", on: $0, of: Report.self) }
      let evening = daily(inHours: 12, in: cluster)
      try await jobs[0].schedule("nightly", Report(), repeating: evening)
      #expect(try await isDue("nightly", inHours: 12, on: cluster[0]))
      let version = try await cluster[0].store("jobs.reports").get("nightly")?.version
      for jobs in jobs + jobs { try await jobs.schedule("nightly", Report(), repeating: evening) }
      #expect(try await cluster[0].store("jobs.reports").get("nightly")?.version == version)
      try await jobs[1].schedule("nightly", Report(kind: "stock"), repeating: daily(inHours: 6, in: cluster))
      #expect(try await isDue("nightly", inHours: 6, on: cluster[0]))
      // Jobs can change between intervals and timetables.
      try await jobs[1].schedule("nightly", Report(), after: .seconds(3_600), every: .seconds(7_200))
      #expect(try await isDue("nightly", inHours: 1, on: cluster[0]))
      try await jobs[1].schedule("nightly", Report(), repeating: evening)
      #expect(try await isDue("nightly", inHours: 12, on: cluster[0]))
    }
  }

  /// A plan as version 0.2 reads and writes it.
  private struct FormerPlan: Codable, Sendable {
    var job = Report()
    var interval: Double?
  }

  /// A plan with a timetable, as it is stored.
  private struct StoredPlan: Codable, Sendable {
    var job = Report()
    var interval: Timetable
  }

  @Test("a job that has run waits for the next time of its timetable, also when it began a little early")
  func nextRun() async throws {
    try await withStores(1) { cluster in
      let plans = cluster[0].store("jobs.reports", of: StoredPlan.self)
      try await plans.set("late", StoredPlan(interval: daily(inHours: 12, in: cluster)), dueAfter: .zero)
      try await plans.set("early", StoredPlan(interval: daily(inHours: 0.1, in: cluster)), dueAfter: .zero)
      try await cluster[0].store("jobs.reports", of: FormerPlan.self).set(
        "former", FormerPlan(interval: 7_200), dueAfter: .zero)
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      let (runs, run) = AsyncStream.makeStream(of: String.self)
      cluster.task(on: 0) { _ in await jobs.run { report, _ in run.yield(report.kind) } }
      var count = 0
      for await _ in runs {
        count += 1
        if count == 3 { break }
      }
      for (name, hours) in [("late", 12), ("early", 24.1), ("former", 2)] {
        try await cluster.wait { (try? await isDue(name, inHours: hours, on: cluster[0])) == true }
      }
    }
  }

  @Test("a run whose start was noted by a clock that is a year ahead does not skip later runs")
  func clockAhead() async throws {
    try await withStores(1) { cluster in
      let interval = JobInterval.timetable(daily(inHours: 12, in: cluster))
      let start = cluster.clock.timeSince1970 + .seconds(365 * 86_400)
      let hours = try interval.timeLeft(afterRunAt: start, by: cluster.clock) / .seconds(3_600)
      #expect((11.9...12).contains(hours))
    }
  }

  @Test("members of version 0.2 cannot read a timetable, so that they never run its job at a wrong time")
  func formerRelease() async throws {
    try await withStores(1) { cluster in
      let jobs = JobScheduler("reports", on: cluster[0], of: Report.self)
      try await jobs.schedule("nightly", Report(), repeating: daily(inHours: 12, in: cluster))
      let error = await #expect(throws: StoreError.self) {
        try await cluster[0].store("jobs.reports", of: FormerPlan.self).get("nightly")
      }
      #expect(error?.code == .notCodable)
    }
  }
}
