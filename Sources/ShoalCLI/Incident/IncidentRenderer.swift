#if Tools
import Shoal
import ShoalAdmin
import ShoalCharts
import ShoalCore
import ShoalIncidents

/// Shows an incident as text, as a page, or as a scenario for `shoal-bench run`.
struct IncidentRenderer {
  /// Maximum number of members in the terminal's table.
  private static let membersShown = 10
  /// Maximum number of times that a sentence lists.
  private static let timesShown = 3
  /// Equal causes are shown as one if at most this many seconds lie between them.
  private static let repeatGap = 60.0

  private let report: IncidentReport
  private var origin: Double { report.origin }

  init(_ report: IncidentReport) { self.report = report }

  private var clockOffset: Double { Double(report.start) / 1_000 }
  private func clock(_ time: Double) -> String { ChartTextFormatter.timeOfDay(clockOffset + time) }

  /// A time with its date, as `--since` takes it.
  private func date(_ time: Double) -> String {
    MemberRecordReport.clock(UInt64(max(0, clockOffset + time) * 1_000)).replacing(/\.\d+/, with: "")
  }

  /// A time of day, with its date if the report covers several days.
  private func moment(_ time: Double) -> String {
    date(0).prefix(10) == date(report.until).prefix(10) ? clock(time) : String(date(time).dropLast(4))
  }

  private static func list(_ names: [String]) -> String { TerminalText.line(ChartTextFormatter.names(names)) }

  private static func first(_ texts: [String]) -> String {
    texts.prefix(timesShown).joined(separator: ", ")
      + (texts.count > timesShown ? " and \(texts.count - timesShown) more" : "")
  }

  // MARK: Text

  private var setting: String {
    "\(report.histories.count) of \(ChartTextFormatter.count(report.names.count, "member")) reported what they saw "
      + "from \(date(0)) to \(moment(report.until))"
  }

  /// What the cluster's users have noticed, or why that is not known.
  private var outage: [String] {
    guard let outage = report.outage else {
      let (answered, unreached) = (report.histories.count, report.unreached)
      return [
        "This member reaches no majority: \(answered) of \(answered + unreached.count) members answered, but not "
          + "\(Self.list(unreached)). Their deaths, failovers and outage are not known here; ask one of them."
      ]
    }
    func sentence(_ subject: String, _ spans: [OutageReport.Span]) -> [String] {
      guard !spans.isEmpty else { return [] }
      let longest = spans.sorted { $0.end - $0.start > $1.end - $1.start }.map { span in
        let length = spans.count > 1 ? "\(ChartTextFormatter.tenths(span.end - span.start)) " : ""
        return "\(length)from \(moment(span.start))\(span.end >= report.seconds ? " until now" : "")"
      }
      return [
        "\(subject) for \(ChartTextFormatter.tenths(spans.seconds))\(spans.count > 1 ? ":" : "") \(Self.first(longest))."
      ]
    }
    func events(_ events: [OutageReport.Event]) -> String {
      Self.first(events.map { "\(TerminalText.line($0.name)) at \(moment($0.time))" })
    }
    let vacancy = sentence("There was no acting coordinator", outage.withoutCoordinator)
    return (vacancy.isEmpty && !outage.terms.isEmpty ? ["A coordinator acted all the time."] : vacancy) + keptTerm
      + sentence("Nothing in the records explains the lack of a coordinator", report.unexplained)
      + sentence("There were two coordinators", outage.withTwoCoordinators)
      + sentence("Most member lists were wrong", outage.wrongViews) + [
        outage.deaths.isEmpty
          ? "No member was declared dead by a majority." : "A majority declared these dead: \(events(outage.deaths)).",
        outage.failovers.isEmpty
          ? "There was no failover."
          : "\(ChartTextFormatter.count(outage.failovers.count, "failover")), to \(events(outage.failovers)).",
      ]
  }

  /// Says so if the time without an acting coordinator was neither a lost quorum nor an election.
  private var keptTerm: [String] {
    guard let outage = report.outage, !outage.withoutCoordinator.isEmpty, outage.withoutTerm.isEmpty,
      outage.failovers.isEmpty, outage.withTwoCoordinators.isEmpty, let name = outage.terms.first?.name
    else { return [] }
    return ["\(TerminalText.line(name)) kept its term meanwhile, but most members could not reach it."]
  }

  /// Says whose observations are missing.
  private var gaps: [String] {
    let reasons: [(IncidentRecord.Gap.Reason, String)] = [
      (.noAnswer, "Did not answer"), (.dead, "Dead, and not asked"),
      (.olderRelease, "No record, as in releases before 0.5"),
    ]
    let short = report.histories.filter { max($0.completeFrom, $0.started) > 0 }
    let incomplete = short.map { max($0.completeFrom, $0.started) }.max().map {
      "Records before \(moment($0)) are incomplete, because these members started later or saw too much: "
        + "\(Self.list(short.map(\.name)))."
    }
    let cutOff =
      report.causes.contains { $0.start == 0 } ? "A fault had begun before this time; give an earlier --since." : nil
    let first = report.record.firstRecorded
    let early =
      report.inherited == nil
      ? "What happened before \(moment(first)) is not known."
      : "What happened before \(moment(first)) is known only from the agents' history of events, in which faults may begin seconds late."
    return reasons.compactMap { reason, words in
      let names = report.missing.filter { $0.reason == reason }.map { TerminalText.line($0.name) }
      return names.isEmpty ? nil : "\(words): \(names.joined(separator: ", "))."
    } + [cutOff, incomplete, first > 0 ? early : nil].compactMap(\.self)
  }

  /// The causes, with the repeats of each one behind its first.
  private var foldedCauses: [[IncidentCause]] {
    report.causes.reduce(into: []) { series, cause in
      let place = series.lastIndex { repeats in
        guard let last = repeats.last else { return false }
        return (last.title, last.members, last.pool) == (cause.title, cause.members, cause.pool)
          && last.overlapsOutage == cause.overlapsOutage
          && cause.start - (last.end ?? last.start) <= Self.repeatGap
      }
      if let place { series[place].append(cause) } else { series.append([cause]) }
    }
  }

  /// The causes that overlap the outage, and then the others. If none overlaps it, all count as likely.
  private var sections: [(title: String, causes: [[IncidentCause]])] {
    let all = foldedCauses
    let hasLikely = !report.unexplained.isEmpty || all.contains { $0[0].overlapsOutage == true }
    let likely = all.filter { !hasLikely || $0[0].overlapsOutage == true }
    let others = all.filter { hasLikely && $0[0].overlapsOutage != true }
    return [("Likely causes", likely), ("Also seen", others)].filter { !$0.causes.isEmpty }
  }

  private func headline(of repeats: [IncidentCause]) -> String {
    let (cause, last) = (repeats[0], repeats[repeats.count - 1])
    let members = cause.members.isEmpty ? "all members" : Self.list(cause.members)
    let seconds = repeats.reduce(0) { $0 + ($1.end ?? $1.start) - $1.start }
    let group = cause.pool.map { "role=\($0)" } ?? cause.zone.map { "zone \($0)" }
    let goesOn = last.end == nil && (last.isAbsence || last.isFinding || last.has(.pool))
    return "\(cause.title): \(group.map { "\(TerminalText.line($0)) (\(members))" } ?? members)"
      + (repeats.count > 1 ? ", \(repeats.count) times until \(moment(last.end ?? last.start))" : "")
      + (seconds > 0 ? ", about \(ChartTextFormatter.tenths(seconds))\(repeats.count > 1 ? " in all" : "")" : "")
      + (goesOn ? ", until now" : "")
  }

  /// What each member saw, beginning with the members that stalled longest and suspected most.
  private var memberRows: [[String]] {
    let rows = report.histories.map { history in
      let seen = Dictionary(grouping: history.observations.filter { $0.time <= report.until }, by: \.kind)
      let stall = seen[.stalled]?.compactMap(\.seconds).max()
      let counts = [
        seen[.suspected]?.count, seen[.died]?.count, seen[.coordinator]?.count { $0.name != nil },
        seen[.lostPings]?.compactMap(\.count).reduce(0, +),
      ].map { $0 ?? 0 }
      let trips = [history.roundTrip, (history.observations.map(\.roundTrip) + [history.roundTrip]).max() ?? 0]
      let cells =
        [TerminalText.line(history.name)] + counts.map { "\($0)" } + [
          stall.map(ChartTextFormatter.tenths) ?? "-"
        ]
        + trips.map { $0 > 0 ? ChartTextFormatter.figure($0, unit: "s") : "-" }
      return (weight: (stall ?? 0, counts[0]), cells: cells)
    }
    return [["member", "suspected", "saw die", "coordinators", "lost pings", "longest stall", "round trip", "at most"]]
      + rows.sorted { $0.weight > $1.weight }.map(\.cells)
  }

  var text: String {
    let causes = sections.map { title, causes in
      let lines = causes.map { "  \(moment($0[0].start))  \(headline(of: $0))\n    evidence: \($0[0].evidence)" }
      return (["\(title):"] + lines).joined(separator: "\n")
    }
    let rest = report.histories.count - Self.membersShown
    let table = ChartTextFormatter.table(Array(memberRows.prefix(Self.membersShown + 1)), width: TerminalText.width)
    return [
      outage.joined(separator: "\n"),
      causes.isEmpty ? "No fault was recorded." : causes.joined(separator: "\n\n"),
      table + (rest > 0 ? "\n  and \(rest) more; --html and --json have all" : ""),
      (["\(setting)."] + gaps).joined(separator: "\n"),
    ].joined(separator: "\n\n")
  }

  // MARK: Page

  /// The main cause, as the heading of the page.
  private var title: String {
    let vacancy = report.outage?.withoutCoordinator.seconds ?? 0
    if report.unexplained.seconds > vacancy / 2 { return "An outage that nothing in the records explains" }
    guard let main = report.mainCause, let repeats = foldedCauses.first(where: { $0.contains(main) }) else {
      return "No fault was recorded"
    }
    if main.isPlanned { return "Planned \(hasRestart(after: main) ? "restart" : "stop"): \(Self.list(main.members))" }
    let text = headline(of: repeats)
    // The kind says nothing to a reader who has not seen its evidence yet.
    if main.kind == .unknown, main.endsProcess { return "Silent machine: \(Self.list(main.members))" }
    return text.prefix(1).uppercased() + text.dropFirst()
  }

  private func hasRestart(after cause: IncidentCause) -> Bool {
    report.causes.contains { $0.kind == .restart && $0.start >= cause.start && cause.members.contains($0.members[0]) }
  }

  /// - Parameter file: the file from which the record was read.
  func page(file: String?) -> HTMLReportPage {
    let outage = report.outage ?? OutageReport()
    let spans = outage.withoutCoordinator + outage.wrongViews + outage.withTwoCoordinators
    let ends = report.causes.map { $0.end ?? ($0.isMoment ? $0.start : report.until) } + spans.map(\.end)
    let first = (report.causes.map(\.start) + spans.map(\.start)).min() ?? 0
    let start = max(0, first - IncidentReport.lead)
    let end = max(start + 1, min(report.until, (ends.max() ?? report.until) + IncidentReport.lead))
    let source = file.map { " --file '\(TerminalText.line($0).replacing("'", with: "'\\''"))'" } ?? ""
    var page = HTMLReportPage(
      title: title, setting: setting, findings: self.outage + gaps, chart: nil,
      command: "shoal incident\(source) --since \"\(date(0))\" --until \"\(date(report.until + 1))\"")
    page.timeline = outage.timeline(
      "Timeline, in UTC", faults: faults, span: start...end, clockOffset: clockOffset, plain: TerminalText.line)
    page.tables = sections.map { title, causes in
      let rows = causes.map { [moment($0[0].start), "\(headline(of: $0)): \($0[0].evidence)"] }
      return HTMLReportPage.Table(title, rows: [["from", "cause and evidence"]] + rows)
    }
    page.pictures.matrix = beliefs(from: start, to: end).matrix(length: end - start)
    page.pictures.matrix?.clockOffset = clockOffset + start
    page.details = [HTMLReportPage.Table("What each member saw", rows: memberRows)]
    return page
  }

  /// The causes for the timeline. A process that has ended is shown until its member starts again.
  private var faults: [OutageReport.Fault] {
    report.causes.filter { $0.kind != .restart }.flatMap { cause -> [OutageReport.Fault] in
      guard cause.endsProcess else {
        // A pool has a lane of its own, so that it does not cover the causes at its members.
        let lanes = cause.pool.map { ["role=\($0)"] } ?? cause.members
        return [.init(cause.title, style: cause.style, members: lanes, start: cause.start, end: cause.end)]
      }
      let restarts = Dictionary(grouping: cause.members) { name in
        report.causes.first { $0.kind == .restart && $0.members == [name] && $0.start >= cause.start }?.start
      }
      return restarts.sorted { $0.value[0] < $1.value[0] }.map { restart, members in
        let text = cause.isPlanned && restart != nil ? "restart" : cause.title
        return .init(text, style: cause.style, members: members, start: cause.start, end: restart)
      }
    }
  }

  /// The beliefs of the members that have reported. Members do not record joins, so a process counts as known to all
  /// from its start.
  private func beliefs(from origin: Double, to end: Double) -> BeliefRecording {
    enum Moment { case end, start, seen(MemberObservation) }
    let restarted = Set(report.causes.filter { $0.kind == .restart }.flatMap(\.members))
    let newcomers = report.histories.filter { $0.started > origin && !restarted.contains($0.name) }
    var moments: [(time: Double, name: String, what: Moment)] = newcomers.map { ($0.started, $0.name, .start) }
    for cause in report.causes where cause.isMoment {
      moments += cause.members.map { (cause.start, $0, cause.kind == .restart ? .start : .end) }
    }
    moments += report.timeline.map { ($0.observation.time, $0.observer, .seen($0.observation)) }
    let subjects = report.timeline.filter { $0.observation.id != nil }.compactMap(\.observation.name)
    var names = Set(report.histories.map(\.name) + subjects).subtracting(newcomers.map(\.name)).sorted()
    let founders = names.indices.map { Int32($0) }
    // The latest process of each name, the running ones, and the process that each ID stands for.
    var (latest, running, places) = (
      Dictionary(uniqueKeysWithValues: zip(names, founders)), founders, [NodeID: Int32]()
    )
    var changes: [(Double, BeliefRecording.Change)] = []
    let beliefs: [MemberObservation.Kind: BeliefRecording.Belief] = [
      .suspected: .suspect, .cleared: .alive, .died: .dead, .left: .left,
    ]
    for (time, name, what) in moments.sorted(by: { $0.time < $1.time }) where time <= end {
      var found: [BeliefRecording.Change] = []
      switch what {
      case .end:
        running.removeAll { $0 == latest[name] }
        found = latest[name].map { [.ended($0)] } ?? []
      case .start:
        let new = Int32(names.count)
        (latest[name], names, running) = (new, names + [name], running + [new])
        found = [.started(new)] + running.flatMap { [.believes($0, of: new, .alive), .believes(new, of: $0, .alive)] }
      case .seen(let seen):
        guard let id = seen.id, let belief = beliefs[seen.kind], let row = latest[name],
          let column = places[id] ?? latest[seen.name ?? ""]
        else { continue }
        (places[id], found) = (column, [.believes(row, of: column, belief)])
      }
      changes += found.map { (max(0, time - origin), $0) }
    }
    let unrecorded = Set(names.indices.map { Int32($0) }).subtracting(report.histories.compactMap { latest[$0.name] })
    return BeliefRecording(
      names: names.map { TerminalText.line($0) }, founders: founders, unrecorded: unrecorded,
      changes: changes.filter { if case .believes(let row, _, _) = $0.1 { !unrecorded.contains(row) } else { true } })
  }

  // MARK: Scenario

  var scenario: String {
    let comments = ["Written by shoal incident. The time 0s is \(date(origin))."] + outage + gaps
    return (comments.map { "# \($0)" } + report.scenario(plain: TerminalText.line)).map { "\($0)\n" }.joined()
  }
}
#endif
