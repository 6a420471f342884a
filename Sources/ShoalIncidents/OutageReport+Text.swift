package import ShoalCharts

extension OutageReport {
  /// A fault as a timeline shows it.
  package struct Fault: Sendable {
    /// Empty for a fault of all links.
    package let members: [String]
    package let start: Double
    package var end: Double?
    package let text: String
    let style: Timeline.Bar.Style

    package init(_ text: String, style: Timeline.Bar.Style, members: [String], start: Double, end: Double?) {
      (self.text, self.style, self.members, self.start, self.end) = (text, style, members, start, end)
    }
  }

  /// A fault of more members has one lane for all of them.
  private static let largestLaneGroup = 8

  /// Returns a lane for the coordinator, one for the member lists, and one for each affected member.
  ///
  /// - Parameters:
  ///   - clockOffset: the seconds since 1970 at the time 0; nil for an axis in seconds.
  ///   - plain: removes control characters from a name.
  package func timeline(
    _ title: String, faults: [Fault], span: ClosedRange<Double>, clockOffset: Double?,
    plain: (String) -> String = { $0 }
  ) -> Timeline {
    func bars(_ style: Timeline.Bar.Style, _ spans: [Span], _ text: String) -> [Timeline.Bar] {
      spans.map { Timeline.Bar(style, $0.start, $0.end, "\(text), \(ChartTextFormatter.tenths($0.end - $0.start))") }
    }
    var lanes: [(label: String, bars: [Timeline.Bar])] = [
      (
        "coordinator",
        terms.map { Timeline.Bar(.term, $0.start, $0.end, plain($0.name ?? "")) }
          + bars(.outage, withoutCoordinator, "none")
      ),
      ("two coordinators", bars(.doubt, withTwoCoordinators, "two")),
      ("member lists", bars(.doubt, wrongViews, "wrong")),
    ].filter { !$0.bars.isEmpty }
    var places: [[String]: Int] = [:]
    func add(_ bar: Timeline.Bar, to members: [String]) {
      if places[members] == nil {
        places[members] = lanes.count
        lanes.append((members.isEmpty ? "all links" : plain(ChartTextFormatter.names(members)), []))
      }
      if let place = places[members] { lanes[place].bars.append(bar) }
    }
    var groups: [String: [String]] = [:]
    for fault in faults {
      let bar = Timeline.Bar(fault.style, fault.start, fault.end ?? span.upperBound, fault.text)
      guard (1...Self.largestLaneGroup).contains(fault.members.count) else {
        for name in fault.members { groups[name] = fault.members }
        add(bar, to: fault.members)
        continue
      }
      for name in fault.members { add(bar, to: [name]) }
    }
    for death in deaths {
      let lane = places[[death.name]] == nil ? groups[death.name] ?? [death.name] : [death.name]
      add(Timeline.Bar(.death, death.time, death.time, "\(plain(death.name)) declared dead"), to: lane)
    }
    return Timeline(title, span: span, clockOffset: clockOffset, lanes: lanes)
  }
}

extension OutageSummary {
  /// The figures in words, as in `2.7 s without a coordinator, 1 failover, and the death of db-1`.
  package var text: String {
    let deaths = dead.isEmpty ? "no death" : "the death of \(ChartTextFormatter.names(dead.sorted()))"
    return "\(ChartTextFormatter.tenths(secondsWithoutCoordinator)) without a coordinator, "
      + "\(ChartTextFormatter.count(failovers, "failover")), and \(deaths)"
  }

  /// `text`, preceded by the time without a term.
  package var textWithTerms: String { "\(ChartTextFormatter.tenths(secondsWithoutTerm ?? 0)) without a term, \(text)" }
}

extension IncidentCause {
  /// The details that stand for a cause of their own.
  private static let names: [Detail: String] = [
    .delay: "slow link", .disk: "failing disk", .check: "failed check", .pool: "empty pool", .mismatch: "mismatch",
  ]

  /// How a timeline shows the cause.
  package var style: Timeline.Bar.Style { isPlanned ? .planned : has(.slow) ? .slow : .fault }

  /// The kind with its details, as in `partition (inbound)`.
  package var title: String {
    let words = (details ?? []).compactMap { detail -> String? in
      switch detail {
      case .inbound, .outbound, .rejecting: detail.rawValue
      case .separately: "each alone"
      case .link: "one link"
      case .udp: "only UDP"
      case .tcp: "only TCP"
      case .slow: "slow"
      case .delay, .disk, .check, .pool, .mismatch, .other: nil
      }
    }
    let name = details?.lazy.compactMap { Self.names[$0] }.first ?? kind.rawValue
    return name + (words.isEmpty ? "" : " (\(words.joined(separator: ", ")))")
  }
}
