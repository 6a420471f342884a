#if Tools
import Foundation
import ShoalCharts

/// RESULTS.md: every goal beside its result, then the reports that a folder keeps, and last the notes of its authors.
package struct ResultsPage {
  private var reports: [String: Report] = [:]

  /// The end of the present page, which is written by hand.
  private let notes: Substring

  /// The path of the page for a folder of reports.
  static func path(beside folder: String) -> String {
    URL(fileURLWithPath: folder).deletingLastPathComponent().path + "/RESULTS.md"
  }

  package init(folder: String) throws {
    let page = (try? String(contentsOfFile: Self.path(beside: folder), encoding: .utf8)) ?? ""
    notes = page.range(of: "\n## About these figures\n").map { page[$0.lowerBound...] } ?? ""
    for entry in SeriesEntry.results where FileManager.default.fileExists(atPath: "\(folder)/\(entry.name).json") {
      reports[entry.name] = try Report(path: "\(folder)/\(entry.name).json")
    }
  }

  package var text: String {
    get throws {
      let verdicts = try Goal.all.map { try $0.verdict(in: reports) }
      func all(_ outcome: Goal.Verdict.Outcome) -> [Goal.Verdict] { verdicts.filter { $0.outcome == outcome } }
      let (met, missed, unconfirmed, unmeasured) = (all(.met), all(.missed), all(.unconfirmed), all(.notMeasured))
      let unmet = missed + unconfirmed + unmeasured
      return """
        # Results

        `make bench-full` measures these figures and writes this page from [goals.json](goals.json) and the reports in \
        [results](results). The [notes at its end](#about-these-figures) are written by hand, and explain the method.

        ## Goals that are not met

        A goal is met when the latest three separate runs meet it, and missed when one of them misses it. A simulated \
        goal needs one run, because every repetition gives the same figure. The results are listed oldest first.

        \(unmet.count) of \(verdicts.count) goals are not met: \(missed.count) missed, \(unconfirmed.count) with too few \
        runs, and \(unmeasured.count) not measured. \
        [What limits the figures](#what-limits-the-figures) has what is known about the causes.

        \(table(unmet))
        ## Goals that are met

        The goals of `make goals` are under [Simulated clusters](#simulated-clusters).

        \(table(met.filter { $0.goal.command == nil }))\(sections(simulated: verdicts.filter { $0.goal.command != nil }))\(notes)
        """
    }
  }

  /// A table of goals, whose titles lead to their measurements.
  private func table(_ verdicts: [Goal.Verdict]) -> String {
    let rows = verdicts.map { verdict in
      let (goal, isSimulated) = (verdict.goal, verdict.goal.command != nil)
      let title = (isSimulated ? "simulated: " : "") + goal.title
      let name = isSimulated ? Goal.simulatedReport : goal.report
      let entry = SeriesEntry.results.first { $0.name == name && reports[$0.name] != nil }
      return [entry.map { "[\(title)](#\(Self.anchor($0.title)))" } ?? title] + verdict.cells.dropFirst()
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

  private static func anchor(_ title: String) -> String {
    title.lowercased().replacing(" ", with: "-").filter { $0.isLetter || $0.isNumber || $0 == "-" }
  }

  private func sections(simulated: [Goal.Verdict]) -> String {
    var (text, title) = ("", "")
    for entry in SeriesEntry.results {
      guard let report = reports[entry.name] else { continue }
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
