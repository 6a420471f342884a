import Foundation

/// The rules of a time zone from the system's zoneinfo files (TZif, RFC 8536), which cron and date(1) follow too.
///
/// Foundation has its own copy of the rules, which is as old as the toolchain.
package struct TimeZoneRulesFile {
  /// The listed changes of the clocks, oldest first. Offsets are in seconds east of UTC.
  private let changes: [(moment: Int, offset: Int)]
  /// The offset before the first change.
  private let firstOffset: Int
  /// The rule for all moments from the last listed change on; nil when the offset stays.
  private let rule: Rule?

  /// Reads the file of a zone, such as `Europe/Berlin`. Returns nil when there is no readable file.
  ///
  /// - Parameter folder: the folder of the files; by default `TZDIR`, or else `/usr/share/zoneinfo`.
  package init?(named name: String, in folder: String? = nil) {
    // Names of zones begin with a capital. That excludes `localtime`, which differs between machines.
    guard name.wholeMatch(of: /[A-Z][A-Za-z0-9_+\/-]*/) != nil else { return nil }
    let folder = folder ?? ProcessInfo.processInfo.environment["TZDIR"] ?? "/usr/share/zoneinfo"
    guard let data = try? Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name)")) else { return nil }
    self.init(bytes: Array(data))
  }

  /// Reads a file of version 2 or later. Returns nil for damaged files, and for files that count leap seconds.
  package init?(bytes: [UInt8]) {
    func number(at start: Int, length: Int) -> Int {
      bytes.dropFirst(start).prefix(length).reduce(0) { $0 << 8 | Int($1) }
    }
    /// Reads a header. Its counts are those of UT flags, standard flags, leap seconds, changes, types and name bytes.
    func block(at start: Int, timeLength: Int) -> (leaps: Int, changes: Int, types: Int, end: Int) {
      let counts = (0..<6).map { number(at: start + 20 + 4 * $0, length: 4) }
      let length = zip(counts, [1, 1, timeLength + 4, timeLength + 1, 6, 1]).map(*).reduce(0, +)
      return (counts[2], counts[3], counts[4], start + 44 + length)
    }
    // The first block has the same data with 32-bit times.
    let start = block(at: 0, timeLength: 4).end
    let data = block(at: start, timeLength: 8)
    guard bytes.dropFirst(start).starts(with: "TZif".utf8), data.end < bytes.count, data.leaps == 0 else { return nil }
    let (moments, types) = (start + 44, start + 44 + 8 * data.changes)
    let offsets = (0..<data.types).map {
      Int(Int32(truncatingIfNeeded: number(at: types + data.changes + 6 * $0, length: 4)))
    }
    let indices = bytes[types..<types + data.changes].map(Int.init)
    guard let first = offsets.first, indices.allSatisfy(offsets.indices.contains),
      offsets.allSatisfy({ abs($0) < 86_400 }),
      let footer = String(decoding: bytes[data.end...], as: UTF8.self).wholeMatch(of: /\n(.*)\n/)?.1
    else { return nil }
    firstOffset = first
    changes = indices.enumerated().map { (number(at: moments + 8 * $0, length: 8), offsets[$1]) }
    rule = Rule(footer)
    guard rule != nil || footer.isEmpty else { return nil }
  }

  /// The zone's offset at a moment, in seconds east of UTC. The moment is in seconds since 1970.
  package func offset(at moment: Int) -> Int {
    if let rule, moment >= changes.last?.moment ?? .min { return rule.offset(at: moment) }
    return changes.last { $0.moment <= moment }?.offset ?? firstOffset
  }
}

/// A yearly rule in the form of the variable `TZ`, such as `CET-1CEST,M3.5.0,M10.5.0/3`.
private struct Rule {
  private let standard: Int
  private var daylight: (offset: Int, start: YearlyTime, end: YearlyTime)?

  init?(_ text: Substring) {
    let parts = text.split(separator: ",")
    guard let zones = parts.first?.wholeMatch(of: /(?:<[^>]+>|[A-Za-z]+)([-+0-9:]+)(?:<[^>]+>|[A-Za-z]+)?([-+0-9:]+)?/),
      let west = seconds(in: zones.1), abs(west) < 86_400
    else { return nil }
    standard = -west
    guard parts.count > 1 else { return }
    guard parts.count == 3, let start = YearlyTime(parts[1]), let end = YearlyTime(parts[2]),
      let west = zones.2.map(seconds) ?? west - 3_600, abs(west) < 86_400
    else { return nil }
    daylight = (-west, start, end)
  }

  func offset(at moment: Int) -> Int {
    guard let daylight else { return standard }
    // The average length of a year gives the year only roughly, so its neighbours are searched too.
    let year = 1970 + moment / 31_556_952
    let changes = (year - 2...year + 1).flatMap { year in
      [
        (moment: daylight.start.time(in: year) - standard, offset: daylight.offset),
        (moment: daylight.end.time(in: year) - daylight.offset, offset: standard),
      ]
    }
    return changes.sorted { $0.moment < $1.moment }.last { $0.moment <= moment }?.offset ?? standard
  }
}

/// The local time at which the clocks change in each year.
private struct YearlyTime {
  private enum Day {
    /// `Mm.w.d`: a weekday from 0 for Sunday, in a week of a month. Week 5 is the last one.
    case weekday(Int, week: Int, month: Int)
    /// `n` counts days from 0. `Jn` counts them from 1, and skips 29 February.
    case ofYear(Int, isJulian: Bool)
  }

  private let day: Day
  private let time: Int

  init?(_ text: Substring) {
    let parts = text.split(separator: "/", maxSplits: 1)
    guard let date = parts.first, let time = parts.count > 1 ? seconds(in: parts[1]) : 7_200 else { return nil }
    self.time = time
    let numbers = date.split { !$0.isNumber }.compactMap { Int($0) }
    if date.wholeMatch(of: /M(?:[1-9]|1[0-2])\.[1-5]\.[0-6]/) != nil, numbers.count == 3 {
      day = .weekday(numbers[2], week: numbers[1], month: numbers[0])
    } else if date.wholeMatch(of: /J?[0-9]{1,3}/) != nil, numbers.count == 1 {
      day = .ofYear(numbers[0], isJulian: date.hasPrefix("J"))
    } else {
      return nil
    }
  }

  /// The time of the change in a year, in seconds of local time since 1970.
  func time(in year: Int) -> Int {
    /// Days from 1970 to the first day of a month, from 1 to 13. Years are counted from March, so leap days come last.
    func first(of month: Int) -> Int {
      let year = month < 3 ? year - 1 : year
      return 365 * year + year / 4 - year / 100 + year / 400 + (153 * ((month + 9) % 12) + 2) / 5 - 719_468
    }
    let days: Int
    switch day {
    case .weekday(let weekday, let week, let month):
      // 1 January 1970 was a Thursday.
      let found = first(of: month) + ((weekday - 4 - first(of: month)) % 7 + 7) % 7 + 7 * (week - 1)
      days = found < first(of: month + 1) ? found : found - 7
    case .ofYear(let number, isJulian: true):
      days = number < 60 ? first(of: 1) + number - 1 : first(of: 3) + number - 60
    case .ofYear(let number, isJulian: false): days = first(of: 1) + number
    }
    return days * 86_400 + time
  }
}

/// Reads a time such as `2`, `-3:30` or `+2:45:00` as seconds.
private func seconds(in text: Substring) -> Int? {
  guard let match = text.wholeMatch(of: /([-+]?)([0-9]{1,3}(?::[0-9]{2}){0,2})/) else { return nil }
  let seconds = zip(match.2.split(separator: ":").compactMap { Int($0) }, [3_600, 60, 1]).map(*).reduce(0, +)
  return match.1 == "-" ? -seconds : seconds
}
