import Shoal
import ShoalCore
import ShoalTesting
import Synchronization

/// A cluster of a few servers and unequal workers, and what its operator knows about the machines.
///
/// Only the test's own task uses it.
final class Fleet: @unchecked Sendable {
  /// The settings by which a worker differs from a server.
  enum Worker: CaseIterable {
    /// Only the key and the seeds.
    case plain
    case declared
    case notEligible
    case observer
    case coordinationOff
    /// The servers' quorum, and not eligible.
    case withQuorum
    /// The servers' quorum, and neither a state file nor placement.
    case diskless
    /// Another quorum, policy and lease, and no state file.
    case otherRules
  }

  struct Machine {
    /// Nil for a server.
    var worker: Worker?
    var hasStateFile = true
    var joinsOnly = false
    var zone: String?
    /// A number of replicas that differs from the fleet's.
    var copies: Int?
    var isRunning = false
    /// Whether the machine will never start again.
    var isGone = false
  }

  /// A DNS name that lists the servers.
  private final class Service: SeedProvider {
    let listed = Mutex<[String]>([])
    func addresses() -> [String] { listed.withLock { $0 } }
  }

  /// The health check of each machine.
  private final class Checks: Sendable {
    struct Failure: Error {}

    let failing = Mutex<Set<String>>([])

    func check(of name: String, startsUnavailable: Bool) -> HealthCheck {
      HealthCheck(startsUnavailable: startsUnavailable) { [self] in
        if failing.withLock({ $0.contains(name) }) { throw Failure() }
      }
    }
  }

  let cluster: TestCluster
  let quorum: Quorum
  let hasStores: Bool
  let declaresServers: Bool
  let hasZones: Bool
  var lease = Duration.seconds(2)
  var copies = 3
  var machines: [Machine] = []
  private let service = Service()
  private let checks = Checks()
  private var random: PRNG

  init(_ cluster: TestCluster) {
    var random = PRNG(seed: cluster.seed)
    quorum =
      switch random.below(6) {
      case 0: .voters(["node-0", "node-1", "node-2"])
      case 1: .expectedSize(5)
      default: .expectedSize(3)
      }
    (hasStores, declaresServers) = (random.below(4) > 0, random.below(2) == 0)
    hasZones = random.below(3) == 0
    (self.cluster, self.random) = (cluster, random)
  }

  var hasNamedVoters: Bool { if case .voters = quorum { true } else { false } }
  var servers: [Int] { machines.indices.filter { machines[$0].worker == nil && !machines[$0].isGone } }
  var workers: [Int] { machines.indices.filter { machines[$0].worker != nil && !machines[$0].isGone } }
  var running: [Int] { machines.indices.filter { machines[$0].isRunning } }
  var runningServers: [Int] { servers.filter { machines[$0].isRunning } }

  // MARK: Random choices

  func draw(_ range: ClosedRange<Int>) -> Int { range.lowerBound + random.below(range.count) }
  func toss() -> Bool { draw(0...1) == 0 }
  func pick<Value>(_ values: [Value]) -> Value { values[draw(0...values.count - 1)] }

  func shuffled(_ numbers: [Int]) -> [Int] {
    var numbers = numbers
    random.shuffle(&numbers)
    return numbers
  }

  func pause(upTo seconds: Int) async throws { try await cluster.run(for: .milliseconds(draw(0...seconds * 1_000))) }

  // MARK: Machines

  /// Adds a machine that does not run yet.
  func add(_ machine: Machine) async throws -> Int {
    if !machines.isEmpty { try await cluster.addMember(configure: Self.apart) }
    machines.append(machine)
    if hasZones { machines[machines.count - 1].zone = pick(["a", "b", "c"]) }
    await cluster.crash(machines.count - 1)
    listServers()
    return machines.count - 1
  }

  /// The settings of a process that only makes its machine known to the test cluster.
  static let apart: @Sendable (inout MeshConfiguration) -> Void = {
    ($0.seeds, $0.placement, $0.stateFile, $0.coordination.isEligible) = ([], nil, nil, false)
  }

  func addWorker() async throws -> Int {
    let kind = pick(Worker.allCases)
    return try await add(Machine(worker: kind, hasStateFile: kind != .diskless && kind != .otherRules && toss()))
  }

  /// Starts machines together.
  func start(_ numbers: [Int], keepingDisk: Bool = true) async throws {
    let starts = numbers.map { number in
      machines[number].isRunning = true
      return cluster.task { [cluster, configure = settings(of: machines[number])] in
        try await cluster.restart(number, keepingDisk: keepingDisk, configure: configure)
      }
    }
    for start in starts { _ = try await start.value }
  }

  func leave(_ numbers: [Int]) async throws {
    for number in numbers { machines[number].isRunning = false }
    for leave in numbers.map({ number in cluster.task { [cluster] in await cluster.leave(number) } }) {
      try await leave.value
    }
  }

  func crash(_ numbers: [Int]) async {
    for number in numbers {
      machines[number].isRunning = false
      if toss() { await cluster.crash(number) } else { await cluster.powerOff(number) }
    }
  }

  func setService(of number: Int, isFailing: Bool) {
    checks.failing.withLock { if isFailing { $0.insert("node-\(number)") } else { $0.remove("node-\(number)") } }
  }

  func discard(_ numbers: [Int]) {
    for number in numbers { machines[number].isGone = true }
    listServers()
  }

  private func listServers() { service.listed.withLock { $0 = servers.map { "10.0.0.\($0 + 1):7946" } } }

  private func settings(of machine: Machine) -> @Sendable (inout MeshConfiguration) -> Void {
    { [service, checks, seed = cluster.seed, quorum, lease, copies, hasStores, declaresServers] configuration in
      (configuration.seeds, configuration.seedProviders) = ([], [service])
      configuration.coordination = CoordinationConfiguration()
      configuration.stateFile = machine.hasStateFile ? "state" : nil
      (configuration.placement, configuration.tags["zone"]) = (nil, machine.zone)
      configuration.tags["role"] = machine.worker == nil ? "server" : "worker"
      configuration.healthCheck = checks.check(of: configuration.name, startsUnavailable: seed.isMultiple(of: 2))
      if [nil, .withQuorum, .diskless].contains(machine.worker) {
        (configuration.coordination.quorum, configuration.coordination.leaseTime) = (quorum, lease)
      }
      switch machine.worker {
      case nil:
        if hasStores { configuration.placement = Self.placement(copies: machine.copies ?? copies) }
        if declaresServers { configuration.coordination.role = .server }
        configuration.membership.joinsOnly = machine.joinsOnly
      case .plain, .diskless: break
      case .declared: configuration.coordination.role = .worker
      case .notEligible, .withQuorum: configuration.coordination.isEligible = false
      case .observer: configuration.role = .observer
      case .coordinationOff: configuration.coordination.isEnabled = false
      case .otherRules:
        (configuration.coordination.quorum, configuration.coordination.policy) = (.expectedSize(1), .highestID)
        configuration.coordination.leaseTime = .seconds(5)
      }
    }
  }

  private static func placement(copies: Int) -> PlacementConfiguration {
    var placement = PlacementConfiguration()
    (placement.copies, placement.partitions, placement.storeMemoryLimit) = (copies, 16, 1 << 24)
    return placement
  }
}
