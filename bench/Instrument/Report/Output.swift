#if Bench
import ArgumentParser
import Foundation
import ShoalCharts

/// The file to which a command writes its figures.
struct ReportFile: ParsableArguments, Sendable {
  @Option(
    help: "Write the report to this file as JSON; - is standard output, and the table then goes to standard error.")
  var json: String?

  /// Checks before any work is done that the report can be written afterwards.
  func begin() throws { if let json { try Terminal.checkWritable(json) } }

  /// Prints a result, unless standard output is kept for the report.
  func say(_ text: String) { if json == "-" { Terminal.note(text) } else { Terminal.say(text) } }

  /// Prints a report that has its own layout, and writes it to its file.
  func finish(_ report: Report) throws {
    if let markdown = report.markdown { say(markdown) }
    if let json { try Terminal.write(report.json, to: json) }
  }
}

/// Where a command writes its figures, and what is expected of them.
struct Output: ParsableArguments, Sendable {
  @OptionGroup var file: ReportFile

  var json: String? { file.json }

  @Option(help: "An assertion such as 'dead_everywhere.p50<=2.7'; if it fails, the exit status is 1. May be repeated.")
  var expect: [String] = []

  func expectations(among metrics: [Metric]) throws -> [Expectation] {
    try expect.map { try Expectation($0, among: metrics) }
  }

  func begin() throws { try file.begin() }

  /// Prints a report and writes it to its file. Ends with status 1 when it is not valid, or not what was expected.
  func finish(_ report: Report, metrics: [Metric]) throws {
    file.say(([report.table] + report.remarks).joined(separator: "\n"))
    try conclude([report], asList: false, metrics: metrics)
  }

  /// Writes a report to its file, or several as a list. Ends with status 1 when one is not valid, or not what was
  /// expected.
  func conclude(_ reports: [Report], asList: Bool, metrics: [Metric]) throws {
    if let json { try Terminal.write(asList ? Report.json(of: reports) : reports[0].json, to: json) }
    let expectations = try expectations(among: metrics)
    let unmet = reports.flatMap { report in
      report.unmet(expectations).map { !asList ? $0 : "\($0), in \(report.command ?? report.scenario)" }
    }
    for sentence in unmet { Terminal.note("Unmet: \(sentence)") }
    if !unmet.isEmpty || reports.contains(where: { $0.valid == false }) { throw ExitCode(1) }
  }
}

/// A failure of a step that a command needed, as a sentence for the user.
package struct StepFailure: Error, CustomStringConvertible {
  package let description: String
  init(_ sentence: String) { description = sentence }
}
#endif
