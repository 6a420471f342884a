#if Tools
import Foundation
import ShoalCharts

/// README.md in the folder of the reports: every goal beside its result, and every table of every report.
package struct ReportsPage {
  package static let fileName = "README.md"

  private let results: SavedResults
  private let misses: String

  /// - Parameter misses: the section that says why goals are missed.
  package init(_ results: SavedResults, misses: String = "") {
    self.results = results
    self.misses = misses.isEmpty ? "" : "\n" + misses
  }

  package var text: String {
    let simulated = results.verdicts.filter(\.goal.isSimulated)
    // The report of `shoal-bench goals` has its own section, which lists its goals with their commands.
    let hasSection = { (verdict: Goal.Verdict) in
      verdict.goal.command != nil && results.reports[Goal.simulatedReport] != nil
    }
    return """
      # All goals and reports

      `shoal-bench results` writes this page from [goals.json](../goals.json) and the reports in this folder. \
      [Results](../RESULTS.md) is the page to read first: it explains the figures and what limits them. \
      Here, `n` counts the samples, and N the members. Real members run in one process, and agents are separate processes.

      \(counts)
      ## Real goals

      A goal is met when the latest three separate runs meet it, and missed when one of them misses it. \
      The results are listed oldest first.

      \(table(results.verdicts.filter { !$0.goal.isSimulated }))
      ## Simulated goals

      A simulated goal needs one run, because every repetition gives the same figure. \
      The goals that `make goals` measures are under [Simulated clusters](#simulated-clusters).

      \(table(simulated.filter { !hasSection($0) }))\(misses)\(sections(simulated: simulated.filter(hasSection)))
      """
  }

  /// The numbers of real and of simulated goals, by outcome.
  private var counts: String {
    let outcomes: [Goal.Verdict.Outcome] = [.met, .missed, .unconfirmed, .notMeasured]
    let rows = [("real", false), ("simulated", true)].map { title, isSimulated in
      let verdicts = results.verdicts.filter { $0.goal.isSimulated == isSimulated }
      let counts = [verdicts.count] + outcomes.map { outcome in verdicts.count { $0.outcome == outcome } }
      return ["[\(title)](#\(title)-goals)"] + counts.map { "\($0)" }
    }
    return ChartTextFormatter.markdown([["goals", "all", "met", "missed", "too few runs", "not measured"]] + rows)
  }

  /// A table of goals, whose titles lead to their measurements. The missed goals come first.
  private func table(_ verdicts: [Goal.Verdict]) -> String {
    let order: [Goal.Verdict.Outcome] = [.missed, .unconfirmed, .notMeasured, .met]
    let rows = order.flatMap { outcome in verdicts.filter { $0.outcome == outcome } }.map { verdict in
      let goal = verdict.goal
      let entry = SeriesEntry.results.first { $0.name == goal.report && results.reports[$0.name] != nil }
      return [entry.map { "[\(goal.title)](#\($0.anchor))" } ?? goal.title] + verdict.cells.dropFirst()
    }
    return ChartTextFormatter.markdown([Goal.Verdict.head] + rows)
  }

  /// What the compared systems guarantee, and how to read a report, by its name.
  private static let terms = [
    "memberlist-100": """
    Both systems encrypt, probe one member a second, and use their LAN defaults. With 100 members, Shoal's suspicion \
    timeout is 2 s, and that of memberlist is 8 s.
    """,
    "memberlist-timeouts": """
    Shoal's default timeout is 2 s, and that of memberlist is 8 s. With 2 s, memberlist does not wait for other members \
    to confirm a suspicion. A member counts as declared dead if one member with a network declares it, \
    whether or not it was cut off itself.
    """,
    "memberlist-1000": "A system that has not converged after two minutes shows as never.",
    "store": "Each figure about a fault is from a single run.",
    "api": """
    Clients and servers share one machine. 64 clients call one of three servers, with values of 100 B. etcd is called \
    at its leader, and syncs each write to disk; its HTTP API is a JSON gateway to gRPC. The CPU time is that of one call.
    """,
    "budget": """
    Each figure covers all members: two for messages and requests, and four for writes, of which 64 are in flight. \
    Valgrind counts instructions and system calls. It runs one thread at a time, so its batches differ from those of the \
    other figures. The layer C library includes `malloc`, `memcpy`, and BoringSSL's functions without a prefix.
    """,
    "message": """
    Both sides encrypt, and keep messages in order on one connection. Shoal also acknowledges messages, sends them again \
    after a reconnect, and calls a handler for each. The baseline does none of this: it writes and reads in batches, \
    and counts the messages on its event loop.
    """,
  ]

  private func sections(simulated: [Goal.Verdict]) -> String {
    var (text, title) = ("", "")
    for entry in SeriesEntry.results {
      guard let report = results.reports[entry.name] else { continue }
      if entry.title != title { text += "\n## \(entry.title)\n" }
      title = entry.title
      let place = report.isSimulated ? "simulated" : nil
      let facts = [
        "`\(report.command ?? entry.command)`", place, report.machine, "Shoal \(report.version)", report.date,
      ]
      let rows =
        entry.name == Goal.simulatedReport
        ? [Goal.Verdict.head + ["command"]] + simulated.map { $0.cells + ["`shoal-bench \($0.goal.command ?? "")`"] }
        : report.titledRows
      let body = (report.markdown ?? ChartTextFormatter.markdown(rows)).trimmingCharacters(in: .newlines)
      let paragraphs: [String?] = [facts.compactMap(\.self).joined(separator: ", "), Self.terms[entry.name], body]
      text += paragraphs.compactMap(\.self).map { "\n\($0)\n" }.joined()
    }
    return text
  }
}
#endif
