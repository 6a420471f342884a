#if Tools
import Shoal
import ShoalAdmin
import ShoalCharts
import ShoalCore

/// Shows an incident as text, as a page, or as a scenario for `shoal-bench run`.
struct IncidentRenderer {
  /// Maximum number of members in the terminal's table.
  private static let membersShown = 10
  /// Seconds that a picture or a replay shows before the first cause.
  private static let lead = 5.0

  private let report: IncidentReport
  /// The time of the report at which pictures and replays begin.
  private let origin: Double

  init(_ report: IncidentReport) {
    self.report = report
    origin = report.causes.first.map { $0.start - Self.lead } ?? 0
  }

  private func clock(_ time: Double) -> String {
    MemberRecordReport.clock(UInt64(max(0, Double(report.start) + time * 1_000)))
  }

  private static func span(_ seconds: Double) -> String { ChartTextFormatter.plain((seconds * 10).rounded() / 10) }
  private static func list(_ names: [String]) -> String { TerminalText.line(ChartTextFormatter.names(names)) }

  // MARK: Text

  private var setting: String {
    let error = ChartTextFormatter.figure(report.histories.map(\.uncertainty).max() ?? 0, unit: "s")
    return
      "\(report.histories.count) of \(ChartTextFormatter.count(report.names.count, "member")) reported what they saw "
      + "since \(clock(0)); their clocks are aligned to \(error)"
  }

  private var outcome: String {
    (report.deaths.isEmpty
      ? "No member was declared dead by a majority. " : "A majority declared \(Self.list(report.deaths)) dead. ")
      + (report.failovers.isEmpty
        ? "There was no failover."
        : "\(ChartTextFormatter.count(report.failovers.count, "failover")), to \(Self.list(report.failovers)).")
  }

  /// Says whose observations are missing.
  private var gaps: [String] {
    let reasons: [(IncidentReport.Gap.Reason, String)] = [
      (.noAnswer, "Did not answer"), (.dead, "Dead, and not asked"),
      (.olderRelease, "No record, as in releases before 0.5"),
    ]
    let short = report.histories.filter { max($0.completeFrom, $0.started) > 0 }
    let forgotten = short.map { max($0.completeFrom, $0.started) }.max().map {
      "Records before \(clock($0)) are incomplete, because these members started later or saw too much: "
        + "\(Self.list(short.map(\.name)))."
    }
    return reasons.compactMap { reason, words in
      let names = report.missing.filter { $0.reason == reason }.map { TerminalText.line($0.name) }
      return names.isEmpty ? nil : "\(words): \(names.joined(separator: ", "))."
    } + [forgotten].compactMap(\.self)
  }

  private func headline(of cause: IncidentCause) -> String {
    "\(cause.kind.rawValue): \(cause.members.isEmpty ? "all members" : Self.list(cause.members))"
      + (cause.end.map { ", about \(Self.span($0 - cause.start)) s" } ?? "")
  }

  /// What each member saw, beginning with the members that stalled longest and suspected most.
  private var memberRows: [[String]] {
    let rows = report.histories.map { history in
      let seen = Dictionary(grouping: history.observations, by: \.kind)
      let stall = seen[.stalled]?.compactMap(\.seconds).max()
      let counts = [
        seen[.suspected]?.count, seen[.died]?.count, seen[.coordinator]?.count { $0.name != nil },
        seen[.lostPings]?.compactMap(\.count).reduce(0, +),
      ].map { $0 ?? 0 }
      let trips = [history.roundTrip, (history.observations.map(\.roundTrip) + [history.roundTrip]).max() ?? 0]
      let cells =
        [TerminalText.line(history.name)] + counts.map { "\($0)" } + [
          stall.map { "\(Self.span($0)) s" } ?? "-"
        ]
        + trips.map { $0 > 0 ? ChartTextFormatter.figure($0, unit: "s") : "-" }
      return (weight: (stall ?? 0, counts[0]), cells: cells)
    }
    return [["member", "suspicions", "deaths", "terms", "lost pings", "longest stall", "round trip", "at most"]]
      + rows.sorted { $0.weight > $1.weight }.map(\.cells)
  }

  var text: String {
    let causes = report.causes.map { "  \(clock($0.start))  \(headline(of: $0))\n    evidence: \($0.evidence)" }
    let rest = report.histories.count - Self.membersShown
    let table = ChartTextFormatter.table(
      Array(memberRows.prefix(Self.membersShown + 1)), width: TerminalText.width)
    return [
      "\(setting).", causes.isEmpty ? "No fault was recorded." : (["Likely causes:"] + causes).joined(separator: "\n"),
      table + (rest > 0 ? "\n  and \(rest) more; --html and --json have all" : ""),
      (gaps + [outcome]).joined(separator: "\n"),
    ].joined(separator: "\n\n")
  }

  // MARK: Page

  func page(command: String) -> HTMLReportPage {
    let last =
      (report.causes.map { $0.end ?? $0.start } + report.timeline.map(\.observation.time)).max() ?? report.seconds
    let length = max(1, min(report.seconds, last + Self.lead) - origin)
    let matrix = beliefs.matrix(length: length)
    var page = HTMLReportPage(
      title: "What the members saw", setting: setting, findings: [outcome] + gaps,
      chart: Chart(
        "Members with a correct member list", over: "time since \(clock(origin))",
        lines: [ChartLine("members that reported", points: matrix.correctShare)]), command: command)
    let rows = report.causes.map { cause in
      let isMoment = [.crash, .leave, .restart].contains(cause.kind)
      let end = cause.end ?? (isMoment ? cause.start : origin + length)
      return Waterfall.Row(
        headline(of: cause), spans: [cause.start - origin...max(cause.start, end) - origin],
        note: "at \(clock(cause.start)); \(cause.evidence)")
    }
    page.waterfalls = [Waterfall("Likely causes", length: length, rows: rows)]
    page.pictures.matrix = matrix
    page.details = [HTMLReportPage.Table("What each member saw", rows: memberRows)]
    return page
  }

  /// The beliefs of the members that have reported. Members do not record joins, so a process counts as known to all
  /// from its start.
  private var beliefs: BeliefRecording {
    enum Moment { case end, start, seen(MemberObservation) }
    let restarted = Set(report.causes.filter { $0.kind == .restart }.flatMap(\.members))
    let newcomers = report.histories.filter { $0.started > max(0, origin) && !restarted.contains($0.name) }
    var moments: [(time: Double, name: String, what: Moment)] = newcomers.map { ($0.started, $0.name, .start) }
    for cause in report.causes where ["kill", "crash", "leave", "start"].contains(cause.fault) {
      moments += cause.members.map { (cause.start, $0, cause.kind == .restart ? .start : .end) }
    }
    moments += report.timeline.map { ($0.observation.time, $0.observer.name, .seen($0.observation)) }
    let subjects = report.histories.flatMap(\.observations).compactMap(\.name)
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
    for (time, name, what) in moments.sorted(by: { $0.time < $1.time }) {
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
    func words(_ names: [String]) -> String {
      names.map { name in
        let text = TerminalText.line(name).unicodeScalars.map {
          "\\\"".unicodeScalars.contains($0) ? "\\\($0)" : "\($0)"
        }
        return " \"\(text.joined())\""
      }.joined()
    }
    let trips = report.histories.map(\.roundTrip).filter { $0 > 0 }.sorted()
    let latency = trips.isEmpty ? 0.0002 : min(max(trips[trips.count / 2] / 2, 0.000_05), 5)
    var lines = ["# Written by shoal incident. The time 0s is \(clock(origin)).", "# \(outcome)"]
    lines += report.notReplayed.map { "# Not reconstructed: \($0)." } + gaps.map { "# \($0)" }
    lines +=
      ["reconstruction", "members\(words(report.names))"]
      + (report.voters.isEmpty ? [] : ["voters\(words(report.voters))"])
    lines +=
      ["latency \(Int(latency * 1e6))us", "jitter \(Int(latency * 2e5))us"] + report.settings.map { "set \($0)" }
    for cause in report.causes {
      let length = cause.end.map { " for \(Self.span(max(0.1, $0 - cause.start)))s" } ?? ""
      lines.append(
        "at \(Self.span(cause.start - origin))s \(cause.fault)\(words(cause.members))\(length)  # \(cause.kind.rawValue): \(cause.evidence)"
      )
    }
    return lines.map { "\($0)\n" }.joined()
  }
}
#endif
