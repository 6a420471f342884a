#if Tools
import Foundation

/// A stretch of time that repeats by the local clock, as a day from midnight to midnight.
///
/// A *note* says in which period a command has succeeded. Notes are times, as in `2026-10-02T00:00:00`, and a later
/// note compares as greater. All releases read each other's notes, so their form must stay:
///
/// - For periods of more than an hour, the note is the period's beginning in local time.
/// - For shorter periods it is the beginning in UTC, because local clocks show one hour twice when they are set back.
/// - Release 0.3 begins shorter periods by UTC. Where local periods begin at other times, as hours do in India, the
///   note is the command's start in UTC with a final `Z`. That time lies in the right period by both rules.
package struct RecurringCalendarPeriod: Sendable {
  /// A time, and how a local clock shows it.
  package struct Moment: Sendable {
    /// Seconds since 1970.
    let seconds: Int
    /// Seconds by which the local clock is ahead of UTC.
    let offset: Int

    package init(seconds: Int, offset: Int) { (self.seconds, self.offset) = (seconds, offset) }

    /// The present time by the system's zone rules and `TZ`, as cron and `date` have it. Foundation has its own rules.
    package static var now: Moment {
      var (seconds, local) = unsafe (time_t(Date().timeIntervalSince1970), tm())
      tzset()
      _ = unsafe localtime_r(&seconds, &local)
      return Moment(seconds: seconds, offset: unsafe local.tm_gmtoff)
    }
  }

  package let length: Duration

  /// Reads a number with its unit, as in `1d`, `12h`, `30m` or `90s`. Nil for anything else, and for more than 10,000
  /// days.
  package init?(_ text: String) {
    let units: [Character: Int] = ["s": 1, "m": 60, "h": 3_600, "d": 86_400]
    guard let unit = text.last.flatMap({ units[$0] }), let count = Int(text.dropLast()),
      (1...864_000_000 / unit).contains(count)
    else { return nil }
    length = .seconds(count * unit)
  }

  /// The note for a command that was started at this moment.
  package func note(for start: Moment) -> String {
    isShifted(at: start) ? Self.text(start.seconds) + "Z" : Self.text(beginning(at: start))
  }

  /// Whether a note is for the period of this moment, or for a later one.
  package func isDone(at start: Moment, by note: String) -> Bool {
    let isByUTC = isShifted(at: start) && !note.hasSuffix("Z")
    return note >= Self.text(beginning(at: isByUTC ? Moment(seconds: start.seconds, offset: 0) : start))
  }

  /// Whether a note is more than a period ahead of this moment. Then one of two clocks is wrong.
  package func isAhead(_ note: String, of now: Moment) -> Bool { note >= Self.text(beginning(at: now) + 2 * seconds) }

  private var seconds: Int { Int(length / .seconds(1)) }
  private var isShort: Bool { seconds <= 3_600 }

  /// Whether this is a short period that begins at other times by the local clock than by UTC.
  private func isShifted(at moment: Moment) -> Bool { isShort && !moment.offset.isMultiple(of: seconds) }

  /// The beginning of a moment's period in seconds since 1970: by UTC for short periods, otherwise by the local clock.
  private func beginning(at moment: Moment) -> Int {
    let local = moment.seconds + moment.offset
    return local - local % seconds - (isShort ? moment.offset : 0)
  }

  private static func text(_ seconds: Int) -> String {
    String(Date(timeIntervalSince1970: Double(seconds)).formatted(.iso8601).dropLast())
  }
}
#endif
