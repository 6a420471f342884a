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
  private static func list(_ names: [String]) -> String { TerminalTextSanitizer.line(ChartTextFormatter.names(names)) }

  // MARK: Text

  private var setting: String {
    let error = ChartTextFormatter.figure(report.histories.map(\.uncertainty).max() ?? 0, unit: "s")
    return
      "\(report.histories.count) of \(ChartTextFormatter.count(report.names.count, "member")) reported what they saw "
      + "since \(clock(0)); their clocks are aligned to \(error)"
  }

  private var outcome: String {
    (report.deaths.isEmpty
      ? "Most members declared no member dead. " : "Most members declared \(Self.list(report.deaths)) dead. ")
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
    let short = report.histories.filter { $0.completeFrom > 0 }
    let forgotten = short.map(\.completeFrom).max().map {
      "Records before \(clock($0)) are incomplete at: \(Self.list(short.map(\.name)))."
    }
    return reasons.compactMap { reason, words in
      let names = report.missing.filter { $0.reason == reason }.map { TerminalTextSanitizer.line($0.name) }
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
        seen[.suspected]?.count, seen[.died]?.count, seen[.coordinator]?.count,
        seen[.lostPings]?.compactMap(\.count).reduce(0, +),
      ].map { $0 ?? 0 }
      let trips = [history.roundTrip, (history.observations.map(\.roundTrip) + [history.roundTrip]).max() ?? 0]
      let cells =
        [TerminalTextSanitizer.line(history.name)] + counts.map { "\($0)" } + [
          stall.map { "\(Self.span($0)) s" } ?? "-"
        ]
        + trips.map { $0 > 0 ? ChartTextFormatter.figure($0, unit: "s") : "-" }
      return (weight: (stall ?? 0, counts[0]), cells: cells)
    }
    return [["member", "suspicions", "deaths", "terms", "lost pings", "longest stall", "round trip", "highest"]]
      + rows.sorted { $0.weight > $1.weight }.map(\.cells)
  }

  var text: String {
    let causes = report.causes.map { "  \(clock($0.start))  \(headline(of: $0))\n    evidence: \($0.evidence)" }
    let rest = report.histories.count - Self.membersShown
    let table = ChartTextFormatter.table(
      Array(memberRows.prefix(Self.membersShown + 1)), width: TerminalTextSanitizer.width)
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
    let timeline = report.timeline
    var (names, places) = ([String](), [NodeID: Int32]())
    let reporting = Set(report.histories.map(\.id))
    // Former processes come first, because a later index replaces an earlier one of the same name.
    let former = timeline.compactMap { _, seen in
      seen.id.flatMap { reporting.contains($0) ? nil : ($0, seen.name ?? "") }
    }
    for (id, name) in former + report.histories.map({ ($0.id, $0.name) }) where places[id] == nil {
      places[id] = Int32(names.count)
      names.append(TerminalTextSanitizer.line(name))
    }
    let unrecorded = Set(former.compactMap { places[$0.0] })
    let late = report.histories.filter { $0.started > max(0, origin) }
    var changes: [(Double, BeliefRecording.Change)] = []
    for cause in report.causes where [.crash, .leave].contains(cause.kind) || cause.fault == "crash" {
      let ended = Set(former.filter { cause.members.contains($0.1) }.compactMap { places[$0.0] })
      changes += ended.sorted().map { (cause.start, .ended($0)) }
    }
    for history in late {
      guard let new = places[history.id] else { continue }
      changes.append((history.started, .started(new)))
      for other in report.histories where other.started <= history.started {
        guard let old = places[other.id] else { continue }
        changes += [
          (history.started, .believes(old, of: new, .alive)), (history.started, .believes(new, of: old, .alive)),
        ]
      }
    }
    let beliefs: [MemberObservation.Kind: BeliefRecording.Belief] = [
      .suspected: .suspect, .cleared: .alive, .died: .dead, .left: .left, .replaced: .left,
    ]
    for (observer, seen) in timeline {
      guard let row = places[observer.id], let column = seen.id.flatMap({ places[$0] }), let belief = beliefs[seen.kind]
      else { continue }
      changes.append((seen.time, .believes(row, of: column, belief)))
    }
    return BeliefRecording(
      names: names, founders: Set(places.values).subtracting(late.compactMap { places[$0.id] }).sorted(),
      unrecorded: unrecorded, changes: changes.map { (max(0, $0 - origin), $1) }.sorted { $0.0 < $1.0 })
  }

  // MARK: Scenario

  var scenario: String {
    func words(_ names: [String]) -> String {
      names.map { name in
        let text = TerminalTextSanitizer.line(name).unicodeScalars.map {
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
