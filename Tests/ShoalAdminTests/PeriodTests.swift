import Foundation
import ShoalAdmin
import Testing

/// The periods of `shoal once`.
struct PeriodTests {
  /// When cron starts a job, by the clocks of Berlin, which are put forward on 29 March and back on 25 October.
  private func starts(_ first: String, every unit: Calendar.Component, count: Int) throws -> [Date] {
    var calendar = Calendar(identifier: .gregorian)
    calendar.timeZone = try #require(TimeZone(identifier: "Europe/Berlin"))
    let date = try Date("\(first):00:00Z", strategy: .iso8601)
    return (0..<count).compactMap { calendar.date(byAdding: unit, value: $0, to: date) }
  }

  private func moment(_ date: Date, in zone: TimeZone) -> RecurringCalendarPeriod.Moment {
    RecurringCalendarPeriod.Moment(seconds: Int(date.timeIntervalSince1970), offset: zone.secondsFromGMT(for: date))
  }

  @Test(
    "each start of a daily job is in a period of its own, also when clocks are changed",
    arguments: ["2026-03-26T23", "2026-03-27T02", "2026-10-22T22", "2026-10-23T01"])
  func daily(first: String) throws {
    let zone = try #require(TimeZone(identifier: "Europe/Berlin"))
    let day = try #require(RecurringCalendarPeriod("1d"))
    let periods = try starts(first, every: .day, count: 6).map { day.note(for: moment($0, in: zone)) }
    #expect(Set(periods).count == 6 && periods == periods.sorted())
    #expect(periods.allSatisfy { $0.hasSuffix("T00:00:00") })
  }

  @Test("each start of an hourly job is in a period of its own, also when clocks are changed")
  func hourly() throws {
    let zone = try #require(TimeZone(identifier: "Europe/Berlin"))
    let hour = try #require(RecurringCalendarPeriod("1h"))
    for day in ["2026-03-28T22", "2026-10-24T22"] {
      let periods = try starts(day, every: .hour, count: 8).map { hour.note(for: moment($0, in: zone)) }
      #expect(Set(periods).count == 8 && periods == periods.sorted())
    }
  }

  @Test("starts within one day are in one period")
  func within() throws {
    let day = try #require(RecurringCalendarPeriod("24h"))
    let periods = try starts("2026-06-01T00", every: .hour, count: 24).map { day.note(for: moment($0, in: .gmt)) }
    #expect(Set(periods) == ["2026-06-01T00:00:00"])
  }

  /// A moment of 2 January 1970 in India, where the full hour is at half past by UTC.
  private func india(_ hour: Int, _ minute: Int) -> RecurringCalendarPeriod.Moment {
    RecurringCalendarPeriod.Moment(seconds: 86_400 + hour * 3_600 + minute * 60 - 19_800, offset: 19_800)
  }

  @Test("an hour begins at the full hour of the local clock", arguments: [0, 29, 30, 59])
  func localHour(minute: Int) throws {
    let hour = try #require(RecurringCalendarPeriod("1h"))
    let note = hour.note(for: india(16, minute))
    #expect(hour.isDone(at: india(16, 0), by: note) && hour.isDone(at: india(16, 59), by: note))
    #expect(!hour.isDone(at: india(17, 0), by: note))
  }

  @Test(
    "an hourly job runs once an hour beside release 0.3, which begins hours by UTC",
    arguments: [(0, 10), (29, 10), (30, 11), (59, 11)])
  func lastRelease(minute: Int, hourByUTC: Int) throws {
    let hour = try #require(RecurringCalendarPeriod("1h"))
    let (former, formerNext) = ("1970-01-02T\(hourByUTC):00:00", "1970-01-02T\(hourByUTC + 1):00:00")
    #expect(hour.isDone(at: india(16, minute), by: former) && !hour.isDone(at: india(17, minute), by: former))
    #expect(!hour.isAhead(formerNext, of: india(16, minute)))
    #expect((former..<formerNext).contains(hour.note(for: india(16, minute))))
  }

  @Test("a note for the next period is believed, and a later one is ahead", arguments: [("1h", 1), ("2h", 2)])
  func ahead(text: String, hours: Int) throws {
    let period = try #require(RecurringCalendarPeriod(text))
    #expect(!period.isAhead(period.note(for: india(16 + hours, 59)), of: india(16, 0)))
    #expect(period.isAhead(period.note(for: india(16 + 2 * hours, 0)), of: india(16, 59)))
  }
}
