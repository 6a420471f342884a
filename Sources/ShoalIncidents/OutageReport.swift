/// What a cluster's users have noticed of its faults. An incident and its replay are measured alike, by `OutageMeter`.
package struct OutageReport: Codable, Sendable, Hashable {
  package struct Span: Codable, Sendable, Hashable {
    package var start: Double
    package var end: Double
    /// The coordinator, for a term.
    package var name: String?
  }

  package struct Event: Codable, Sendable, Hashable {
    package var time: Double
    package var name: String
  }

  /// The times in which no reachable member was followed as coordinator by most reachable members.
  package var withoutCoordinator: [Span] = []
  /// The times in which no running member held a term, and most members followed none. Unlike `withoutCoordinator`,
  /// this needs no estimate of who could reach whom.
  package var withoutTerm: [Span] = []
  /// The times in which several running members took themselves for the coordinator.
  package var withTwoCoordinators: [Span] = []
  /// The times in which most reachable members listed an unreachable member as living, or a reachable one as dead.
  package var wrongViews: [Span] = []
  /// The times in which a coordinator acted.
  package var terms: [Span] = []
  /// The moments at which more than half of the other running members came to hold a member dead.
  package var deaths: [Event] = []
  /// The moments at which more than half of the running members came to follow another coordinator.
  package var failovers: [Event] = []

  package init() {}

  /// The members that died, each once, earliest first.
  package var dead: [String] {
    var seen: Set<String> = []
    return deaths.map(\.name).filter { seen.insert($0).inserted }
  }

  /// Drops all that comes after a time.
  package mutating func cut(at end: Double) {
    for spans in [\OutageReport.withoutCoordinator, \.withoutTerm, \.withTwoCoordinators, \.wrongViews, \.terms] {
      self[keyPath: spans] = self[keyPath: spans].filter { $0.start < end }.map {
        Span(start: $0.start, end: min(end, $0.end), name: $0.name)
      }
    }
    (deaths, failovers) = (deaths.filter { $0.time <= end }, failovers.filter { $0.time <= end })
  }
}

extension [OutageReport.Span] {
  package var seconds: Double { reduce(0) { $0 + $1.end - $1.start } }
}

/// The figures by which a replay is compared with its incident.
package struct OutageSummary: Sendable, Hashable {
  package var dead: Set<String> = []
  package var failovers = 0
  package var secondsWithoutCoordinator = 0.0
  /// Nil for a scenario of release 0.6, which does not tell.
  package var secondsWithoutTerm: Double?

  package init() {}

  package init(_ outage: OutageReport) {
    (dead, failovers) = (Set(outage.dead), outage.failovers.count)
    secondsWithoutCoordinator = outage.withoutCoordinator.seconds
    secondsWithoutTerm = outage.withoutTerm.seconds
  }

  /// Whether the deaths and failovers are equal, and the times differ by at most a fifth or one second, plus `slack`.
  package func matches(_ real: OutageSummary, slack: Double = 0) -> Bool {
    dead == real.dead && failovers == real.failovers && matchesTerms(real, slack: slack)
      && abs(secondsWithoutCoordinator - real.secondsWithoutCoordinator) <= real.tolerance + slack
  }

  /// Whether the times without a term are alike, as far as they are known.
  package func matchesTerms(_ real: OutageSummary, slack: Double = 0) -> Bool {
    guard let own = secondsWithoutTerm, let recorded = real.secondsWithoutTerm else { return true }
    return abs(own - recorded) <= real.tolerance + slack
  }

  private var tolerance: Double { max(1, secondsWithoutCoordinator / 5) }
}
