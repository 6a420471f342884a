#if Bench
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// The simulated cluster of one run, in virtual time.
final class SimulatedCluster: Cluster {
  let world: World
  let plan: ClusterPlan
  /// Called whenever a member's view has changed during `run(for:)`.
  var onChange: ((World) -> Void)?
  /// Picks members for a scenario. It has a seed of its own, so that the simulated network draws the same numbers
  /// whatever is picked.
  private var random: PRNG
  /// Index of each watched member in the measurement of the simulator.
  private var places: [String: Int] = [:]
  private var leavers: [String] = []
  private var isDeploying = false
  /// Virtual time at which the last wait for one view began.
  private(set) var viewsAwaitedSince = Duration.zero
  private(set) var joins = JoinProgress()
  /// The traffic of all members before `beginMeasuring`.
  private var unmeasured: (time: Duration, byProcess: [Traffic]) = (.zero, [])
  /// The names that pictures show in place of `node-0` and so on.
  var aliases: [String: String] = [:]
  /// The kinds of events that go on beside those that the phases explain.
  var background: Set<EventKind> = []
  /// Virtual time at which the cluster had formed; nil until then.
  private(set) var formedAt: Duration?

  /// Largest cluster that forms by real joins. Members of larger ones know each other from the start, unless
  /// there is a quorum or there are roles, which members learn by their joins.
  private static let joiningNodes = 64
  /// The number of first members that a deploy leaves running, as seed nodes and voters.
  static let undeployed = 3
  static let limit = Duration.seconds(600)

  init(_ plan: ClusterPlan, seed: UInt64) {
    self.plan = plan
    world = World(seed: seed, configuration: plan.configuration, network: plan.conditions, checks: .off)
    if let fault = plan.fault { world.begin(fault) }
    random = PRNG(seed: StableHash.combine(seed, 0x62656E6368))
  }

  var measured: SimulationMeasurements { world.measurement ?? SimulationMeasurements() }

  func run(for duration: Duration) {
    guard let onChange else { return world.run(for: duration) }
    let end = world.now + duration
    _ = world.run(
      until: { world in
        onChange(world)
        return world.now >= end
      }, limit: duration)
  }

  func converge(over span: Duration, limit: Duration) -> Duration? {
    if span == .zero {
      world.start(plan.nodes)
    } else {
      world.start(1)
      for node in 1..<plan.nodes {
        world.run(for: span / (plan.nodes - 1))
        world.join("node-\(node)", through: ["node-0"])
      }
    }
    world.followUpdate(that: "node-\(plan.nodes - 1)", .joined)
    awaitViews()
    return world.run(
      until: { world in
        joins.note(knownMembers: world.knownMembers, of: plan.nodes, at: world.now - viewsAwaitedSince)
        return world.isOneView
      }, limit: limit)
  }

  /// Makes the present moment the beginning of the wait for one view.
  ///
  /// - Parameter keepingCauses: whether the log of causes goes on, because it explains earlier updates too.
  func awaitViews(keepingCauses: Bool = false) {
    viewsAwaitedSince = world.now
    if plan.goal == .view, !keepingCauses { logCauses() }
  }

  /// Makes the present moment the beginning of the path that `phases(over:)` explains.
  func logCauses() { world.causes = CausalLog(world, background: background) }

  /// Where the time went until the last member knew, which took `seconds`.
  func phases(over seconds: Double) -> [Phase] {
    guard let log = world.causes else { return [] }
    let start = plan.goal == .view ? viewsAwaitedSince : log.origin
    let end = start + .nanoseconds(Int64((seconds * 1e9).rounded()))
    return Phase.phases(of: log.path(over: start...end) ?? [], in: plan)
  }

  /// Where the time went from a member's crash until the last member declared it dead.
  func phases(ofDeath name: String) -> [Phase] {
    guard let watch = watch(of: name), let time = watch.lastDead else { return [] }
    return Phase.phases(of: world.causes?.path(over: watch.since...watch.since + time) ?? [], in: plan)
  }

  /// Where the time went from the publication of an update until a process had it.
  func phases(of update: GossipSpreadMeasurement, at process: Int32) -> [Phase] {
    Phase.phases(of: world.causes?.path(of: update, to: process) ?? [], in: plan)
  }

  func form() throws { try form(over: .zero) }

  /// - Parameter span: the time over which the members start. With enough time, their seniority follows their numbers.
  func form(over span: Duration) throws {
    let period = plan.configuration.detection.probeInterval
    if plan.nodes > Self.joiningNodes, plan.configuration.coordination.quorum == .none,
      world.workers.isEmpty, world.notEligible.isEmpty
    {
      world.startFormed(plan.nodes)
      // Each member first measures the round trip to each other region, one in a period.
      world.run(for: period * (2 + (plan.conditions.topology?.regions.count ?? 1)))
    } else {
      guard converge(over: span, limit: Self.limit) != nil else { throw noView }
      // Within this time, all updates about the joins have spread.
      world.run(for: period * 20)
    }
    awaitRandomMoment()
    // Waits until all have the same view again: when many packets are lost, members may declare a healthy one dead for
    // a moment.
    guard world.isOneView || world.run(until: \.isOneView, limit: Self.limit) != nil else { throw noView }
    formedAt = world.now
  }

  func awaitRandomMoment() { world.run(for: drawDuration(below: plan.configuration.detection.probeInterval)) }

  private var noView: StepFailure {
    let joined = world.admittedCount
    let fault =
      joined < plan.nodes
      ? "only \(joined) of \(plan.nodes) members had joined. A join needs a connection within 3 s, and must end within membership.joinTimeout"
      : "the \(joined) members had not converged. Try longer timeouts, as with --preset wan"
    return StepFailure("After \(Quantity.text(Self.limit)), \(fault).")
  }

  func beginMeasuring() {
    world.beginMeasuring()
    unmeasured = (world.now, world.nodes.map(\.traffic))
    if plan.goal == .news { logCauses() } else { world.causes = nil }
    if plan.isRecorded { world.beginRecording(skipping: plan.recordedEvent) }
  }

  func drawDuration(below limit: Duration) -> Duration {
    .nanoseconds(Int64(clamping: random.jitter(Nanoseconds(limit))))
  }

  func pick(_ count: Int) -> [String] { pick(count, besides: []) }

  func pick(_ count: Int, besides excluded: Set<String>) -> [String] {
    pick(count, among: world.admitted.filter { $0 != "node-0" && !excluded.contains($0) })
  }

  func pick(_ count: Int, among candidates: [String]) -> [String] {
    var candidates = candidates
    random.shuffle(&candidates)
    return Array(candidates.prefix(count))
  }

  func join(_ name: String) { world.join(name, through: ["node-0"]) }

  func crash(_ name: String, _ kind: CrashName) {
    watch(name)
    world.crash(name, kind == .mute ? .power : .process)
  }

  /// Pauses a member's process for good.
  func pause(_ name: String) {
    watch(name)
    afflict([name])
    world.pause(name)
  }

  func leave(_ name: String) {
    watch(name)
    leavers.append(name)
    world.leave(name)
  }

  /// Replaces the members one after the other, from the last to the fourth, again and again: each leaves, and starts
  /// again 2 s later.
  func deploy(perSecond rate: Int) {
    isDeploying = true
    let names = (Self.undeployed..<plan.nodes).reversed().map { "node-\($0)" }
    func replace(_ step: Int, in world: World) {
      world.after(.seconds(1) / rate) { replace(step + 1, in: $0) }
      let name = names[step % names.count]
      guard world.node(named: name)?.isAdmitted == true else { return }
      world.leave(name)
      world.after(.seconds(2)) { $0.restart(name) }
    }
    replace(0, in: world)
  }

  func standStill(_ name: String, _ kind: PauseName, for duration: Duration) {
    watch(name)
    afflict([name])
    world.followUpdate(that: name, .returned)
    let nodes = Nodes.named([name])
    world.schedule([.from(world.now, for: duration, kind == .process ? .pause(nodes) : .freeze(nodes))])
    run(for: duration)
  }

  func split(_ names: [String], for duration: Duration) {
    world.split(names)
    run(for: duration)
    if let name = names.first { world.followUpdate(that: name, .returned) }
    world.heal()
  }

  func isolate(_ names: [String], returningEvery interval: Duration) {
    for name in names { watch(name) }
    afflict(names)
    if let name = names.last { world.followUpdate(that: name, .returned) }
    world.schedule(
      names.enumerated().map { .from(world.now, for: interval * ($0 + 1), .cut(.touching(.named([$1])))) })
    run(for: interval * names.count)
  }

  func publish(_ value: Int, by name: String) {
    guard let node = world.node(named: name) else { return }
    world.measurement?.watchUpdate(about: node.id, incarnation: node.engine.myself.incarnation + 1, at: world.now)
    world.followUpdate(that: name, .updated)
    world.setTags(["bench": "\(value)"], of: name)
  }

  /// Records from now on when others suspect a member or declare it dead.
  func watch(_ name: String) {
    guard let node = world.node(named: name) else { return }
    places[name] = world.measurement?.watchMember(node.id, at: world.now)
  }

  /// Marks members as being under a fault. From now on, it is no error to declare them dead.
  func afflict(_ names: [String]) {
    for name in names { if let node = world.node(named: name) { world.measurement?.afflicted.insert(node.index) } }
  }

  private func watch(of name: String) -> FailureDetectionTimings? { places[name].map { measured.members[$0] } }

  func waitUntilGone(_ name: String, limit: Duration) -> Duration? {
    guard let place = places[name] else { return nil }
    if isDeploying, let id = world.node(named: name)?.id {
      // Members that join later never hear of it.
      return world.run(
        until: { !$0.nodes.contains { $0.isAdmitted && $0.engine.member(id)?.status.isLiving == true } }, limit: limit)
    }
    if leavers.contains(name) { return world.run(until: { $0.everyone(holds: name, as: .left) }, limit: limit) }
    let others = world.admittedCount - (world.admitted.contains(name) ? 1 : 0)
    return world.run(until: { ($0.measurement?.members[place].deadAt.count ?? 0) >= others }, limit: limit)
  }

  func timeToOneView(lasting calm: Duration, limit: Duration) -> Duration? {
    let start = world.now
    awaitViews()
    while world.run(until: \.isOneView, limit: max(.zero, limit - (world.now - start))) != nil {
      let since = world.now
      if world.run(until: { !$0.isOneView }, limit: calm) == nil { return since - start }
    }
    return nil
  }

  var viewCurve: ConvergenceCurve {
    let times = world.lastViewChanges.map { max(.zero, $0.time - viewsAwaitedSince) }
    return ConvergenceCurve(times: world.isOneView ? times : [], of: times.count)
  }

  func verdicts(on name: String) -> Verdicts {
    let watch = watch(of: name)
    return Verdicts(
      firstSuspected: watch?.firstSuspected, firstDead: watch?.firstDead, lastDead: watch?.lastDead,
      goneAfter: world.departure(of: name)?.knownAfter ?? [])
  }

  func spreads(limit: Duration) -> [Spread] {
    let others = plan.nodes - 1
    _ = world.run(
      until: { $0.measurement?.updates.allSatisfy { $0.learnedAfter.count >= others } ?? true }, limit: limit)
    return measured.updates.map { update in
      var spread = Spread(copies: update.copies, learnedAfter: update.learnedAfter)
      if update.learners.count >= others, let last = update.learners.last {
        spread.phases = phases(of: update, at: last)
      }
      return spread
    }
  }

  /// How many members were wrongly declared dead. A member that has left counts as well, since the others should know
  /// that it left.
  func falseDeaths() -> Int { measured.falseDeaths + leavers.count { watch(of: $0)?.firstDead != nil } }

  func sentByNode() -> [String: Traffic] {
    Dictionary(world.nodes.filter { $0.state == .running }.map { ($0.name, $0.traffic) }) { _, latest in latest }
  }

  func sent() -> Traffic { world.traffic }

  func work() -> Work {
    world.nodes.filter { $0.state == .running }.reduce(into: Work(dials: UInt64(world.dialCount))) { work, node in
      let counters = node.engine.counters
      work.repairs += counters.repairsStarted
      work.updates += counters.updatesApplied + counters.updatesStale
    }
  }

  /// Figures of the traffic since `beginMeasuring`.
  var traffic: Samples {
    let sent = world.nodes.enumerated().map { place, node in
      node.traffic.since(place < unmeasured.byProcess.count ? unmeasured.byProcess[place] : Traffic())
    }
    let (all, seconds) = (sent.reduce(Traffic(), +), (world.now - unmeasured.time) / .seconds(1))
    var samples = Samples()
    samples.add(.crossRegionShare, Double(all.crossRegionBytes) / Double(max(1, all.bytes)))
    samples.add(.crossZoneShare, Double(all.crossZoneBytes) / Double(max(1, all.bytes)))
    let memberSeconds = Double(plan.nodes) * max(1e-6, seconds)
    samples.add(.meanTraffic, Double(all.bytes) / memberSeconds)
    samples.add(.withinZoneTraffic, Double(all.bytes - all.crossZoneBytes) / memberSeconds)
    samples.add(.crossZoneTraffic, Double(all.crossZoneBytes) / memberSeconds)
    samples.add(.busiestBytes, Double(sent.map(\.bytes).max() ?? 0))
    return samples
  }
}
#endif
