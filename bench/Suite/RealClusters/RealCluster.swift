#if Tools
import Foundation
import Logging
import NIOCore
import NIOPosix
import PlayedFaults
import Shoal
import ShoalCharts
import ShoalCore
import ShoalSecurity
import ShoalSimulator

/// The cluster of one run: real members in this process, which send encrypted packets over sockets of 127.0.0.0/8.
///
/// All calls block the calling thread, which must not belong to an event loop or a task.
final class RealCluster: Cluster {
  let plan: ClusterPlan
  private let group: MultiThreadedEventLoopGroup
  private let loops: [any EventLoop]
  private let key: ClusterKey
  /// Nil when the members have no identities.
  private let authority: MeshAuthority?
  private let recorder: Recorder?
  private var random: PRNG
  /// Running members, in the order of their starts.
  private var running: [String] = []
  private(set) var meshes: [String: Mesh] = [:]
  /// The traffic of members that are gone.
  private var sentByGone = Traffic()
  private let baseline = Machine()
  private var measuring = Machine()
  private var stallsBefore: UInt64 = 0
  private var started = 0
  /// When the last wait for one view began.
  private var viewsAwaitedSince: UInt64 = 0
  private(set) var joins = JoinProgress()
  /// Called twice a second while time passes, to show progress.
  var onWait: (() -> Void)?
  /// Members that were begun, but are not yet in `meshes`.
  private var starting: [(name: String, mesh: EventLoopFuture<Mesh>)] = []

  private static let limit = Duration.seconds(600)
  /// Maximum number of members that share an event loop. The loop is idle most of the time, and its members share
  /// wake-ups.
  private static let nodesPerLoop = 128
  /// Maximum number of members on one IP address. Each takes a port, and its outgoing connections take ports too.
  private static let nodesPerAddress = 4_000
  private static let startInterval = Duration.milliseconds(100)

  /// Raises the limit of open files to what the members need: two sockets each, and streams while they join. Throws
  /// when the limit stays too low.
  private static func raiseFileLimit(nodes: Int) throws {
    let needed = nodes * 5 + 1_000
    FileLimit.raise(to: needed)
    guard FileLimit.current < needed else { return }
    throw StepFailure(
      "--nodes \(nodes) needs \(needed) open files, but the limit is \(FileLimit.current): raise it with 'ulimit -Hn \(needed)' as root"
    )
  }

  /// Prepares a cluster without starting its members.
  ///
  /// - Parameter isForMessages: puts the first member on an event loop of its own and all others on a second one, and
  ///   records nothing.
  init(_ plan: ClusterPlan, seed: UInt64, isForMessages: Bool = false) throws {
    self.plan = plan
    try Self.raiseFileLimit(nodes: plan.nodes)
    key = try ClusterKey.generate()
    authority = plan.hasIdentities ? try MeshAuthority.generate() : nil
    random = PRNG(seed: StableHash.combine(seed, 0x62656E6368))
    let cores = ProcessInfo.processInfo.activeProcessorCount
    let count = isForMessages ? 2 : max(1, min(cores, (plan.nodes + Self.nodesPerLoop - 1) / Self.nodesPerLoop))
    group = MultiThreadedEventLoopGroup(numberOfThreads: count)
    loops = Array(group.makeIterator())
    recorder = isForMessages ? nil : Recorder()
  }

  /// Ends all members and their threads.
  func end() {
    let meshes = Array(meshes.values)
    try? wait { await withDiscardingTaskGroup { for mesh in meshes { $0.addTask { await mesh.shutdown() } } } }
    try? group.syncShutdownGracefully()
  }

  /// Runs an asynchronous function, and blocks until it has returned.
  func wait<Value: Sendable>(_ body: @Sendable @escaping () async throws -> Value) throws -> Value {
    try loops[0].makeFutureWithTask(body).wait()
  }

  /// Polls until a condition holds. False when `limit` is over first.
  func wait(limit: Duration = limit, until condition: () -> Bool) -> Bool {
    let end = ContinuousClock().now + limit
    while !condition() {
      guard ContinuousClock().now < end else { return false }
      Thread.sleep(forTimeInterval: 0.002)
    }
    return true
  }

  func run(for duration: Duration) {
    let end = ContinuousClock.now + duration
    while ContinuousClock.now < end {
      onWait?()
      Thread.sleep(forTimeInterval: min(0.5, (end - ContinuousClock.now) / .seconds(1)))
    }
  }

  // MARK: Forming the cluster

  /// Starts members, all at once. Returns the time of the start.
  @discardableResult private func start(_ names: [String]) throws -> UInt64 {
    defer { starting = [] }
    let now = try begin(names)
    for (name, mesh) in starting { meshes[name] = try mesh.wait() }
    return now
  }

  /// Begins to start members, without a wait until they have joined.
  private func begin(_ names: [String]) throws -> UInt64 {
    let seeds = meshes["node-0"].map { [$0.endpoint.description] } ?? []
    let orders = try names.map { name in
      defer { started += 1 }
      var configuration = MeshConfiguration(
        name: name, clusterID: "bench", key: key, bind: "127.0.\(started / Self.nodesPerAddress).1:0", seeds: seeds)
      configuration.settings = plan.configuration
      if let authority {
        let identity = try authority.issue(name, clusterID: "bench")
        configuration.identity = IdentityConfiguration(identity, authorities: [authority.publicKey])
      }
      configuration.logger = Logger(label: "shoal-bench") { _ in SwiftLogNoOpLogHandler() }
      if recorder != nil { configuration.allowPlayedFaults() }
      let loop = loops[recorder == nil ? min(started, 1) : started % loops.count]
      return (configuration, loop, recorder?.add(name))
    }
    running += names
    let now = Machine.now
    starting += zip(names, orders).map { name, order in
      let (configuration, loop, observer) = order
      return (name, loop.makeFutureWithTask { try await Mesh.start(configuration, on: loop, observer: observer) })
    }
    return now
  }

  func converge(over span: Duration, limit: Duration) throws -> Duration? {
    var last = try start(["node-0"])
    let first = ContinuousClock().now
    let others = plan.nodes - 1
    let steps = max(1, min(others, Int(span / Self.startInterval)))
    for step in 0..<steps {
      run(for: max(.zero, first + span * step / steps - ContinuousClock().now))
      last = try begin(((1 + others * step / steps)..<(1 + others * (step + 1) / steps)).map { "node-\($0)" })
    }
    try start([])
    let end = oneView(limit: limit)
    for (time, sum) in recorder?.knownMembers ?? [] {
      joins.note(knownMembers: sum, of: plan.nodes, at: Machine.duration(from: last, to: max(last, time)))
    }
    return end.map { Machine.duration(from: last, to: $0) }
  }

  func form() throws {
    guard try converge(over: .zero, limit: Self.limit) != nil else {
      throw StepFailure(
        "After \(ChartTextFormatter.time(Self.limit)) the \(running.count) nodes had not converged.")
    }
    // Within twenty probe periods, all updates of the joins have spread.
    run(for: plan.configuration.detection.probeInterval * 20)
    awaitRandomMoment()
    guard oneView(limit: Self.limit) != nil else {
      throw StepFailure("The member lists diverged while the cluster was idle.")
    }
  }

  func awaitRandomMoment() { run(for: plan.configuration.detection.probeInterval * Double.random(in: 0..<1)) }

  /// Waits until all running members have the same view. Returns when the last member got it; nil after `limit`.
  private func oneView(limit: Duration) -> UInt64? {
    var since: UInt64?
    _ = wait(limit: limit) {
      since = recorder?.oneView
      return since != nil
    }
    return since
  }

  func timeToOneView(lasting calm: Duration, limit: Duration) -> Duration? {
    let start = Machine.now
    viewsAwaitedSince = start
    while Machine.duration(from: start, to: Machine.now) < limit + calm, let since = oneView(limit: limit) {
      run(for: max(.zero, calm - Machine.duration(from: since, to: Machine.now)))
      if recorder?.oneView == since { return Machine.duration(from: start, to: max(start, since)) }
    }
    return nil
  }

  var viewCurve: ConvergenceCurve {
    let times = (recorder?.viewChanges ?? []).map {
      Machine.duration(from: viewsAwaitedSince, to: max(viewsAwaitedSince, $0))
    }
    return ConvergenceCurve(times: recorder?.oneView == nil ? [] : times, of: times.count)
  }

  // MARK: Faults

  func pick(_ count: Int) -> [String] {
    var candidates = running.filter { $0 != "node-0" }
    random.shuffle(&candidates)
    return Array(candidates.prefix(count))
  }

  func join(_ name: String) throws { try start([name]) }

  func mesh(_ name: String) throws -> Mesh {
    guard let mesh = meshes[name] else { throw StepFailure("\(name) does not run.") }
    return mesh
  }

  /// Takes a member out of the running ones, and returns its mesh.
  private func remove(_ name: String, isHealthy: Bool) throws -> Mesh {
    let mesh = try mesh(name)
    sentByGone = sentByGone + (try figures(of: mesh).sent)
    running.removeAll { $0 == name }
    recorder?.watch(name, mesh.myself.id, isRunning: false, isHealthy: isHealthy)
    return mesh
  }

  func crash(_ name: String, _ kind: CrashName) throws {
    let mesh = try remove(name, isHealthy: false)
    try wait { if kind == .mute { try await mesh.standStill(.machine) } else { await mesh.shutdown() } }
  }

  /// Pauses a member's process for good.
  func pause(_ name: String) throws {
    let mesh = try remove(name, isHealthy: false)
    try wait { try await mesh.standStill(.process) }
  }

  func leave(_ name: String) throws {
    let mesh = try remove(name, isHealthy: true)
    try wait { await mesh.leave() }
  }

  func standStill(_ name: String, _ kind: PauseName, for duration: Duration) throws {
    let mesh = try mesh(name)
    recorder?.watch(name, mesh.myself.id, isRunning: true, isHealthy: false)
    try wait { try await mesh.standStill(kind == .process ? .process : .machine) }
    run(for: duration)
    try wait { try await mesh.goOn() }
  }

  func split(_ names: [String], for duration: Duration) throws {
    let sides = [names, running.filter { !names.contains($0) }].map { $0.compactMap { meshes[$0] } }
    for (side, others) in [(sides[0], sides[1]), (sides[1], sides[0])] {
      let endpoints = Set(others.map(\.endpoint))
      try wait { for mesh in side { try await mesh.cutLinks(to: endpoints) } }
    }
    run(for: duration)
    let all = sides[0] + sides[1]
    try wait { for mesh in all { try await mesh.cutLinks(to: []) } }
  }

  func isolate(_ names: [String], returningEvery interval: Duration) throws {
    let (all, start) = (try running.map(mesh), ContinuousClock.now)
    for name in names { recorder?.watch(name, try mesh(name).id, isRunning: true, isHealthy: false) }
    for returned in 0...names.count {
      run(for: start + interval * returned - .now)
      let away = Set(try names.dropFirst(returned).map { try mesh($0).endpoint })
      try wait {
        for mesh in all { try await mesh.cutLinks(to: away.contains(mesh.endpoint) ? Set(all.map(\.endpoint)) : away) }
      }
    }
  }

  func publish(_ value: Int, by name: String) throws {
    let mesh = try mesh(name)
    recorder?.watchUpdate(of: mesh.myself.id, incarnation: mesh.readEngine { $0.myself.incarnation + 1 })
    try wait { try await mesh.setTags(["bench": "\(value)"]) }
  }

  func waitUntilGone(_ name: String, limit: Duration) -> Duration? {
    _ = wait(limit: limit) { recorder?.isGoneEverywhere(name) ?? true }
    return recorder?.timeUntilGone(name)
  }

  func verdicts(on name: String) -> Verdicts { recorder?.verdicts(on: name) ?? Verdicts() }

  func spreads(limit: Duration) -> [Spread] {
    let others = plan.nodes - 1
    _ = wait(limit: limit) { recorder?.spreads.allSatisfy { $0.learnedAfter.count >= others } ?? true }
    return recorder?.spreads ?? []
  }

  func falseDeaths() -> Int { recorder?.falseDeaths ?? 0 }

  // MARK: Measured figures

  private func figures(of mesh: Mesh) throws -> NodeFigures { try mesh.eventLoop.submit { mesh.figures }.wait() }

  func sentByNode() throws -> [String: Traffic] {
    try running.reduce(into: [:]) { $0[$1] = try figures(of: mesh($1)).sent }
  }

  func sent() throws -> Traffic { try sentByNode().values.reduce(sentByGone, +) }

  func work() throws -> Work {
    try running.reduce(into: Work()) { work, name in
      let figures = try figures(of: mesh(name))
      work.dials += figures.dials
      work.repairs += figures.repairs
      work.updates += figures.updates
    }
  }

  private func stalls() throws -> UInt64 {
    try running.reduce(0) { $0 + (try figures(of: mesh($1)).stalls) }
  }

  func beginMeasuring() throws {
    recorder?.beginMeasuring()
    stallsBefore = try stalls()
    measuring = Machine()
  }

  /// CPU time, memory and allocations since `beginMeasuring()`, and the share of the CPU time that other programs took.
  ///
  /// - Parameter isFirstRun: memory is measured only in the first run, because earlier runs leave memory behind.
  func usage(isFirstRun: Bool) throws -> Samples {
    let used = Machine().since(measuring)
    let nodeSeconds = Double(plan.nodes) * used.time
    let periods = nodeSeconds / (plan.configuration.detection.probeInterval / .seconds(1))
    var samples = Samples()
    samples.add(.cpuSeconds, used.processorTime)
    samples.add(.cpuSecondsPerNodeSecond, used.processorTime / nodeSeconds)
    samples.add(.allocationsPerNodeSecond, used.allocations / nodeSeconds)
    // The counts of members that have stopped are missing in the present sum, so the difference may be negative.
    samples.add(.guardedShare, min(1, max(0, Double(try stalls()) - Double(stallsBefore)) / max(1, periods)))
    if isFirstRun { samples.add(.rssBytesPerNode, (Machine().resident - baseline.resident) / Double(plan.nodes)) }
    if let share = used.othersShare { samples.add(.othersCPUShare, share) }
    return samples
  }
}

extension NodeFigures {
  /// The traffic with headers: 28 bytes of IPv4 and UDP for a datagram, and 52 of IPv4 and TCP for a segment of 1,448
  /// bytes. Opening and closing a connection takes two segments on either side. Bare acknowledgements are not counted.
  fileprivate var sent: Traffic {
    var sent = Traffic()
    sent.packets = datagrams
    sent.datagramBytes = datagramBytes + datagrams * 28
    sent.streamBytes = streamBytes + (streamWrites + streamBytes / 1_448 + streams * 2) * 52
    return sent
  }
}
#endif
