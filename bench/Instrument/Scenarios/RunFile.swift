#if Bench
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalIncidents
import ShoalSimulator

struct RunFile: SimulatedScenario {
  static let configuration = CommandConfiguration(
    commandName: "run",
    abstract: "Play your own scenario, or a file from shoal incident: the outage, deaths and failovers.",
    usage: "shoal-bench run <file> [<options>]",
    discussion: """
      The file has members, network, settings and faults, one to a line. Options override the file.

        members 50
        servers 3
        zones 3
        updates 20
        latency 2ms
        set detection.toleratedFreeze=3s
        at 10s crash 30% of workers
        at 30s cut zone-1 for 20s
        at 90s pause coordinator for 12s
        at 2min restart all every 5s

      Faults are crash, kill, leave, start, restart, join, pause, freeze, "slow 80ms", cut, "lose 20%", \
      "delay 50ms", fill-disk and wrong-key. They hit named members, a zone, a region, servers, workers, a number or a share of random members \
      or of such a group, the coordinator, or all. A cut can be inbound, outbound, udp, tcp, rejecting, separately, or "from" other members. \
      "repeat 5 every 10s" repeats a line. A file has at most 1 MiB, 5,000 members and 1,000 faults.
      Example: shoal-bench run incident.txt --set detection.toleratedFreeze=2s,5s --expect 'no_coordinator.max<=3s'
      """)
  static let metrics: [Metric] = [
    .noCoordinator, .overlap, .wrongViews, .deaths, .failovers, .timeToOneView, .t50, .t99, .t100, .meanTraffic,
  ]

  @Argument(help: "The scenario.", transform: ScenarioFile.read)
  var file: ScenarioFile

  @OptionGroup var options: RunOptions
  @OptionGroup var load: SteadyUpdates.Options

  /// Puts the options of a scenario's file before those of a command line of `run`, which so override them.
  static func withOptionsOfFile(_ words: [String]) throws -> [String] {
    guard words.first == name, words.count > 1, !words.contains("--help"), !words.contains("-h") else { return words }
    guard !words[1].hasPrefix("-") else { throw ValidationError("name the file first: shoal-bench run FILE [OPTIONS]") }
    let given = words.dropFirst(2)
    let hasOwnSettings = given.contains { $0.hasPrefix("--config") || $0.hasPrefix("--preset") }
    let options = try ScenarioFile.read(words[1]).options.filter { option in
      guard !hasOwnSettings else { return option.name != "set" && option.name != "preset" }
      return option.name != "set" || !given.contains { $0.contains("\(option.value.prefix { $0 != "=" })=") }
    }
    return words.prefix(2) + options.flatMap { ["--\($0.name)", $0.value] } + words.dropFirst(2)
  }

  private var cast: ScenarioCast {
    get throws { try ScenarioCast(file, nodes: nodes, topology: options.network.conditions.topology) }
  }

  func checkOptions() throws {
    try options.files.checkApart(from: [options.output.json, file.path])
    guard try cast.length / .seconds(1) * Double(load.updates) <= Double(SteadyUpdates.limit) else {
      throw ValidationError(
        "\(file.path) would play more than \(ChartTextFormatter.grouped(SteadyUpdates.limit)) updates; lower their rate, or end the faults sooner"
      )
    }
  }

  func configure(_ configuration: inout ShoalCore.CoreConfiguration) {
    guard let cast = try? cast, !options.settings.contains(where: { $0.text.hasPrefix("coordination.quorum=") })
    else { return }
    if !cast.voters.isEmpty {
      configuration.coordination.quorum = .voters(cast.voters)
    } else if let servers = cast.servers, configuration.coordination.quorum == .none, !file.isReconstruction {
      // An agent refuses to be a server without a quorum. A reconstruction has the real cluster's settings.
      configuration.coordination.quorum = .expectedSize(min(servers.count, Quorum.seatLimit))
    }
  }

  var question: Question {
    let length = ((try? cast.length) ?? .zero) + ((try? options.configuration) ?? .lan).calm
    let background = load.updates > 0 ? " amid \(ChartTextFormatter.count(load.updates, "update")) a second" : ""
    return .view(
      "The faults of \(file.path)\(background)", since: "the end of the faults", length: length / .seconds(1))
  }

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let (cast, calm) = (try cast, cluster.plan.configuration.calm)
    let play = try ScenarioPlay(cast, in: cluster)
    var samples = Samples()
    if load.updates > 0 {
      let updates = SteadyUpdates(perSecond: load.updates, for: cast.length + calm, in: cluster)
      try play.playFaults()
      let (time, curve) = play.converge(amid: updates)
      samples.add(.timeToOneView, time)
      samples.add(curve)
      updates.report(to: &samples)
    } else {
      try play.playFaults()
      let time = cluster.timeToOneView(lasting: calm, limit: SimulatedCluster.limit)
      samples.add(.timeToOneView, cluster.world.admittedCount == 0 ? nil : time)
      samples.add(cluster.viewCurve)
    }
    play.awaitCoordinator()
    let result = play.result
    samples.play = result
    if cluster.plan.configuration.coordination.isEnabled {
      samples.add(.noCoordinator, result.outage.withoutCoordinator.seconds)
      samples.add(.overlap, result.outage.withTwoCoordinators.seconds)
    }
    samples.add(.wrongViews, result.outage.wrongViews.seconds)
    samples.add(.deaths, result.outage.dead.count)
    samples.add(.failovers, result.outage.failovers.count)
    return samples
  }

  // MARK: Results

  func finding(in outcome: Outcome) -> String { "\(outcome.convergenceSentence)\n\(consequences(in: outcome))" }

  /// The times without a coordinator, with two, and with wrong views, in the median run.
  func outage(in outcome: Outcome) -> String {
    let views = "Most member lists were wrong for \(outcome.median(.wrongViews))."
    guard outcome.runs[0].has(.noCoordinator) else { return views }
    let plays = outcome.runs.compactMap(\.play)
    let lasting = plays.count { $0.outage.withoutCoordinator.last?.end == $0.seconds }
    let doubled = plays.map(\.outage.withTwoCoordinators.seconds).filter { $0 > 0 }
    return "There was no acting coordinator for \(outcome.median(.noCoordinator))"
      + (lasting > 0 ? ", and still none at the end of \(outcome.share(lasting)). " : ". ")
      + (doubled.max().map {
        "There were two for up to \(ChartTextFormatter.tenths($0)) in \(outcome.share(doubled.count)). "
      } ?? "")
      + views
  }

  /// Says which lines had no effect: settings that an option has replaced, and faults that have found no member.
  func idleLines(in outcomes: [Outcome]) -> [String] {
    let used = Set(options.settings.map { $0.text.prefix { $0 != "=" } })
    let dropped = file.options.filter { $0.name == "set" && !used.contains($0.value.prefix { $0 != "=" }) }
    return dropped.map {
      "Line \($0.line) had no effect, because --preset or --config replaces it. To keep it, add --set \($0.value)."
    }
      + Set(outcomes.flatMap(\.runs).compactMap(\.play).flatMap(\.idleLines)).sorted().map {
        "Line \($0) had no effect in at least one run, because it found no member to hit."
      }
  }

  func consequences(in outcome: Outcome) -> String {
    let dead = outcome.runs.compactMap(\.play).flatMap(\.outage.dead)
    let byCount = Dictionary(grouping: Dictionary(grouping: dead) { $0 }, by: \.value.count)
    let lists = byCount.sorted { $0.key > $1.key }.map { count, members in
      "\(ChartTextFormatter.names(members.map(\.key).sorted())) dead in \(outcome.share(count))"
    }
    let deaths =
      byCount.values.joined().count > 10
      ? "\(outcome.median(.deaths)) of the \(nodes) members dead in the median run" : lists.joined(separator: "; ")
    let failovers = outcome.runs.count { $0.figures(of: .failovers).max ?? 0 > 0 }
    let succession =
      failovers == 0 ? " There was no failover." : " There was a failover in \(outcome.share(failovers))."
    return (lists.isEmpty ? "No member was declared dead by a majority." : "A majority declared \(deaths).")
      + (outcome.runs[0].has(.noCoordinator) ? succession : "")
  }
}

extension ShoalCore.CoreConfiguration {
  /// A member that was about to be declared dead at the end of the faults is declared dead within this time.
  var calm: Duration {
    max(detection.toleratedPause, detection.isolationPatience, detection.crossRegionTimeout) + .seconds(10)
  }
}
#endif
