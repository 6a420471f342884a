import Foundation
import Programs
import ShoalBench
import Testing

/// The placeholders in the template of RESULTS.md.
@Suite struct ResultsPageTests {
  /// Fills in a template from one report.
  private func page(_ template: String) async throws -> String {
    let report = """
      {"scenario": "converge", "command": "shoal-bench converge", "transport": "loopback", "nodes": 2, "seed": 1,
       "runs": 5, "preset": "lan", "machine": "two cores", "version": "0.1.0",
       "markdown": "| fault | time |\\n|---|---|\\n| cut | 1 |\\n| cut twice | 2 |\\n",
       "metrics": {"time_to_one_view": {"n": 5, "p50": 17.417, "max": 987.6, "unit": "s"}}}
      """
    return try await withFolder { folder in
      try Data(report.utf8).write(to: URL(fileURLWithPath: "\(folder)/join-at-once-2000.json"))
      return try ResultsPage.text(of: template, from: SavedResults(folder: folder))
    }
  }

  @Test(
    "a placeholder becomes a rounded figure, or rows of a table",
    arguments: [
      ("{{join-at-once-2000 time_to_one_view}}", "17.4 s"), ("{{join-at-once-2000 time_to_one_view.max}}", "16 min"),
      ("{{join-at-once-2000 time_to_one_view.p99}}", "never"), ("{{join-100 time_to_one_view}}", "-"),
      ("{{goals detect --nodes 2 --runs 100: dead_everywhere}}", "-"),
      ("{{table join-at-once-2000 cut}}", "| fault | time |\n|---|---|\n| cut | 1 |"),
      ("{{table join-at-once-2000}}", "| fault | time |\n|---|---|\n| cut | 1 |\n| cut twice | 2 |"),
    ])
  func figures(template: String, text: String) async throws { #expect(try await page(template) == text + "\n") }

  @Test(
    "an unknown report, metric or row is refused",
    arguments: ["{{joint time_to_one_view}}", "{{join-at-once-2000 time}}", "{{table join-at-once-2000 freeze}}"])
  func mistakes(template: String) async { await #expect(throws: (any Error).self) { try await page(template) } }

  @Test("a list of commands has each report once that was used since the last list")
  func commands() async throws {
    let text = try await page("{{table join-at-once-2000}} {{table join-at-once-2000}} {{commands}} {{commands}}")
    #expect(text.ranges(of: "shoal-bench converge").count == 1)
    #expect(text.contains("Shoal 0.1.0 on two cores"))
  }

  @Test("the releases are those of the reports that the page has used")
  func releases() async throws {
    #expect(try await page("{{releases}}.") == ".\n")
    #expect(try await page("{{join-at-once-2000 time_to_one_view}} with {{releases}}") == "17.4 s with 0.1.0\n")
  }
}
