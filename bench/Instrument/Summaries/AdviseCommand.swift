#if Bench
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalSimulator

struct AdviseCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "advise",
    abstract: "Try a few settings on your network, and recommend one.",
    discussion: """
      Under each setting the cluster idles, up to ten machines freeze one after the other, then one crashes, and then \
      the coordinator. A setting is safe if it tolerates the freeze and no healthy member is declared dead. Of the safe \
      settings within --traffic, the one with the shortest time without a coordinator is recommended, or else the safe \
      one with the least traffic. Exits 1 when none is safe.
      Example: shoal-bench advise --nodes 500 --latency 40ms --loss 0.02 --quorum 3
      """)

  @Option(
    name: [.long, .customLong("members")], parsing: .unconditional,
    help: "How many members: one number, since advise compares settings only.")
  var nodes = 100

  @OptionGroup var network: NetworkOptions

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp(
      "The longest stall of a healthy machine or its link, as in a live migration: 100ms to 1min. Default: 2s.",
      valueName: "time"), transform: Quantity.duration)
  var freeze: Duration?

  @Option(parsing: .unconditional, help: "How many bytes a second an idle member may send.")
  var traffic = 500

  @Option(help: "Random seed of the first run. Later runs use the following seeds.")
  var seed: UInt64 = 1

  @Option(parsing: .unconditional, help: "How many runs of each setting. Default: 3 to 20, fewer for more nodes.")
  var runs: Int?

  @Option(parsing: .unconditional, help: "Number of voters, 3 to 31. Default: those of --config, or no quorum.")
  var quorum: Int?

  @Option(
    help: ArgumentHelp(
      "The configuration file of an agent. Its settings are tried too, and all others keep its quorum and lease.",
      valueName: "file"), transform: AgentFile.init)
  var config: AgentFile?

  /// Settings that both an agent's file and a Swift program can give.
  private struct Candidate: Hashable {
    let preset: PresetName
    let toleratedFreeze: Duration
    /// The path of the agent's file, if the candidate stands for that file as it is.
    var file: String?

    private var detection: FailureDetectionConfiguration { preset.configuration.detection }
    /// A pause is tolerated at least as long as a freeze, and as by default.
    private var toleratedPause: Duration {
      max(toleratedFreeze, detection.toleratedPause, CoreConfiguration.lan.detection.toleratedPause)
    }
    private static func seconds(_ time: Duration) -> String { ChartTextFormatter.plain(time / .seconds(1)) }
    /// The tolerances that differ from the preset's, each with its name in Swift and in an agent's file.
    private var changes: [(name: String, option: String, seconds: String)] {
      [
        ("toleratedFreeze", "tolerated-freeze", toleratedFreeze, detection.toleratedFreeze),
        ("toleratedPause", "tolerated-pause", toleratedPause, detection.toleratedPause),
      ].filter { $0.2 != $0.3 }.map { ($0.0, $0.1, Self.seconds($0.2)) }
    }

    var name: String { file ?? "preset \(preset), tolerated freeze \(Self.seconds(toleratedFreeze)) s" }
    var words: [String] {
      let times = [("toleratedFreeze", toleratedFreeze), ("toleratedPause", toleratedPause)]
      return file != nil
        ? [] : ["--preset", preset.rawValue] + times.flatMap { ["--set", "detection.\($0)=\(Self.seconds($1))s"] }
    }
    var yaml: [String] { ["preset: \(preset)"] + changes.map { "\($0.option): \($0.seconds)" } }
    var swift: [String] {
      ["var configuration = MeshConfiguration(name: name, key: key, seeds: seeds, preset: .\(preset))"]
        + changes.map { "configuration.detection.\($0.name) = .seconds(\($0.seconds))" }
    }
  }

  /// What one candidate has achieved.
  private struct Result {
    let candidate: Candidate
    let report: Report

    var detection: Double { report.figures(.deadEverywhere).p50 ?? .infinity }
    func median(_ metric: Metric) -> (value: String, error: String?) {
      report.figures(metric).median(byRun: report.byRun?[metric.name])
    }
    var outage: Double { report.figures(.noCoordinator).p50 ?? .infinity }
    var traffic: Double { report.figures(.bytesPerNodeSecond).mean ?? .infinity }
    var falseDeaths: Int { Int(((report.figures(.falseDeaths).mean ?? 0) * Double(report.runs)).rounded()) }
  }

  /// Times without a coordinator that differ by at most this factor count as equal. The faster detection then wins.
  private static let equalOutages = 1.2

  private var longestFreeze: Duration { freeze ?? CoreConfiguration.lan.detection.toleratedFreeze }
  private var runCount: Int { runs ?? min(20, max(3, 3_000 / max(1, nodes))) }

  private var candidates: [Candidate] {
    let presets = [PresetName.lan, .wan].map { ($0, $0.configuration.detection.toleratedFreeze) }
    let fitted: [(PresetName, Duration)] = [
      (.local, longestFreeze), (.lan, longestFreeze / 2), (.lan, longestFreeze), (.lan, longestFreeze * 2),
      (.wan, max(presets[1].1, longestFreeze * 2)),
    ]
    // The preset for one machine would take most answers of a slow network for lost.
    let conditions = network.conditions
    let isNear =
      conditions.topology?.regionLatencies == nil
      && (conditions.latency + conditions.jitter) * 4 < CoreConfiguration.local.detection.probeTimeout
    let all = (fitted + presets).filter { $0.0 != .local || isNear }.map {
      Candidate(preset: $0, toleratedFreeze: min(.seconds(60), max(.milliseconds(100), $1)))
    }
    let own = config.flatMap { file in
      (try? file.settings(preset: nil)).map {
        Candidate(preset: $0.preset, toleratedFreeze: $0.configuration.detection.toleratedFreeze, file: file.path)
      }
    }
    return [own].compactMap(\.self)
      + Set(all).sorted { ($0.toleratedFreeze, $1.preset.rawValue) < ($1.toleratedFreeze, $0.preset.rawValue) }
  }

  func validate() throws {
    try check("--freeze", longestFreeze / .seconds(1), in: 0.1...60, " seconds")
    try check("--traffic", traffic, in: 1...1_000_000)
    if let quorum { try check("--quorum", quorum, in: 3...max(3, min(nodes, Quorum.seatLimit))) }
    _ = try config?.settings(preset: nil)
    do { _ = try experiment(candidates[0]) } catch { throw ValidationError(Trial.message(for: error)) }
  }

  private func experiment(_ candidate: Candidate) throws -> Experiment {
    let words = ["--nodes", "\(nodes)", "--runs", "\(runCount)", "--seed", "\(seed)"] + candidate.words
    let voters = quorum.map { ["--set", "coordination.quorum=expectedSize:\($0)"] } ?? []
    var trial = try Trial.parse(words + voters + ["--freeze", "\(longestFreeze / .seconds(1))"])
    (trial.options.network, trial.options.config) = (network, config)
    try trial.validate()
    return Experiment(trial, words: [])
  }

  @OptionGroup var file: ReportFile

  func run() throws {
    try file.begin()
    let facts =
      network.facts + (config == nil ? [] : try experiment(candidates[0]).scenario.options.settingFacts.prefix(1))
      + (quorum.map { ["\($0) voters"] } ?? []) + [
        "freezes of \(Quantity.text(longestFreeze))", "\(ChartTextFormatter.count(runCount, "run")) each",
      ]
    file.say(
      "Settings for \(ChartTextFormatter.count(nodes, "simulated member")): \(facts.joined(separator: ", "))\n")
    var rows = [["setting", "no coordinator", "±", "detection", "±", "worst", "false deaths", "idle traffic"]]
    var (results, failures) = ([Result](), [StepFailure]())
    let work = try candidates.map { try experiment($0).work }
    for (place, candidate) in candidates.enumerated() {
      do {
        let later = work.dropFirst(place + 1).reduce(0, +) / work[place]
        let label = "setting \(place + 1) of \(candidates.count): "
        let report = try experiment(candidate).play(label: label, later: later).report
        let (result, detection) = (Result(candidate: candidate, report: report), report.figures(.deadEverywhere))
        results.append(result)
        let medians = [Metric.noCoordinator, .deadEverywhere].map(result.median).flatMap {
          [$0.value, $0.error ?? "-"]
        }
        rows.append(
          [candidate.name] + medians + [
            ChartTextFormatter.figure(detection.max, unit: "s"),
            "\(result.falseDeaths)", ChartTextFormatter.figure(result.traffic, unit: "B/s"),
          ])
      } catch let failure as StepFailure {
        failures.append(failure)
        rows.append([candidate.name, "no stable cluster"])
      }
    }
    file.say(ChartTextFormatter.table(rows))
    if let path = file.json { try Terminal.write(Report.json(of: results.map(\.report)), to: path) }
    if results.isEmpty, let failure = failures.last {
      throw StepFailure("No setting gives a stable cluster. \(failure)")
    }
    file.say(
      "\nThe times are medians after a silent crash: of the coordinator until most members follow the next one, and of "
        + "another member until all know. False deaths are those of all runs.\n"
    )
    guard let best = choose(from: results) else {
      throw StepFailure(
        "No setting is safe on this network. Try longer times: shoal-bench detect --preset wan --set detection.toleratedFreeze=30s "
          + "--set detection.toleratedPause=60s, with your options for the network.")
    }
    let isDefault = best.candidate.yaml == ["preset: lan"] && best.candidate.file == nil
    if best.traffic > Double(traffic) {
      file.say(
        "No safe setting stays within --traffic \(traffic). The one with the least traffic needs "
          + "\(ChartTextFormatter.figure(best.traffic, unit: "B/s")).")
    }
    file.say(
      "Recommended: \(best.candidate.name)\(isDefault ? ", which is the default" : ""). When the coordinator crashes, there is "
        + "none for \(best.median(.noCoordinator).value). All members know of a crash after "
        + "\(best.median(.deadEverywhere).value), and no healthy member was declared dead.")
    guard best.candidate.file == nil else { return }
    if let config { file.say("Replace the preset and both tolerances in \(config.path), and keep the rest.") }
    let yaml = best.candidate.yaml + (quorum.map { ["expected-size: \($0)"] } ?? [])
    let swift =
      best.candidate.swift + (quorum.map { ["configuration.coordination.quorum = .expectedSize(\($0))"] } ?? [])
    for (title, lines) in [("agent.yaml", yaml), ("Swift", swift)] {
      file.say("\nIn \(title):\n" + lines.map { "  \($0)" }.joined(separator: "\n"))
    }
  }

  private func choose(from results: [Result]) -> Result? {
    let safe = results.filter { result in
      result.candidate.toleratedFreeze >= longestFreeze && result.falseDeaths == 0
        && result.report.figures(.deadEverywhere).max != nil
    }
    let affordable = safe.filter { $0.traffic <= Double(traffic) }
    let shortest = affordable.map(\.outage).min() ?? 0
    return affordable.filter { $0.outage <= Self.equalOutages * shortest }.min { $0.detection < $1.detection }
      ?? safe.min { $0.traffic < $1.traffic }
  }
}

/// The scenario by which `advise` judges a setting.
private struct Trial: SimulatedScenario {
  static let metrics: [Metric] = [.noCoordinator, .deadEverywhere, .falseDeaths, .bytesPerNodeSecond]
  static let minimumNodes = 3

  @OptionGroup var options: RunOptions
  /// For how many seconds each machine freezes.
  @Option var freeze: Double

  private static let idleSeconds = 10

  var question: Question { .death("Machines freeze, and one crashes", length: 30 + 3 * freeze) }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let world = cluster.world
    try cluster.form()
    // A quorum still moves its votes while the members are new.
    if cluster.plan.configuration.coordination.quorum != .none { cluster.run(for: .seconds(60)) }
    cluster.beginMeasuring()
    var samples = Samples()
    let before = cluster.sent()
    cluster.run(for: .seconds(Self.idleSeconds))
    samples.add(cluster.sent().since(before), nodes: cluster.plan.nodes, seconds: Self.idleSeconds)
    for name in cluster.pick(min(10, max(1, cluster.plan.nodes / 5))) {
      world.schedule([.from(world.now, for: .seconds(freeze), .freeze(.named([name])))])
      cluster.run(for: cluster.drawDuration(below: .seconds(2)))
    }
    cluster.run(for: .seconds(freeze + 5))
    guard cluster.timeToOneView(lasting: .zero, limit: .seconds(60)) != nil,
      let victim = cluster.pick(1, besides: Set(world.coordinators)).first
    else {
      throw StepFailure("The members did not converge after the freezes.")
    }
    cluster.crash(victim, .mute)
    samples.add(.deadEverywhere, cluster.waitUntilGone(victim, limit: .seconds(300)))
    samples.add(.falseDeaths, cluster.falseDeaths())
    // The member returns first, since it may be a voter.
    world.restart(victim, .fresh)
    samples.add(.noCoordinator, timeWithoutCoordinator(in: cluster))
    return samples
  }

  /// Crashes the coordinator of a settled cluster, and returns the time until most members follow the next one.
  private func timeWithoutCoordinator(in cluster: SimulatedCluster) -> Duration? {
    let world = cluster.world
    guard world.run(until: { $0.isOneView && $0.hasOneCoordinator }, limit: .seconds(120)) != nil else { return nil }
    cluster.run(for: .seconds(5) + cluster.drawDuration(below: cluster.plan.configuration.detection.probeInterval))
    for name in world.coordinators { world.crash(name, .power) }
    return world.run(until: \.mostFollowACoordinator, limit: .seconds(300))
  }
}
#endif
