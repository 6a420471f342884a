#if Tools
import ArgumentParser
import Foundation
import Shoal
import ShoalAdmin
import ShoalCharts
import ShoalInput
import ShoalOptions

struct TraceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "trace",
    abstract: "Gossip a test update, and show when each member received it and from which peer.",
    discussion: """
      The test update is a number in the agent's own member record. Other members see an update of the agent, and nothing else \
      changes. The machines' clocks need not agree. Exits 1 if a queried member lacks the update or does not answer. \
      Needs the agent's token.

        shoal trace --html trace.html
      """)

  @OptionGroup var agent: AdminOptions

  @Option(parsing: .unconditional, help: "Maximum number of members to query, chosen at random: 1 to 5000.")
  var sample = GossipTraceReport.standardSample

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "How long to wait for members that lack the test update: 1 to 120; default: \(GossipTraceReport.standardTimeout).",
      valueName: "seconds"), transform: { Int(exactly: try UnitParser.seconds($0).rounded(.up)) ?? 0 })
  var timeout = GossipTraceReport.standardTimeout

  @Option(help: ArgumentHelp("Write an HTML page with the convergence curve and the gossip tree.", valueName: "path"))
  var html: String?

  @Flag(help: "Print JSON; times are seconds.")
  var json = false

  func validate() throws {
    guard html != "-" else { throw ValidationError("--html is -; name a file.") }
    for (option, value, range) in [
      ("sample", sample, GossipTraceReport.samples), ("timeout", timeout, GossipTraceReport.timeouts),
    ]
    where !range.contains(value) {
      throw ValidationError("--\(option) is \(value); give \(range.lowerBound) to \(range.upperBound).")
    }
  }

  func run() async throws {
    let report = try await agent.ask("to trace gossip", timeout: .seconds(timeout + 10) + Mesh.traceGrace) {
      try await $0.trace(sample: sample, timeout: timeout)
    }
    let picture = TraceRenderer(report)
    try StandardOutput.say(report, asJSON: json, or: picture.text)
    if let html {
      do {
        try picture.page(command: "shoal trace --sample \(sample) --timeout \(timeout)").html().write(
          toFile: html, atomically: false, encoding: .utf8)
      } catch {
        throw CommandFailure("The page \(html) cannot be written: \(FileFailure.reason(for: error)).")
      }
    }
    let missing = report.members.count { $0.gap == .notReached || $0.gap == .noAnswer }
    guard missing == 0 else {
      throw CommandFailure(
        "\(ChartTextFormatter.count(missing, "member")) did not confirm the test update within \(timeout) s; see \"shoal status\"."
      )
    }
  }
}

/// Shows a trace to people, as text or as a page.
private struct TraceRenderer {
  /// Number of members in the table of the slowest ones, and of those without a time.
  private static let slowestShown = 5
  private static let missingShown = 20

  private let report: GossipTraceReport
  /// The members with a time, earliest first.
  private let reached: [TracedMember]
  /// Number of asked members that can tell a time: they have not left, and their release records markers.
  private let able: Int

  init(_ report: GossipTraceReport) {
    self.report = report
    reached = report.members.filter { $0.seconds != nil }
    able = report.members.count { $0.gap != .olderRelease && $0.gap != .left }
  }

  private var origin: String { TerminalText.line(report.origin) }
  private var title: String { "A test update spreads from \(origin)" }

  private var setting: String {
    let asked = report.members.count < report.others ? ", of which \(report.members.count) were asked" : ""
    let error = reached.compactMap(\.uncertainty).max().map {
      ", times exact to \(ChartTextFormatter.figure($0, unit: "s"))"
    }
    return "\(ChartTextFormatter.count(report.others, "other member"))\(asked)\(error ?? "")"
  }

  private var curve: ConvergenceCurve { ConvergenceCurve(reached.compactMap(\.seconds), of: able) }

  private var chart: Chart {
    Chart(
      "Members that have the test update", over: "time since its publication",
      lines: [ChartLine("Shoal", curves: [curve])])
  }

  private var finding: String {
    let (older, left) = (report.members.count { $0.gap == .olderRelease }, report.members.count { $0.gap == .left })
    let note =
      (older > 0 ? "; \(older) of a release before 0.4 cannot report it" : "")
      + (left > 0 ? "; \(left) left meanwhile" : "")
    let members = report.members.count < report.others ? "asked members" : "members"
    guard able > 0 else { return "No other member can report when the test update arrived\(note)." }
    guard let all = curve.value(percent: 100) else {
      return "\(reached.count) of \(able) \(members) confirmed the test update\(note)."
    }
    return "\(able) of \(able) \(members) had the test update after \(ChartTextFormatter.figure(all, unit: "s")), "
      + "and half of them after \(ChartTextFormatter.figure(curve.value(percent: 50), unit: "s"))\(note)."
  }

  private func way(to member: TracedMember) -> String {
    switch member.gap {
    case .notReached: "responds, but has not received the test update"
    case .noAnswer: "does not answer"
    case .left: "has left"
    case .olderRelease: "runs a release before 0.4"
    case nil:
      TerminalText.line("from \(member.from ?? "a former member"), by \(member.way ?? "an unknown path")")
    }
  }

  private var slowest: [[String]] {
    let missing = report.members.filter { $0.gap == .notReached || $0.gap == .noAnswer }.prefix(Self.missingShown)
    return [["slowest members", "after", "how"]]
      + (Array(missing) + reached.suffix(Self.slowestShown).reversed()).map { member in
        [
          TerminalText.line(member.name),
          member.seconds.map { ChartTextFormatter.figure($0, unit: "s") } ?? "-", way(to: member),
        ]
      }
  }

  var text: String {
    let pictures =
      able > 0
      ? [chart.text, ChartTextFormatter.table(slowest, leftAligned: [2], width: TerminalText.width)] : []
    return (["\(title): \(setting)"] + pictures + [finding]).joined(separator: "\n\n")
  }

  func page(command: String) -> HTMLReportPage {
    var page = HTMLReportPage(title: title, setting: setting, findings: [finding], chart: chart, command: command)
    let places = Dictionary(([report.origin] + reached.map(\.name)).enumerated().map { ($1, $0) }) { first, _ in first }
    let members = reached.map { member in
      InteractiveChartData.Tree.Member(
        name: TerminalText.line(member.name), time: member.seconds ?? 0,
        teller: member.from.flatMap { places[$0] },
        way: way(to: member))
    }
    page.pictures.tree = InteractiveChartData.Tree(
      caption: "The first arrival of the test update at \(ChartTextFormatter.count(reached.count, "member"))."
        + (report.members.count < report.others
          ? " A dot without a line got the update from a member that was not queried." : ""),
      members: [
        InteractiveChartData.Tree.Member(
          name: origin, time: 0, teller: nil, way: "origin of the test update", isOrigin: true)
      ]
        + members,
      packets: nil)
    page.details = [HTMLReportPage.Table("The slowest members to receive the test update", rows: slowest)]
    return page
  }
}
#endif
