// FoundationEssentials has no time zones, so this file imports all of Foundation. Programs do not grow by that, since
// the module `Shoal` imports it too.
import Foundation
package import Shoal

/// The local times at which a repeated job runs.
///
/// ```swift
/// try await reports.schedule("nightly", report, repeating: .daily(at: "02:30", in: "Europe/Berlin"))
/// ```
/// A job runs once on each day of its timetable, also when the clocks change. If the clocks skip the job's time, it
/// runs at the moment of the change. If its time occurs twice, it runs at the first occurrence.
///
/// The rules of a time zone come from the machine's zoneinfo files, in `TZDIR` or `/usr/share/zoneinfo`, and from
/// Foundation where the machine has no file for the zone. After an update of the files, the next run keeps its
/// scheduled time, and later runs follow the new rules.
public struct Timetable: Codable, Hashable, Sendable {
  /// A day of the week.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Weekday: String, Codable, Hashable, Sendable, CaseIterable {
    case sunday, monday, tuesday, wednesday, thursday, friday, saturday
  }

  private let time: String
  private let timeZone: String
  /// The days of the week with a run; nil for all.
  private var weekdays: [Weekday]?
  /// The day of each month with a run; nil for all.
  private var dayOfMonth: Int?

  /// A run on every day.
  ///
  /// - Parameters:
  ///   - time: the local time, from `00:00` to `23:59`.
  ///   - timeZone: the name of a time zone, such as `Europe/Berlin` or `UTC`.
  public static func daily(at time: String, in timeZone: String) -> Timetable {
    Timetable(time: time, timeZone: timeZone)
  }

  /// A run on some days of each week, as in `.weekly(on: .monday, .friday, at: "02:30", in: "Europe/Berlin")`.
  ///
  /// - Parameters:
  ///   - weekdays: one day or several.
  ///   - time: the local time, from `00:00` to `23:59`.
  ///   - timeZone: the name of a time zone, such as `Europe/Berlin` or `UTC`.
  public static func weekly(on weekdays: Weekday..., at time: String, in timeZone: String) -> Timetable {
    Timetable(time: time, timeZone: timeZone, weekdays: Weekday.allCases.filter(weekdays.contains))
  }

  /// A run on one day of each month.
  ///
  /// - Parameters:
  ///   - day: 1 to 31. In a month with fewer days, the job runs on the last one.
  ///   - time: the local time, from `00:00` to `23:59`.
  ///   - timeZone: the name of a time zone, such as `Europe/Berlin` or `UTC`.
  public static func monthly(on day: Int, at time: String, in timeZone: String) -> Timetable {
    Timetable(time: time, timeZone: timeZone, dayOfMonth: day)
  }

  /// Returns the first run after a moment. Both are in seconds since 1970.
  ///
  /// - Parameter folder: the folder of the zoneinfo files; nil for that of the system.
  /// - Throws: `StoreError` with the code `.invalidInput`, which names the part of the timetable that is wrong.
  package func firstRun(after moment: Int, zonesIn folder: String? = nil) throws(StoreError) -> Int {
    guard let parts = time.wholeMatch(of: /([01][0-9]|2[0-3]):([0-5][0-9])/), let hour = Int(parts.1),
      let minute = Int(parts.2)
    else { throw StoreError(.invalidInput, "\"\(time)\" is not a time for a job; give one from 00:00 to 23:59") }
    guard let clock = LocalClock(zone: timeZone, in: folder) else {
      throw StoreError(.invalidInput, "\"\(timeZone)\" is not a known time zone; give a name such as Europe/Berlin")
    }
    guard weekdays != [] else { throw StoreError(.invalidInput, "a weekly job needs a day of the week; give one") }
    if let dayOfMonth, !(1...31).contains(dayOfMonth) {
      throw StoreError(.invalidInput, "\(dayOfMonth) is not a day of a month; give 1 to 31")
    }
    // The search begins with the previous day: when the clocks skip its last hour, a run in that hour takes place at
    // midnight.
    var day = clock.time(at: moment) / LocalClock.day - 1
    while true {
      let midnight = day * LocalClock.day
      let run = clock.firstMoment(showing: midnight + hour * 3_600 + minute * 60)
      if run > moment, hasRun(on: midnight), clock.hasDay(from: midnight) { return run }
      day += 1
    }
  }

  /// Whether the job runs on a day.
  ///
  /// - Parameter midnight: the beginning of the day, in seconds of local time since 1970.
  private func hasRun(on midnight: Int) -> Bool {
    var calendar = Calendar(identifier: .gregorian)
    calendar.timeZone = .gmt
    let date = Date(timeIntervalSince1970: Double(midnight))
    if let weekdays { return weekdays.contains(Weekday.allCases[calendar.component(.weekday, from: date) - 1]) }
    guard let dayOfMonth else { return true }
    let day = calendar.component(.day, from: date)
    let isLast = calendar.component(.day, from: date + Double(LocalClock.day)) == 1
    return day == dayOfMonth || isLast && day < dayOfMonth
  }
}

/// Converts between universal time and the local time of a zone. Both are counted in seconds since 1970, each by its
/// own clocks.
private struct LocalClock {
  static let day = 86_400

  private let rules: (_ moment: Int) -> Int

  /// Reads the zone's rules again each time, so that an update of the system needs no restart. Returns nil for an
  /// unknown zone.
  init?(zone name: String, in folder: String?) {
    if let file = TimeZoneRulesFile(named: name, in: folder) {
      rules = file.offset
    } else if let zone = TimeZone(identifier: name) {
      rules = { zone.secondsFromGMT(for: Date(timeIntervalSince1970: Double($0))) }
    } else {
      return nil
    }
  }

  private func offset(at moment: Int) -> Int { rules(moment) }

  func time(at moment: Int) -> Int { moment + offset(at: moment) }

  /// The first moment at which the clocks show a time, or have skipped it.
  func firstMoment(showing time: Int) -> Int {
    // The moment lies between these two: local time is less than a day away from UTC, and no clocks have changed twice
    // within two days.
    var (before, after) = (time - Self.day, time + Self.day)
    let (former, later) = (offset(at: before), offset(at: after))
    guard former != later else { return time - former }
    while after - before > 1 {
      let middle = (before + after) / 2
      if offset(at: middle) == former { before = middle } else { after = middle }
    }
    // `after` is now the moment at which the clocks change. A time that they skip counts as this moment.
    return time - former < after ? time - former : max(after, time - later)
  }

  /// Whether the clocks show any time of the day that begins at `midnight`. Samoa, for example, once skipped a whole
  /// day.
  func hasDay(from midnight: Int) -> Bool { time(at: firstMoment(showing: midnight)) < midnight + Self.day }
}
