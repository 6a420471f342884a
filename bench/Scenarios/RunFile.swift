#if Tools
import ArgumentParser
import Shoal
import ShoalCharts
import ShoalCore
import ShoalSimulator

struct RunFile: SimulatedScenario {
  static let configuration = CommandConfiguration(
    commandName: "run",
    abstract: "Play a scenario of your own, or one that shoal incident wrote: deaths, failovers and time to converge.",
    usage: "shoal-bench run <file> [<options>]",
    discussion: """
      The file has members, network, settings and faults, one to a line. Options override the file.

        members 50
        zones 3
        latency 2ms
        set detection.toleratedFreeze=3s
        at 10s crash 30%
        at 30s cut zone-1 for 20s
        at 90s pause coordinator for 12s
        at 2min restart all every 5s

      Faults are crash, kill, leave, start, restart, pause, freeze, cut, and "lose 20%". They hit named members, a \
      zone, a region, a number or a share of random members, the coordinator, or all. A file has at most 1 MiB, \
      5,000 members and 1,000 faults.
      Example: shoal-bench run incident.txt --set detection.toleratedFreeze=2s,5s --expect 'failovers.max==0'
      """)
  static let metrics: [Metric] = [.deaths, .failovers, .timeToOneView]

  @Argument(help: "The scenario.", transform: ScenarioFile.read)
  var file: ScenarioFile

  @OptionGroup var options: RunOptions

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

  func checkOptions() throws {
    try options.files.checkApart(from: [options.output.json, file.path])
    guard file.names.isEmpty || file.names.count == nodes else {
      throw ValidationError("\(file.path) names its \(file.names.count) members; leave out --nodes")
    }
    guard try members(named: file.voters.names, line: file.voters.line).count <= Quorum.seatLimit else {
      throw file.mistake("name at most \(Quorum.seatLimit) voters", in: file.voters.line)
    }
    guard let late = try file.steps.first(where: { try end(of: $0) > ScenarioFile.timeLimit }) else { return }
    throw file.mistake("the fault ends after more than eight days", in: late.line)
  }

  func configure(_ configuration: inout ShoalCore.CoreConfiguration) {
    guard let voters = try? members(named: file.voters.names, line: 0), !voters.isEmpty,
      !options.settings.contains(where: { $0.text.hasPrefix("coordination.quorum=") })
    else { return }
    configuration.coordination.quorum = .voters(Set(voters))
  }

  private var length: Duration { file.steps.compactMap { try? end(of: $0) }.max() ?? .zero }

  var question: Question {
    .view("The faults of \(file.path)", since: "the end of the faults", length: length / .seconds(1) + 20)
  }

  // MARK: Results

  func finding(in outcome: Outcome) -> String { "\(outcome.convergenceSentence)\n\(consequences(in: outcome))" }

  /// A line for each variant of a sweep, and warnings.
  func remarks(on outcomes: [Outcome]) -> [String] {
    let warning = "This is a reconstruction: its faults and their times are estimated from what members saw."
    let idle = Set(outcomes.flatMap(\.runs).flatMap(\.idleLines)).sorted().map {
      "Line \($0) had no effect in at least one run, because it found no member to hit."
    }
    return idle + (file.isReconstruction ? [warning] : [])
      + (outcomes.count > 1 ? outcomes.map { "\($0.experiment.name): \(consequences(in: $0))" } : [])
  }

  private func consequences(in outcome: Outcome) -> String {
    let byCount = Dictionary(grouping: Dictionary(grouping: outcome.runs.flatMap(\.dead)) { $0 }, by: \.value.count)
    let lists = byCount.sorted { $0.key > $1.key }.map { count, members in
      "\(ChartTextFormatter.names(members.map(\.key).sorted())) dead in \(outcome.share(count))"
    }
    let deaths =
      byCount.values.joined().count > 10
      ? "\(outcome.median(.deaths)) of the \(nodes) members dead in the median run" : lists.joined(separator: "; ")
    let failovers = outcome.runs.count { $0.figures(of: .failovers).max ?? 0 > 0 }
    return (lists.isEmpty ? "No member was declared dead by a majority. " : "A majority declared \(deaths). ")
      + (failovers == 0 ? "There was no failover." : "There was a failover in \(outcome.share(failovers)).")
  }

  // MARK: Members

  /// The simulator's names for members, zones and regions of the file.
  private func members(named names: [String], line: Int) throws -> [String] {
    let topology = options.network.conditions.topology
    let numbers = try names.flatMap { name -> [Int] in
      if let number = file.names.firstIndex(of: name) { return [number] }
      if file.names.isEmpty, name.hasPrefix("node-"), let number = Int(name.dropFirst(5)), (0..<nodes).contains(number)
      {
        return [number]
      }
      let inside = (0..<nodes).filter { number in
        topology.map { $0.tags(at: $0.place(of: number)).values.contains(name) } == true
      }
      guard inside.isEmpty else { return inside }
      let known = file.names.isEmpty ? "node-0 to node-\(nodes - 1)" : ChartTextFormatter.names(file.names)
      throw file.mistake(
        "\(name.prefix(80)) is no member (\(known)), and no zone or region that the lines zones and regions make",
        in: line)
    }
    return Set(numbers).sorted().map { "node-\($0)" }
  }

  private func count(of step: ScenarioFile.Step) throws -> Int {
    let count =
      switch step.targets {
      case .all: nodes
      case .coordinator: 1
      case .share(let share): share > 0 && share <= 1 ? max(1, Int((share * Double(nodes)).rounded())) : 0
      case .count(let count): count
      case .names(let names): try members(named: names, line: step.line).count
      }
    guard (1...nodes).contains(count) else {
      throw file.mistake("a fault hits 1 to \(nodes) members, or up to 100%", in: step.line)
    }
    return count
  }

  private func end(of step: ScenarioFile.Step) throws -> Duration {
    step.time + (step.interval ?? .zero) * (try count(of: step) - 1) + (step.length ?? .zero)
  }

  /// The members that a fault hits now. Random ones are drawn among those that it can hit.
  private func targets(of step: ScenarioFile.Step, in cluster: SimulatedCluster) throws -> [String] {
    let all = (0..<nodes).map { "node-\($0)" }
    switch step.targets {
    case .all: return all
    case .coordinator: return cluster.world.coordinators
    case .names(let names): return try members(named: names, line: step.line)
    case .share, .count:
      return cluster.pick(try count(of: step), among: all.filter { cluster.world.canHit($0, by: step.verb) })
    }
  }

  // MARK: Playing

  func simulate(in cluster: SimulatedCluster) throws -> Samples {
    let (world, settings) = (cluster.world, cluster.plan.configuration)
    try cluster.form(over: .seconds(nodes))
    if settings.coordination.isEnabled { _ = world.run(until: \.hasOneCoordinator, limit: .seconds(60)) }
    cluster.aliases = Dictionary(uniqueKeysWithValues: file.names.enumerated().map { ("node-\($0)", $1) })
    cluster.beginMeasuring()
    var tally = MajorityTally(coordinator: world.coordinators.first)
    world.onEvent = { world, node, event in
      let running = world.admittedCount
      switch event {
      case .coordinatorChanged(let reign): tally.note(node, follows: reign?.name, among: running)
      case .died(let member), .recovered(let member), .joined(let member):
        let others = running - (world.node(named: member.name)?.isAdmitted == true ? 1 : 0)
        tally.note(member.name, isDead: member.status == .dead, at: node, among: others)
      default: break
      }
    }
    let start = world.now
    var samples = Samples()
    for step in file.steps.sorted(by: { $0.time < $1.time }) {
      world.run(to: start + step.time)
      let names = try targets(of: step, in: cluster)
      if !names.contains(where: { world.canHit($0, by: step.verb) }) { samples.idleLines.append(step.line) }
      for (place, group) in (step.interval == nil ? [names] : names.map { [$0] }).enumerated() {
        guard let interval = step.interval, place > 0 else {
          world.apply(step, to: group)
          continue
        }
        world.after(interval * place) { $0.apply(step, to: group) }
      }
    }
    world.run(to: start + length)
    // A member that was about to be declared dead at the end is declared dead within this time.
    let detection = settings.detection
    let calm = max(detection.toleratedPause, detection.isolationPatience, detection.crossRegionTimeout) + .seconds(10)
    let time = cluster.timeToOneView(lasting: calm, limit: SimulatedCluster.limit)
    samples.add(.timeToOneView, world.admittedCount == 0 ? nil : time)
    samples.add(cluster.viewCurve)
    samples.add(.deaths, tally.deaths.count)
    samples.add(.failovers, tally.failovers.count)
    samples.dead = tally.deaths.map { cluster.aliases[$0] ?? $0 }
    return samples
  }
}

extension World {
  fileprivate func runs(_ name: String) -> Bool { [.running, .paused].contains(node(named: name)?.state) }

  fileprivate func canHit(_ name: String, by verb: ScenarioFile.Verb) -> Bool {
    verb == .start ? !runs(name) || node(named: name)?.engine.phase == .leaving : verb == .restart || runs(name)
  }

  fileprivate func apply(_ step: ScenarioFile.Step, to names: [String]) {
    func hold(_ fault: Fault) {
      if let id = begin(fault), let length = step.length { after(length) { $0.end(id) } }
    }
    switch step.verb {
    case .crash: for name in names { crash(name, .power) }
    case .kill: for name in names { crash(name, .process) }
    case .leave: for name in names { leave(name) }
    case .start:
      for name in names where canHit(name, by: .start) { startWhenStopped(name) }
    case .restart: for name in names { if leave(name) { startWhenStopped(name) } else { restart(name, .fresh) } }
    case .pause: hold(.pause(.named(names)))
    case .freeze: hold(.freeze(.named(names)))
    case .cut: if case .all = step.targets, step.interval == nil { hold(.cut(.all)) } else { hold(.split([names])) }
    case .lose:
      if case .all = step.targets, step.interval == nil { return hold(.loss(.all, percent: step.percent)) }
      hold(.loss(.touching(.named(names)), percent: step.percent))
    }
  }

  /// Starts a member's next process once the last one has ended, as a service manager does.
  private func startWhenStopped(_ name: String) {
    if runs(name) { after(.milliseconds(50)) { $0.startWhenStopped(name) } } else { restart(name, .fresh) }
  }
}
#endif
