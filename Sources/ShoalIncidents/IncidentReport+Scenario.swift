import ShoalCharts
import ShoalCore

extension IncidentReport {
  /// Seconds that a picture or a replay shows before the first fault.
  package static let lead = 5.0

  /// The time of the report at which pictures and replays begin.
  package var origin: Double { (causes.first { !$0.fault.isEmpty } ?? causes.first).map { $0.start - Self.lead } ?? 0 }

  /// Whether a replay would have a fault to play.
  package var hasFaults: Bool { causes.contains { !$0.fault.isEmpty } }

  /// The lines of a file for `shoal-bench run`: the cluster, what happened to it, and the faults.
  ///
  /// - Parameter plain: removes control characters from a name.
  package func scenario(plain: (String) -> String = { $0 }) -> [String] {
    func words(_ names: some Sequence<String>) -> String {
      names.map { name in
        let text = plain(name).unicodeScalars.map { "\\\"".unicodeScalars.contains($0) ? "\\\($0)" : "\($0)" }
        return " \"\(text.joined())\""
      }.joined()
    }
    func time(_ seconds: Double) -> String { "\(ChartTextFormatter.plain((seconds * 10).rounded() / 10))s" }
    let workers = record.workers
    let barred = Set((record.processes ?? []).filter { $0.role == "notEligible" }.map(\.name))
    var lines = [
      "reconstruction", "members\(words(names.filter { !workers.contains($0) } + names.filter(workers.contains)))",
    ]
    let roles = [
      ("voters", record.voters), ("servers", workers.isEmpty ? [] : names.filter { !workers.contains($0) }),
      ("not-eligible", names.filter(barred.contains)), ("not-replayed", record.notReplayed),
    ]
    lines += roles.filter { !$1.isEmpty }.map { $0 + words($1) }
    let trips = record.histories.map(\.roundTrip).filter { $0 > 0 }.sorted()
    let latency = trips.isEmpty ? 0.0002 : min(max(trips[trips.count / 2] / 2, 0.000_05), 5)
    lines +=
      ["latency \(Int(latency * 1e6))us", "jitter \(Int(latency * 2e5))us"] + record.settings.map { "set \(plain($0))" }
    if let outage {
      lines += [
        "observed no-coordinator \(time(outage.withoutCoordinator.seconds))",
        "observed no-term \(time(outage.withoutTerm.seconds))",
        "observed deaths\(words(outage.dead))",
        "observed failovers \(outage.failovers.count)", "observed until \(time(until - origin))",
      ]
    }
    for cause in causes {
      let comment = "# \(cause.title): \(cause.evidence)"
      guard !cause.fault.isEmpty else {
        lines.append("# Not played:\(words(cause.members)) at \(time(cause.start - origin))  \(comment)")
        continue
      }
      let ends =
        cause.has(.link)
        ? "\(words(cause.members.prefix(1))) from\(words(cause.members.suffix(1)))" : words(cause.members)
      let details = (cause.details ?? []).filter { ![.link, .slow, .delay, .disk, .other].contains($0) }.map {
        " \($0.rawValue)"
      }
      .joined()
      let length = cause.end.map { " for \(time(max(0.1, $0 - cause.start)))" } ?? ""
      lines.append(
        "at \(time(cause.start - origin)) \(cause.fault)\(cause.members.isEmpty ? " all" : ends)\(details)\(length)  \(comment)"
      )
    }
    return lines
  }
}
