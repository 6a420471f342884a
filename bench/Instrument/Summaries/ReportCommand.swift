#if Bench
import ArgumentParser
import ShoalCharts

struct ReportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "report",
    abstract: "Compare two reports that --json wrote: medians, worst runs, and which differences are noise.",
    discussion: """
      Example: shoal-bench detect --json a.json && shoal-bench detect --preset classic --json b.json
               shoal-bench report a.json b.json
      """)

  @Argument(help: ArgumentHelp("The baseline report.", valueName: "A.json"))
  var first: String

  @Argument(help: ArgumentHelp("The report to compare with the baseline.", valueName: "B.json"))
  var second: String

  func run() throws {
    let (a, b) = (try Report(path: first), try Report(path: second))
    guard a.scenario == b.scenario else {
      throw StepFailure(
        "A is a report of '\(a.scenario)' and B one of '\(b.scenario)': only runs of one scenario can be compared.")
    }
    for (name, report) in [("A", a), ("B", b)] {
      Terminal.say("\(name): \(report.command ?? report.scenario), version \(report.version), \(report.machine)")
    }
    let comparison = Comparison([("A", a), ("B", b)])
    Terminal.say(
      ([ChartTextFormatter.table(comparison.pairRows, leftAligned: [6])] + comparison.remarks).joined(separator: "\n")
    )
  }
}
#endif
