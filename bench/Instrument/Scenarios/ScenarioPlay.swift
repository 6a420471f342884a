#if Bench
import ShoalCharts
import ShoalCore
import ShoalIncidents
import ShoalSimulator

/// Plays the faults of a scenario's file in a simulated cluster, and measures the outage.
final class ScenarioPlay {
  /// What a play has measured. Times are seconds since the cluster had formed, and names are those of the file.
  struct Result: Sendable {
    var outage: OutageReport
    var faults: [OutageReport.Fault]
    /// The lines whose faults have found no member.
    var idleLines: [Int]
    var seconds: Double

    /// A picture that ends shortly after the last thing that happened.
    func timeline(_ title: String) -> Timeline {
      let ends = faults.map { $0.end ?? $0.start } + (outage.withoutCoordinator + outage.wrongViews).map(\.end)
      return outage.timeline(title, faults: faults, span: 0...min(seconds, (ends.max() ?? 0) + 5), clockOffset: nil)
    }
  }

  private let cast: ScenarioCast
  private let cluster: SimulatedCluster
  private let aliases: [String: String]
  private var world: World { cluster.world }
  private var start = Duration.zero
  private var meter: OutageMeter
  private var faults: [OutageReport.Fault] = []
  private var idleLines: [Int] = []
  /// For each member that is down, the place of its fault in `faults`.
  private var down: [String: Int] = [:]
  /// How many full disks and wrong keys each member has now, since such faults may overlap.
  private var toggled: [ScenarioStep.Verb: [String: Int]] = [:]
  /// When each member last saw a member come, go or return, or be suspected.
  private var lastChanges: [String: Duration] = [:]
  private var lastChange = Duration.zero

  /// Forms the cluster.
  init(_ cast: ScenarioCast, in cluster: SimulatedCluster) throws {
    (self.cast, self.cluster, aliases) = (cast, cluster, cast.aliases)
    let isCoordinating = cluster.plan.configuration.coordination.isEnabled
    meter = OutageMeter(hasCoordination: isCoordinating)
    if let servers = cast.servers { world.workers = Set(cast.all).subtracting(servers) }
    if let (line, targets) = cast.file.notEligible { world.notEligible = Set(try cast.members(targets, line: line)) }
    try cluster.form(over: .seconds(cast.founders))
    if isCoordinating { _ = world.run(until: \.hasOneCoordinator, limit: .seconds(60)) }
    cluster.aliases = aliases
    cluster.beginMeasuring()
    start = world.now
    for name in world.admitted {
      note(.observes(true), at: name)
      note(.follows(world.coordinator(at: name).map { alias($0.name) }), at: name)
    }
    world.onEvent = { [weak self] _, node, event in self?.note(event, at: node) }
  }

  private var now: Double { (world.now - start) / .seconds(1) }
  private func alias(_ name: String) -> String { aliases[name] ?? name }
  private func note(_ change: OutageMeter.Change, at name: String) { meter.note(change, at: alias(name), time: now) }

  /// Lets time pass until the last fault has ended.
  func playFaults() throws {
    for (place, step) in cast.file.steps.enumerated().sorted(by: { $0.element.time < $1.element.time }) {
      world.run(to: start + step.time)
      let names = try cast.joiners[place] ?? members(step.targets, of: step)
      let peers = try step.peers.map { try members($0, of: step, besides: names) }
      if !names.contains(where: { canHit($0, by: step.verb) }) || peers?.isEmpty == true { idleLines.append(step.line) }
      for (place, group) in (step.interval == nil ? [names] : names.map { [$0] }).enumerated() {
        guard let interval = step.interval, place > 0 else {
          apply(step, to: group, peers: peers)
          continue
        }
        world.after(interval * place) { [weak self] _ in self?.apply(step, to: group, peers: peers) }
      }
    }
    world.run(to: start + cast.length)
  }

  /// Lets time pass until the member lists have converged, while updates keep the members' records apart. Returns the
  /// time until the last change of a list, and when each member had its last; nil and no member if that never comes.
  func converge(amid updates: SteadyUpdates) -> (time: Duration?, curve: ConvergenceCurve) {
    let (began, calm) = (world.now, cluster.plan.configuration.calm)
    cluster.awaitViews(keepingCauses: true)
    while world.now < max(began, lastChange) + calm, world.now < began + SimulatedCluster.limit {
      world.run(to: max(began, lastChange) + calm)
    }
    updates.stop()
    let isCalm = world.now >= lastChange + calm
    guard isCalm, world.run(until: \.isOneView, limit: SimulatedCluster.limit) != nil else {
      return (nil, ConvergenceCurve(times: [], of: world.admittedCount))
    }
    let times = world.admitted.map { max(.zero, (lastChanges[$0] ?? .zero) - began) }
    return (times.max(), ConvergenceCurve(times: times, of: times.count))
  }

  /// Lets time pass until a coordinator acts, if the real cluster was observed for longer.
  func awaitCoordinator() {
    guard let until = cast.file.observedUntil, cluster.plan.configuration.coordination.isEnabled else { return }
    world.run(until: \.hasOneCoordinator, limit: min(SimulatedCluster.limit, max(.zero, start + until - world.now)))
  }

  /// The outage so far. If the file says until when the real cluster was observed, the outage ends then too.
  var result: Result {
    let end = cast.file.observedUntil.map { $0 / .seconds(1) } ?? now
    var outage = meter.result(at: max(now, end))
    outage.cut(at: end)
    return Result(outage: outage, faults: faults, idleLines: idleLines, seconds: end)
  }

  private func note(_ event: MeshEvent, at node: String) {
    func isLatest(_ member: Member) -> Bool { world.node(named: member.name)?.id == member.id }
    switch event {
    case .admitted, .joined, .suspected, .recovered, .died, .left:
      lastChanges[node] = world.now
      lastChange = world.now
    default: break
    }
    switch event {
    case .admitted: note(.observes(true), at: node)
    case .coordinatorChanged(let reign): note(.follows(reign.map { alias($0.name) }), at: node)
    case .died(let member) where isLatest(member): note(.holdsDead(alias(member.name)), at: node)
    case .recovered(let member), .joined(let member): note(.holdsAlive(alias(member.name)), at: node)
    case .left(let member) where isLatest(member):
      noteEnd(of: member.name, by: .leave)
      note(.holdsLeft(alias(member.name)), at: node)
    default: break
    }
  }

  private func noteEnd(of name: String, by verb: ScenarioStep.Verb) {
    guard down[name] == nil else { return }
    note(.ends, at: name)
    down[name] = faults.count
    faults.append(OutageReport.Fault(verb.rawValue, style: verb.style, members: [alias(name)], start: now, end: nil))
  }

  // MARK: Faults

  private func runs(_ name: String) -> Bool { [.running, .paused].contains(world.node(named: name)?.state) }

  private func canHit(_ name: String, by verb: ScenarioStep.Verb) -> Bool {
    guard let node = world.node(named: name) else { return verb == .join }
    switch verb {
    case .start: return !runs(name) || node.engine.phase == .leaving
    case .restart, .fillDisk, .wrongKey: return true
    case .crash, .kill, .leave, .join, .pause, .freeze, .slow, .cut, .lose, .delay: return runs(name)
    }
  }

  /// The members that a fault hits now. Random ones are drawn among those that it can hit.
  private func members(_ targets: ScenarioStep.Targets, of step: ScenarioStep, besides others: [String] = []) throws
    -> [String]
  {
    let others = Set(others)
    func isOther(_ name: String) -> Bool { !others.contains(name) && world.node(named: name) != nil }
    func pick(among group: [String]) throws -> [String] {
      let candidates = group.filter { isOther($0) && canHit($0, by: step.verb) }
      return cluster.pick(try cast.count(of: targets, line: step.line), among: candidates)
    }
    switch targets {
    case .all, .names: return try cast.members(targets, line: step.line).filter(isOther)
    case .coordinator: return world.coordinators.filter(isOther)
    case .share, .count: return try pick(among: cast.all)
    case .part(_, let names): return try pick(among: cast.members(.names(names), line: step.line))
    }
  }

  private func apply(_ step: ScenarioStep, to names: [String], peers: [String]?) {
    switch step.verb {
    case .crash, .kill:
      for name in names where world.crash(name, step.verb == .crash ? .power : .process) {
        noteEnd(of: name, by: step.verb)
      }
    case .leave: for name in names { world.leave(name) }
    case .start: for name in names where canHit(name, by: .start) { startWhenStopped(name) }
    case .restart:
      for name in names {
        if !world.leave(name), world.crash(name) { noteEnd(of: name, by: .kill) }
        startWhenStopped(name)
      }
    case .join: for name in names { world.join(name, through: Array(world.admitted.prefix(3))) }
    case .pause, .freeze:
      let id = world.begin(step.verb == .pause ? .pause(.named(names)) : .freeze(.named(names)))
      hold(id, step, shown: names, absent: names.filter(runs), as: OutageMeter.Change.isStalled)
    case .slow: hold(world.begin(.slow(.named(names), by: step.lag)), step, shown: names)
    case .cut, .lose, .delay: impairLinks(step, of: names, peers: peers)
    case .fillDisk:
      hold(nil, step, shown: names)
      toggle(step, of: names) { $0.setDisk(isFull: $2, of: $1) }
    case .wrongKey:
      let rest = Set(cast.all).subtracting(names).sorted()
      let id = world.begin(.dropsTCP, on: .between(.named(names), and: .named(rest)))
      hold(id, step, shown: names, absent: smallerSide(names, rest))
      toggle(step, of: names) { $0.setKey(isWrong: $2, of: $1) }
    }
  }

  /// Switches a fault of some members on, and off again when the last fault of its kind is over there.
  private func toggle(_ step: ScenarioStep, of names: [String], _ set: @escaping (World, String, Bool) -> Void) {
    for name in names {
      toggled[step.verb, default: [:]][name, default: 0] += 1
      set(world, name, true)
      guard let length = step.length else { continue }
      world.after(length) { [weak self] world in
        self?.toggled[step.verb]?[name]? -= 1
        if self?.toggled[step.verb]?[name] == 0 { set(world, name, false) }
      }
    }
  }

  /// The side of a partition that counts as unreachable.
  private func smallerSide(_ names: [String], _ rest: [String]) -> [String] {
    let living = rest.filter(runs)
    return living.count < names.count(where: runs) ? living : names
  }

  private func impairLinks(_ step: ScenarioStep, of names: [String], peers: [String]?) {
    let isGroup = step.verb == .cut && !step.details.contains(.separately)
    let rest = Set(cast.all).subtracting(names).sorted()
    let isTotal = peers == nil && step.interval == nil && rest.allSatisfy { world.node(named: $0) == nil }
    let (own, others) = (Nodes.named(names), peers.map(Nodes.named) ?? (isGroup ? .named(rest) : .everyone))
    let links: Links =
      isTotal
      ? .all
      : step.details.contains(.inbound)
        ? .from(others, to: own)
        : step.details.contains(.outbound) ? .from(own, to: others) : .between(own, and: others)
    let id: FaultID? =
      switch step.verb {
      case .lose: world.begin(.loss(links, percent: step.percent))
      case .delay: world.begin(.spikes(links, percent: 100, by: step.lag))
      case _ where step.details.contains(.udp): world.begin(.sizeLimit(links, bytes: 0))
      case _ where step.details.contains(.tcp): world.begin(.dropsTCP, on: links)
      case _ where step.details.contains(.rejecting): world.begin(.rejects, on: links)
      default: world.begin(.cut(links))
      }
    // Members are unreachable if nothing passes between them and the larger part of the cluster.
    let living = rest.filter(runs)
    let isComplete = step.verb == .cut ? step.details.isDisjoint(with: [.udp, .tcp]) : step.percent == 100
    let separates = isComplete && peers.map { Set($0).isSuperset(of: living) } != false
    let absent = !separates ? [] : isGroup && !isTotal ? smallerSide(names, rest) : names
    hold(id, step, shown: isTotal ? [] : names, absent: absent, as: OutageMeter.Change.isCutOff)
  }

  /// Records a fault that has begun, and ends it when its time is over.
  private func hold(
    _ id: FaultID?, _ step: ScenarioStep, shown: [String], absent: [String] = [],
    as change: @escaping (Bool) -> OutageMeter.Change = OutageMeter.Change.isCutOff
  ) {
    let words = [step.verb.rawValue] + step.details.map(\.rawValue).sorted()
    let end = step.length.map { now + $0 / .seconds(1) }
    faults.append(
      OutageReport.Fault(
        words.joined(separator: " "), style: step.verb.style, members: shown.map(alias), start: now, end: end))
    for name in absent { note(change(true), at: name) }
    guard let id, let length = step.length else { return }
    world.after(length) { [weak self] world in
      for name in absent { self?.note(change(false), at: name) }
      world.end(id)
    }
  }

  /// Starts a member's next process once the last one has ended, as a service manager does.
  private func startWhenStopped(_ name: String) {
    guard !runs(name) else { return world.after(.milliseconds(50)) { [weak self] _ in self?.startWhenStopped(name) } }
    noteEnd(of: name, by: .leave)
    if let place = down.removeValue(forKey: name) { faults[place].end = now }
    note(.starts, at: name)
    world.restart(name, .fresh)
  }
}

extension ScenarioStep.Verb {
  fileprivate var style: Timeline.Bar.Style {
    switch self {
    case .leave, .restart: .planned
    case .slow: .slow
    case .crash, .kill, .start, .join, .pause, .freeze, .cut, .lose, .delay, .fillDisk, .wrongKey: .fault
    }
  }
}
#endif
