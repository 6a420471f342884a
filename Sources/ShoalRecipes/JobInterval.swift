package import Shoal

/// When a repeated job runs again. A stored plan has a number here, or a timetable, which releases before 0.3 cannot
/// read.
package enum JobInterval: Codable, Hashable, Sendable {
  /// The time from the end of a run until the next one.
  case seconds(Double)
  case timetable(Timetable)

  /// Largest expected difference between the clocks of members. A run that begins too early by less than
  /// this counts as the planned run, and is not repeated at its time.
  private static let clockTolerance = Duration.seconds(600)

  /// Converts seconds. Intervals beyond 30,000 years, which a `Duration` may not hold, count as that long.
  private static func span(_ seconds: Double) -> Duration { .seconds(min(max(seconds, -1e12), 1e12)) }

  package init(from decoder: any Decoder) throws {
    let value = try decoder.singleValueContainer()
    if let seconds = try? value.decode(Double.self) {
      self = .seconds(seconds)
    } else {
      let timetable = try value.decode(Timetable.self)
      self = .timetable(timetable)
      // A job whose time zone is not known here counts as unreadable, and is offered to other members.
      _ = try timetable.firstRun(after: 0)
    }
  }

  package func encode(to encoder: any Encoder) throws {
    var value = encoder.singleValueContainer()
    switch self {
    case .seconds(let seconds): try value.encode(seconds)
    case .timetable(let timetable): try value.encode(timetable)
    }
  }

  /// The time from now until the first run after `moment`, which counts from 1970 and is now by default.
  func timeLeft(after moment: Duration? = nil, by clock: MeshClock) throws(StoreError) -> Duration {
    switch self {
    case .seconds(let seconds): return Self.span(seconds)
    case .timetable(let timetable):
      let run = try timetable.firstRun(after: Int((moment ?? clock.timeSince1970).components.seconds))
      return max(.zero, .seconds(run) - clock.timeSince1970)
    }
  }

  /// The time from now, the end of a run, until the next run.
  ///
  /// - Parameter start: when the run began, since 1970. A start in the future comes from a wrong clock and counts as
  ///   now, because otherwise all runs until that time would be skipped.
  package func timeLeft(afterRunAt start: Duration, by clock: MeshClock) throws(StoreError) -> Duration {
    try timeLeft(after: min(start, clock.timeSince1970) + Self.clockTolerance, by: clock)
  }

  /// The time until the next run of a planned job that gets this interval instead of its former one.
  ///
  /// - Parameters:
  ///   - former: the job's interval until now; nil for a job that would have run once.
  ///   - timeLeft: the time until the job would have run.
  ///   - first: the time until the first run of a new job.
  func timeLeft(replacing former: JobInterval?, in timeLeft: Duration, first: Duration) -> Duration {
    if former == self { return timeLeft }
    return switch (former, self) {
    // A run that is due within a minute still takes place: the job may be running now, or wait for another attempt
    // after a failure.
    case (_, .timetable): timeLeft <= .seconds(60) ? min(timeLeft, first) : first
    // The new interval counts from the last run. There was none if the job still waits for longer than its former
    // interval.
    case (.seconds(let before), .seconds(let interval)) where timeLeft <= Self.span(before):
      max(.zero, timeLeft - Self.span(before) + Self.span(interval))
    case (_, .seconds): min(timeLeft, first)
    }
  }
}
