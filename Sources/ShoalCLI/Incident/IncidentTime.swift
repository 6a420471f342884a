#if Tools
import ArgumentParser
import Foundation
import ShoalInput
import ShoalOptions

/// The value of `--since` and `--until`: a time ago, a time of day, or a date with a time.
enum IncidentTime: Sendable {
  case ago(Double)
  /// Seconds since midnight in UTC. It means the latest such moment.
  case timeOfDay(Double)
  /// Seconds since 1970.
  case moment(Double)

  init(_ text: String) throws {
    guard text.contains(":") else {
      self = .ago(text == "now" ? 0 : try UnitParser.seconds(text))
      return
    }
    let pattern =
      #/(?:(\d{4}-\d\d-\d\d)[T ])?([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))?(?: ?(?:Z|UTC|([+-])([01]\d):?([0-5]\d)))?/#
    let failure = ValidationError(
      "write a time ago, as in 10m, or a time in UTC, as in 02:10 or \"2027-01-03 02:10:30\"")
    guard let match = text.wholeMatch(of: pattern) else { throw failure }
    func number(_ digits: Substring?) -> Double { digits.flatMap { Double($0) } ?? 0 }
    let zone = (number(match.6) * 3_600 + number(match.7) * 60) * (match.5 == "-" ? -1 : 1)
    let seconds = number(match.2) * 3_600 + number(match.3) * 60 + number(match.4) - zone
    guard let day = match.1 else {
      self = .timeOfDay(seconds)
      return
    }
    let style = Date.ISO8601FormatStyle().year().month().day()
    guard let date = try? style.parse(String(day)), date.formatted(style) == day else { throw failure }
    self = .moment(date.timeIntervalSince1970 + seconds)
  }

  /// How many seconds this time lies before `now`, which is in seconds since 1970.
  func seconds(before now: Double) -> Double {
    switch self {
    case .ago(let seconds): seconds
    case .timeOfDay(let seconds): (now - seconds).truncatingRemainder(dividingBy: 86_400)
    case .moment(let moment): now - moment
    }
  }
}
#endif
