#if Tools
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalSimulator

struct AdviseCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "advise",
    abstract: "Try a few settings on your network, and recommend one.",
    discussion: """
      Under each setting the cluster idles, up to ten machines freeze one after the other, and then one crashes. A setting is safe if it
      tolerates the freeze and no healthy member is declared dead. The fastest safe setting within --traffic is recommended, or else the safe
      one with the least traffic. Exits 1 when none is safe.
      Example: shoal-bench advise --nodes 500 --latency 40ms --loss 0.02
      """)

  @Option(parsing: .unconditional, help: "How many nodes: one number, since advise compares settings only.")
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

  /// Settings that both an agent's file and a Swift program can give.
  private struct Candidate: Hashable {
    let preset: PresetName
    let toleratedFreeze: Duration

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

    var name: String { "preset \(preset), tolerated freeze \(Self.seconds(toleratedFreeze)) s" }
    var words: [String] {
      ["--preset", preset.rawValue] + changes.flatMap { ["--set", "detection.\($0.name)=\($0.seconds)s"] }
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
    var traffic: Double { report.figures(.bytesPerNodeSecond).mean ?? .infinity }
    var falseDeaths: Int { Int(((report.figures(.falseDeaths).mean ?? 0) * Double(report.runs)).rounded()) }
  }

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
    return Set(all).sorted { ($0.toleratedFreeze, $1.preset.rawValue) < ($1.toleratedFreeze, $0.preset.rawValue) }
  }

  func validate() throws {
    try check("--freeze", longestFreeze / .seconds(1), in: 0.1...60, " seconds")
    try check("--traffic", traffic, in: 1...1_000_000)
    do { _ = try experiment(candidates[0]) } catch { throw ValidationError(Trial.message(for: error)) }
  }

  private func experiment(_ candidate: Candidate) throws -> Experiment {
    let words = ["--nodes", "\(nodes)", "--runs", "\(runCount)", "--seed", "\(seed)"] + candidate.words
    var trial = try Trial.parse(words + ["--freeze", "\(longestFreeze / .seconds(1))"])
    trial.options.network = network
    return Experiment(trial, words: [])
  }

  @OptionGroup var file: ReportFile

  func run() throws {
    try file.begin()
    let facts =
      network.facts + [
        "freezes of \(Quantity.text(longestFreeze))", "\(ChartTextFormatter.count(runCount, "run")) each",
      ]
    file.say(
      "Settings for \(ChartTextFormatter.count(nodes, "simulated member")): \(facts.joined(separator: ", "))\n")
    var rows = [["setting", "detection", "worst", "false deaths", "idle traffic"]]
    var (results, failures) = ([Result](), [StepFailure]())
    for (place, candidate) in candidates.enumerated() {
      do {
        let report = try experiment(candidate).run(label: "setting \(place + 1) of \(candidates.count): ")
        let (result, detection) = (Result(candidate: candidate, report: report), report.figures(.deadEverywhere))
        results.append(result)
        rows.append([
          candidate.name, ChartTextFormatter.figure(detection.p50, unit: "s"),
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
      "\nDetection is the median time from a silent crash until all members know. False deaths are those of all runs.\n"
    )
    guard let best = choose(from: results) else {
      throw StepFailure(
        "No setting is safe on this network. Try longer times: shoal-bench detect --preset wan --set detection.toleratedFreeze=30s "
          + "--set detection.toleratedPause=60s, with your options for the network.")
    }
    let isDefault = best.candidate.yaml == ["preset: lan"]
    if best.traffic > Double(traffic) {
      file.say(
        "No safe setting stays within --traffic \(traffic). The one with the least traffic needs "
          + "\(ChartTextFormatter.figure(best.traffic, unit: "B/s")).")
    }
    file.say(
      "Recommended: \(best.candidate.name)\(isDefault ? ", which is the default" : ""). All members know of a crash after "
        + "\(ChartTextFormatter.figure(best.detection, unit: "s")), and no healthy member was declared dead.")
    for (title, lines) in [("agent.yaml", best.candidate.yaml), ("Swift", best.candidate.swift)] {
      file.say("\nIn \(title):\n" + lines.map { "  \($0)" }.joined(separator: "\n"))
    }
  }

  private func choose(from results: [Result]) -> Result? {
    let safe = results.filter { result in
      result.candidate.toleratedFreeze >= longestFreeze && result.falseDeaths == 0
        && result.report.figures(.deadEverywhere).max != nil
    }
    return safe.filter { $0.traffic <= Double(traffic) }.min { $0.detection < $1.detection }
      ?? safe.min { $0.traffic < $1.traffic }
  }
}

/// The scenario by which `advise` judges a setting.
private struct Trial: SimulatedScenario {
  static let metrics: [Metric] = [.deadEverywhere, .falseDeaths, .bytesPerNodeSecond]
  static let minimumNodes = 3

  @OptionGroup var options: RunOptions
  /// For how many seconds each machine freezes.
  @Option var freeze: Double

  private static let idleSeconds = 10

  var question: Question { .death("Machines freeze, and one crashes", length: 30 + 3 * freeze) }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let world = cluster.world
    try cluster.form()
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
    guard cluster.timeToOneView(lasting: .zero, limit: .seconds(60)) != nil, let victim = cluster.pick(1).first else {
      throw StepFailure("The members did not converge after the freezes.")
    }
    cluster.crash(victim, .mute)
    samples.add(.deadEverywhere, cluster.waitUntilGone(victim, limit: .seconds(300)))
    samples.add(.falseDeaths, cluster.falseDeaths())
    return samples
  }
}
#endif
