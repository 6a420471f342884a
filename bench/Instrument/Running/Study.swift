#if Bench
import ArgumentParser
import ShoalCharts
import ShoalIncidents
import Synchronization

/// Runs the experiments of one command line, and shows their results: in the terminal, and in the files asked for.
struct Study: Sendable {
  private let experiments: [Experiment]
  private let words: [String]

  /// - Parameter experiments: one experiment, or the variants of a sweep.
  init(_ experiments: [Experiment], words: [String]) {
    self.experiments = experiments
    self.words = words
  }

  private var scenario: any BenchScenario { experiments[0].scenario }
  private var isSweep: Bool { experiments.count > 1 }

  /// What happens in all experiments.
  private var title: String {
    experiments.allSatisfy { $0.scenario.question.event == scenario.question.event }
      ? scenario.question.event : "Variants of the scenario \(type(of: scenario).name)"
  }

  /// The members, network, settings and runs that all experiments have in common.
  private var setting: String {
    let common = experiments[0].facts.filter { fact in experiments.allSatisfy { $0.facts.contains(fact) } }
    return (common + (isSweep ? ["\(experiments.count) variants"] : [])).joined(separator: ", ")
  }

  /// The finished variants, and why the others have no result.
  private final class Results: Sendable {
    let state = Mutex<(outcomes: [Outcome], failures: [String], isShown: Bool)>(([], [], false))

    /// Returns the results to the first caller alone, since a signal may come while they are shown.
    func take() -> (outcomes: [Outcome], failures: [String])? {
      state.withLock { exchange(&$0.isShown, with: true) ? nil : ($0.outcomes, $0.failures) }
    }
  }

  private func show(_ text: String) {
    let options = scenario.options
    if (options.files.paths + [options.output.json]).contains("-") { Terminal.note(text) } else { Terminal.say(text) }
  }

  func run() throws {
    let files = scenario.options.files
    try scenario.options.output.begin()
    try files.begin()
    let check = try (scenario as? RunFile).flatMap(ReplayCheck.init)
    if let check { show("\(check.sentence)\n") }
    show("\(title): \(setting)\n")
    let results = Results()
    if isSweep {
      Children.atInterrupt {
        guard let (outcomes, failures) = results.take() else { return }
        let note = "Interrupted after \(outcomes.count + failures.count) of \(experiments.count) variants."
        guard !outcomes.isEmpty else { return Terminal.note(note) }
        try? present(outcomes, failures: failures + [note], check: check)
      }
    }
    let work = experiments.map(\.work)
    for (place, experiment) in experiments.enumerated() {
      let label = isSweep ? "variant \(place + 1) of \(experiments.count): " : ""
      let later = work.dropFirst(place + 1).reduce(0, +) / work[place]
      do {
        var outcome = try experiment.play(label: label, isRecording: !isSweep && files.html != nil, later: later)
        if (scenario as? RunFile)?.file.observed != nil { outcome.report.reproduced = check?.isReproduced }
        results.state.withLock { $0.outcomes.append(outcome) }
      } catch let failure as StepFailure where isSweep {
        results.state.withLock { $0.failures.append("\(experiment.name) has no result. \(failure)") }
      }
    }
    // After a signal, its handler shows the results and ends the process.
    guard let (outcomes, failures) = results.take() else { return Children.awaitEnd() }
    guard !outcomes.isEmpty else { throw StepFailure(failures.joined(separator: "\n")) }
    try present(outcomes, failures: failures, check: check)
  }

  private func present(_ outcomes: [Outcome], failures: [String], check: ReplayCheck?) throws {
    let (output, files, replay) = (scenario.options.output, scenario.options.files, scenario as? RunFile)
    let givesAdvice = check?.isReproduced != false
    var chart = scenario.question.chart
    chart.lines = outcomes.map(\.line)
    let comparison = Comparison(outcomes.map { ($0.experiment.name, $0.report) })
    let rows = isSweep ? comparison.rows : outcomes[0].report.estimatedRows
    let outages = outcomes.compactMap { outcome in
      replay.map {
        isSweep
          ? "\(outcome.experiment.name): \($0.outage(in: outcome)) \($0.consequences(in: outcome))"
          : $0.outage(in: outcome)
      }
    }
    let ranked =
      replay == nil
      ? scenario.question.metric : outcomes.allSatisfy { $0.runs[0].has(.noCoordinator) } ? .noCoordinator : .wrongViews
    var finding = isSweep ? comparison.finding(about: ranked) : scenario.finding(in: outcomes[0])
    if !givesAdvice { finding = "These figures are not those of the incident, since the replay does not reproduce it." }
    var remarks = failures + outcomes.flatMap(\.report.remarks) + (replay?.idleLines(in: outcomes) ?? [])
    if givesAdvice { remarks += comparison.remarks + idleSettings(comparison, ranked) }
    let table =
      isSweep ? ChartTextFormatter.table(rows, leftAligned: [1, rows[0].count - 1]) : outcomes[0].report.table
    let paths =
      !givesAdvice
      ? []
      : isSweep
        ? outcomes.enumerated().map { ("median of \(Chart.letter(ofLine: $0))", $1.paths[0].phases) }
        : outcomes[0].paths
    if !outages.isEmpty, givesAdvice { show(outages.joined(separator: "\n") + "\n") }
    show(([chart.text, table] + [Phase.table(of: paths)].compactMap(\.self)).joined(separator: "\n\n") + "\n")

    var compared = outcomes
    if wantsClassic, givesAdvice {
      do {
        compared.append(try experiments[0].classic.play(label: "classic SWIM, for comparison: "))
        chart.lines.append(compared[1].line)
        let outage = replay.map { "\($0.outage(in: compared[1])) " } ?? ""
        remarks.insert("Classic SWIM, for comparison. \(outage)\(scenario.finding(in: compared[1]))", at: 0)
        if paths[0].phases.contains(where: { $0.setting == "detection.toleratedFreeze" }) {
          compared.append(try experiments[0].patient.play(label: "with the timeout of classic SWIM: "))
          let (timeout, time) = (
            try compared[1].experiment.suspicionTimeout, compared[2].median(scenario.question.metric)
          )
          remarks.insert(
            "With the suspicion timeout of classic SWIM, \(Quantity.text(timeout)), Shoal's median is \(time).", at: 1)
        }
      } catch let failure as StepFailure { remarks.append("Classic SWIM has no curve here. \(failure)") }
    }
    let terms = try Self.terms(of: compared)
    if let terms { show(ChartTextFormatter.table(terms) + "\n") }
    show((remarks + [finding]).joined(separator: "\n"))
    try files.write(
      page: {
        var page = HTMLReportPage(
          title: title, setting: setting,
          findings: [check?.sentence].compactMap(\.self) + (givesAdvice ? outages : []) + [finding] + remarks,
          chart: chart,
          command: words.withoutFiles.shellCommand)
        page.tables = [HTMLReportPage.Table("Figures", rows: MetricTitle.explain(rows))]
        if !isSweep, let play = outcomes[0].runs[0].play {
          page.timeline = play.timeline(scenario.runs > 1 ? "Timeline of the first run" : "Timeline")
        }
        page.waterfalls = paths.map(Phase.waterfall)
        outcomes[0].slowest?.illustrate(&page, scenario.question, runs: scenario.runs)
        if let terms { page.details.insert(HTMLReportPage.Table("Timeouts and traffic", rows: terms), at: 0) }
        if outcomes[0].curves[0].count > 1 {
          page.runNote += " The tree follows its slowest \(scenario.question.sample)."
        }
        return page
      }, image: { chart.svg(subtitle: "\(title): \(setting)") },
      samples: {
        let head = "variant,seed,sample,known,members,\(chart.unit == "s" ? "seconds" : "bytes_per_second")\n"
        return head + outcomes.flatMap(\.sampleRows).joined()
      })
    try output.conclude(outcomes.map(\.report), asList: isSweep, metrics: scenario.metrics)
    if !failures.isEmpty { throw ExitCode(1) }
  }

  /// The timeouts and the traffic behind a comparison with classic SWIM; nil for other results.
  private static func terms(of outcomes: [Outcome]) throws -> [[String]]? {
    guard Set(outcomes.map { $0.report.preset == PresetName.classic.rawValue }).count == 2,
      outcomes.allSatisfy({ $0.runs[0].has(.meanTraffic) })
    else { return nil }
    let metric = outcomes[0].experiment.scenario.question.metric
    return [["median", metric.name, "suspicion timeout", "traffic of a member", "busiest member sent"]]
      + (try outcomes.map {
        [$0.experiment.name, $0.median(metric), Quantity.text(try $0.experiment.suspicionTimeout)]
          + [$0.median(.meanTraffic), $0.median(.busiestBytes)]
      })
  }

  /// Says why settings have no effect: those that no scenario uses, and those whose values all give one result.
  private func idleSettings(_ comparison: Comparison, _ metric: Metric) -> [String] {
    let given = Set(experiments.flatMap { $0.scenario.options.settings.map(\.text) })
    let values = Dictionary(grouping: given) { String($0.prefix { $0 != "=" }) }
    let areEqual = scenario.metrics.allSatisfy(comparison.areEqual)
    return values.keys.sorted().filter { $0.hasPrefix("messaging.") || areEqual && values[$0]?.count != 1 }.map {
      "\($0) does not change \(metric.name) here, because \(SettingChange.reasonForNoEffect(of: $0))."
    }
  }

  /// Whether a picture is asked for that shows classic SWIM beside the only experiment.
  private var wantsClassic: Bool {
    let options = scenario.options
    return !isSweep && (options.files.html ?? options.files.svg) != nil && !options.noClassic
      && options.preset != .classic && options.transport == .simulated
  }
}
#endif
