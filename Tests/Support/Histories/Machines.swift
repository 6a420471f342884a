import Shoal
import ShoalTesting
import Synchronization

/// Carries out the steps of a history in a test cluster, with the settings of the manual.
///
/// Its state is confined to the cluster's thread.
final class Machines: @unchecked Sendable {
  private(set) var site: Site
  let cluster: TestCluster
  let ledger = Ledger()
  /// The number of each machine in the test cluster.
  private var hosts: [Int]
  private var hostCount: Int
  /// The start or leave that is under way on a machine.
  private var pending: [Int: Task<Void, any Error>] = [:]

  /// The settings of the first three members, which found the cluster.
  static func founding(_ start: History.Start) -> @Sendable (inout MeshConfiguration) -> Void {
    { configuration in
      guard let number = Int(configuration.name.dropFirst("node-".count)), number < 3 else { return }
      configure(&configuration, as: Site(start).machines[number])
    }
  }

  private static func configure(_ configuration: inout MeshConfiguration, as machine: Site.Machine) {
    configuration.name = machine.name
    configuration.coordination = CoordinationConfiguration()
    configuration.placement = nil
    guard machine.kind != .worker, !machine.isDemoted else { return configuration.coordination.role = .worker }
    configuration.coordination.quorum = .expectedSize(3)
    guard machine.kind == .server else { return configuration.coordination.isEligible = false }
    configuration.coordination.role = .server
    var placement = PlacementConfiguration()
    (placement.copies, placement.partitions, placement.storeMemoryLimit) = (3, Ledger.partitions, 1 << 24)
    configuration.placement = placement
  }

  /// Completes the cluster with which a history begins, and starts the applications.
  init(_ cluster: TestCluster, start: History.Start) async throws {
    (self.cluster, site, hosts, hostCount) = (cluster, Site(start), [0, 1, 2], 3)
    for index in hosts.indices { runApplication(on: index, cluster[index]) }
    for index in site.machines.indices.dropFirst(3) {
      hosts.append(try await addHost())
      self.start(index)
      try await pending[index]?.value
    }
    guard start == .hadSpare else { return }
    let spare = try await cluster.restart(try await addHost(), configure: Self.joining(as: .init(name: "d")))
    try await cluster.wait { cluster.isSettled && spare.handover(of: spare.myself).partitions > 0 }
    try await spare.drain()
    try await cluster.wait { !spare.handover(of: spare.myself).isPending }
    await cluster.leave(hostCount - 1)
  }

  /// The settings of every later start. The cluster exists, so no server may found one.
  private static func joining(as machine: Site.Machine) -> @Sendable (inout MeshConfiguration) -> Void {
    { configuration in
      configure(&configuration, as: machine)
      configuration.membership.joinsOnly = true
    }
  }

  /// Makes a host known to the test cluster, by a process that meets no member.
  private func addHost() async throws -> Int {
    try await cluster.addMember { ($0.seeds, $0.placement, $0.stateFile) = ([], nil, nil) }
    await cluster.crash(hostCount)
    hostCount += 1
    return hostCount - 1
  }

  /// The machines whose members run, and are not paused.
  var running: [Int] {
    site.machines.indices.filter { site.machines[$0].process == .running && ledger.mesh($0) != nil }
  }

  /// Whether the disk of any server knows the cluster. A worker forgets it.
  var remembersCluster: Bool {
    site.machines.indices.contains { index in
      let machine = site.machines[index]
      return machine.keepsData && !machine.isBlank && !isDiscarded(index)
        && ledger.state.withLock { $0.joined.contains(index) }
    }
  }

  /// Whether a machine is a namesake that is no member, so that `startAll` takes it away.
  private func isDiscarded(_ index: Int) -> Bool {
    site.machines[index].isNamesake && ledger.mesh(index)?.phase != .admitted
  }

  func noteHealth() { site.noteHealth() }

  // MARK: Steps

  func perform(_ step: Step) async throws {
    let before = site
    let index = site.index(of: step.machine) ?? 0
    // An operator waits for the previous command on the same machine. A fault does not.
    if [.stop, .start, .demote, .drain].contains(step.act), site.machines[index].process != .paused {
      try await pending[index]?.value
    }
    if step.act == .add || step.act == .namesake { hosts.append(try await addHost()) }
    site = site.after(step)
    let host = hosts[index]
    switch step.act {
    case .stop: pending[index] = cluster.task { [cluster] in await cluster.leave(host) }
    case .kill: await cluster.crash(host)
    case .wipe: await cluster.powerOff(host)
    case .pause:
      cluster.pause(host)
      ledger.reset(index)
    case .start where before.machines[index].process == .paused:
      cluster.resume(host)
      ledger.reset(index)
    case .start, .demote:
      if before.machines[index].isBlank || step.act == .demote { ledger.state.withLock { _ = $0.joined.remove(index) } }
      start(index, keepingDisk: !before.machines[index].isBlank)
    case .drain: if let mesh = ledger.mesh(index) { cluster.task { try await mesh.drain() } }
    case .evict: evict(index)
    case .cut, .heal: connect()
    case .add, .namesake:
      connect()
      start(hosts.count - 1)
    }
  }

  private func start(_ index: Int, keepingDisk: Bool = true) {
    let (host, settings) = (hosts[index], Self.joining(as: site.machines[index]))
    pending[index] = cluster.task { [self] in
      // The cluster may refuse a name that is taken, and a later step may end the process.
      guard let mesh = try? await cluster.restart(host, keepingDisk: keepingDisk, configure: settings) else { return }
      runApplication(on: index, mesh)
    }
  }

  private func runApplication(on index: Int, _ mesh: Mesh) {
    ledger.state.withLock { $0.meshes[index] = mesh }
    ledger.reset(index)
    let application = Application(machine: index, mesh: mesh, cluster: cluster, ledger: ledger) { [self] in
      mesh.placement.isEnabled ? ledger.failingSince(index) : serversFailingSince(beside: index)
    }
    cluster.task(on: hosts[index]) { _ in await application.run() }
  }

  /// Since when the calls of all servers have failed that a member without stores reaches; nil if it reaches none.
  private func serversFailingSince(beside index: Int) -> Duration? {
    let servers = running.filter {
      site.machines[$0].keepsData && site.machines[$0].isFar == site.machines[index].isFar
    }
    let times = servers.compactMap(ledger.failingSince)
    return times.count == servers.count ? times.max() : nil
  }

  /// Evicts a member by a command to another running member, on the near side if possible.
  private func evict(_ index: Int) {
    let others = running.filter { site.machines[$0].name != site.machines[index].name }
    guard let mesh = (others.first { !site.machines[$0].isFar } ?? others.first).flatMap(ledger.mesh),
      let member = mesh.latestMember(named: site.machines[index].name)
    else { return }
    cluster.task { try await mesh.evict(member.id) }
  }

  /// Makes the links agree with the sides of the machines.
  private func connect() {
    cluster.heal()
    let far = hosts.indices.filter { site.machines[$0].isFar }.map { hosts[$0] }
    if !far.isEmpty { cluster.partition(far, from: hosts.filter { !far.contains($0) }) }
  }

  // MARK: The end

  /// Heals the network, resumes and undrains all members, and starts all others with their own settings.
  func startAll() async throws {
    try await perform(Step(act: .heal, machine: nil))
    for machine in site.machines where machine.process == .paused {
      try await perform(Step(act: .start, machine: machine.label))
    }
    // Members that were evicted or superseded behind the partition learn that now, and stop.
    if site.lostDisks > 0 { try await cluster.run(for: .seconds(5)) }
    for (index, machine) in site.machines.enumerated() where machine.isDemoted && machine.process != .down {
      try await perform(Step(act: .stop, machine: machine.label))
      try await pending[index]?.value
    }
    for index in site.machines.indices where isDiscarded(index) { await cluster.crash(hosts[index]) }
    for (index, machine) in site.machines.enumerated() where machine.process == .down && !hasRunningNamesake(index) {
      try await perform(Step(act: .start, machine: machine.label))
    }
    for mesh in running.compactMap(ledger.mesh) where mesh.drainProgress.isDraining { try? await mesh.undrain() }
  }

  /// Starts the members again that have stopped by themselves, as a supervisor does.
  func restartStopped() async throws {
    for (index, machine) in site.machines.enumerated() where !machine.isNamesake {
      try await pending[index]?.value
      if ledger.mesh(index) == nil, !hasRunningNamesake(index) { start(index, keepingDisk: !machine.isBlank) }
    }
  }

  private func hasRunningNamesake(_ index: Int) -> Bool {
    let others = running.filter { $0 != index && site.machines[$0].name == site.machines[index].name }
    return others.contains { ledger.mesh($0)?.phase == .admitted }
  }
}
