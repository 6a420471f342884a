#if Tools
import PlayedFaults
import Shoal
import ShoalCore
import ShoalSimulator

/// A cluster whose views can be read while one of its members has a fault.
protocol ViewedCluster: Cluster {
  /// A clock for the time that `run(for:)` lets pass.
  var elapsed: Duration { get }
  var names: [String] { get }

  func read<Value: Sendable>(_ name: String, _ body: (borrowing Engine) -> Value) throws -> Value
  /// Begins a fault, lets `body` pass its time, and ends it.
  func play(_ fault: ViewFault, on name: String, while body: () throws -> Void) throws
}

/// Plays the rows of `shoal-bench views` one after the other in one cluster, and reads all views 50 times a second.
struct ViewMeter {
  private static let step = Duration.milliseconds(20)
  /// A row ends when all views have been right for this long.
  private static let calm = Duration.seconds(6)
  /// Longest wait for right views after a fault. The run then fails, since its later rows would be wrong too.
  private static let limit = Duration.seconds(600)

  private let cluster: any ViewedCluster
  private var running: [String] = []
  /// For each member: the revision of its view, and the members that it does not offer.
  private var views: [String: (revision: UInt64, absent: Set<String>)] = [:]
  private var crashed: Set<String> = []
  private var times = WrongViews()

  init(_ cluster: any ViewedCluster) { self.cluster = cluster }

  mutating func measure(_ faults: [ViewFault]) throws -> [WrongViews] {
    try cluster.form()
    running = cluster.names
    return try zip(faults, cluster.pick(faults.count)).map { try measure($0, on: $1) }
  }

  private mutating func measure(_ fault: ViewFault, on victim: String) throws -> WrongViews {
    times = WrongViews()
    cluster.awaitRandomMoment()
    if fault.effect.isFinal {
      try cluster.crash(victim, fault.effect == .killed ? .killed : .mute)
      crashed.insert(victim)
      running.removeAll { $0 == victim }
    } else {
      for number in 0..<fault.count {
        if number > 0 { try watch(victim, isDown: false, for: fault.gap) }
        try cluster.play(fault, on: victim) { try watch(victim, isDown: fault.effect != .loss, for: fault.length) }
      }
    }
    let ended = cluster.elapsed
    var rightSince = ended
    while cluster.elapsed < rightSince + Self.calm {
      guard cluster.elapsed < ended + Self.limit else {
        throw StepFailure("Ten minutes after the fault '\(fault.title)', views were still wrong.")
      }
      if try sample(victim, isDown: false, after: Self.step) { rightSince = cluster.elapsed }
    }
    return times
  }

  private mutating func watch(_ victim: String, isDown: Bool, for span: Duration) throws {
    let end = cluster.elapsed + span
    while cluster.elapsed < end { try sample(victim, isDown: isDown, after: min(Self.step, end - cluster.elapsed)) }
  }

  /// Lets time pass, and adds it for each view that was wrong at its beginning. Returns whether one was.
  @discardableResult
  private mutating func sample(_ victim: String, isDown: Bool, after step: Duration) throws -> Bool {
    let (start, failed) = (cluster.elapsed, isDown ? crashed.union([victim]) : crashed)
    var (missing, stale, impaired) = (0, 0, 0)
    for name in running {
      let absent = try absent(at: name)
      if name == victim {
        impaired += absent.isSubset(of: crashed) ? 0 : 1
      } else {
        missing += absent.isSubset(of: failed) ? 0 : 1
        stale += failed.isSubset(of: absent) ? 0 : 1
      }
    }
    try cluster.run(for: step)
    let seconds = (cluster.elapsed - start) / .seconds(1)
    let healthy = Double(running.count { $0 != victim })
    times.missing += seconds * Double(missing) / healthy
    times.stale += seconds * Double(stale) / healthy
    times.impaired += seconds * Double(impaired)
    return missing + stale + impaired > 0
  }

  /// Returns the other members that one does not offer. Shoal offers those that are available, as `pick` does. Classic
  /// SWIM offers the living ones, as memberlist does.
  private mutating func absent(at name: String) throws -> Set<String> {
    let revision = try cluster.read(name) { $0.membersRevision + $0.suspectsRevision }
    if let view = views[name], view.revision == revision { return view.absent }
    let isClassic = cluster.plan.configuration.features.isEmpty
    let absent = try cluster.read(name) { engine in
      let silent = Set(engine.suspects)
      var absent: Set<String> = []
      engine.forEachMember { member in
        let isOffered = isClassic ? member.status.isLiving : member.isAvailable && !silent.contains(member.id)
        if !isOffered { absent.insert(member.name) }
      }
      return absent.subtracting([name])
    }
    views[name] = (revision, absent)
    return absent
  }
}

extension SimulatedCluster: ViewedCluster {
  var elapsed: Duration { world.now }
  var names: [String] { world.admitted }

  func read<Value: Sendable>(_ name: String, _ body: (borrowing Engine) -> Value) throws -> Value {
    guard let node = world.node(named: name) else { throw StepFailure("\(name) does not run.") }
    return body(node.engine)
  }

  func play(_ fault: ViewFault, on name: String, while body: () throws -> Void) throws {
    let nodes = Nodes.named([name])
    let played: Fault =
      switch fault.effect {
      case .cut: .cut(.touching(nodes))
      case .freeze: .freeze(nodes)
      case .pause: .pause(nodes)
      case .loss: .loss(.from(.everyone), percent: ViewFault.lossPercent)
      case .killed: .crash(nodes)
      case .silent: .cutPower(nodes)
      }
    world.schedule([.from(world.now, for: fault.length, played)])
    try body()
  }
}

extension RealCluster: ViewedCluster {
  var elapsed: Duration { Machine.duration(from: 0, to: Machine.now) }
  var names: [String] { meshes.keys.sorted() }

  func read<Value: Sendable>(_ name: String, _ body: (borrowing Engine) -> Value) throws -> Value {
    try mesh(name).readEngine(body)
  }

  func play(_ fault: ViewFault, on name: String, while body: () throws -> Void) throws {
    let (victim, all, effect) = (try mesh(name), Array(meshes.values), fault.effect)
    func set(isOn: Bool) throws {
      try wait {
        switch effect {
        case .cut:
          for mesh in all {
            try await mesh.cutLinks(to: Set((!isOn ? [] : mesh.id == victim.id ? all : [victim]).map(\.endpoint)))
          }
        case .loss: for mesh in all { try await mesh.loseDatagrams(percent: isOn ? ViewFault.lossPercent : 0) }
        case .freeze, .pause, .killed, .silent:
          if isOn {
            try await victim.standStill(effect == .pause ? .process : .machine)
          } else {
            try await victim.goOn()
          }
        }
      }
    }
    try set(isOn: true)
    try body()
    try set(isOn: false)
  }
}
#endif
