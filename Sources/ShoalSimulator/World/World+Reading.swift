import ShoalCore

/// Commands to a simulated world, such as to start, crash or pause a node. Each acts at the present moment. A restarted
/// node keeps its name.
///
/// A command that is impossible, such as crashing a stopped node, does nothing and returns false. `faults` counts what
/// did happen.
extension World {
  /// Starts `count` nodes, `node-0` and so on: the first founds the cluster, the others join all at once. The first
  /// `seeds` nodes are the seed nodes.
  @discardableResult
  public func start(_ count: Int, seeds: Int = 1) -> [String] {
    let first = machines.count
    let names = (first..<first + count).map { "node-\($0)" }
    let seedNames = Array(names.prefix(max(1, seeds)))
    for name in names { join(name, through: seedNames) }
    return names
  }

  /// Starts a node that joins through the seed nodes in `seeds`. A node that is its own first seed node founds a
  /// cluster at once, unless the seeds are host names.
  ///
  /// - Parameter name: the name of the new node.
  /// - Parameter seeds: the names of the seed nodes.
  /// - Parameter byHostName: whether to give the seeds as host names, which the node has to look up.
  @discardableResult
  public func join(_ name: String, through seeds: [String], byHostName: Bool = false) -> Bool {
    let index = machine(named: name)
    guard process(on: index) == nil else { return false }
    machines[Int(index)].seeds = seeds.map { seed in
      byHostName
        ? .host(seed, port: SimulatedMachine.port) : .endpoint(machines[Int(machine(named: seed))].endpoint)
    }
    let own = SeedAddress.endpoint(machines[Int(index)].endpoint)
    // The founder of a cluster waits for no other seeds, even if some start later.
    let addresses = seeds.first == name && !byHostName ? [own] : machines[Int(index)].seeds
    begin(on: index, addresses: addresses)
    faults.joins += 1
    return true
  }

  /// Kills the process. Its port refuses connections from now on; with `.power` the whole machine falls silent.
  @discardableResult
  public func crash(_ name: String, _ kind: CrashKind = .process) -> Bool {
    guard let node = node(named: name) else { return false }
    let isRunning = node.state == .running || node.state == .paused
    guard isRunning else { return false }
    if kind == .power { machines[Int(node.machine)].isPowered = false }
    end(node, as: .crashed, isSilent: kind == .power || node.isFrozen)
    if kind == .process { faults.crashes += 1 } else { faults.powerCuts += 1 }
    beginDeparture(of: node, kind: .crash)
    return true
  }

  /// Starts a new process under the same name, and kills the old one if it still runs. By default, the new process has
  /// the old address and the seed nodes of the first start.
  @discardableResult
  public func restart(_ name: String, _ kind: Fault.Restart = .stale) -> Bool {
    guard let old = node(named: name), old.engine.phase != .leaving || old.state == .stopped else { return false }
    crash(name)
    let place = machines[Int(old.machine)]
    switch kind {
    case .stale: begin(on: old.machine, addresses: place.seeds)
    case .fresh: begin(on: old.machine, addresses: presentSeeds(for: place))
    case .elsewhere:
      let seeds = presentSeeds(for: place)
      let machine = buildMachine(named: name)
      machines[Int(machine)].seeds = seeds
      machines[Int(machine)].build = place.build
      begin(on: machine, addresses: seeds)
      faults.moves += 1
    }
    faults.restarts += 1
    return true
  }

  /// The addresses of up to three members and of the seed nodes (`keepsOneOf`); the machine's former seeds when there
  /// is not a member.
  private func presentSeeds(for place: SimulatedMachine) -> [SeedAddress] {
    var addresses: [SeedAddress] = []
    for node in nodes where addresses.count < 3 && node.isAdmitted && node.name != place.name {
      addresses.append(.endpoint(machines[Int(node.machine)].endpoint))
    }
    guard !addresses.isEmpty else { return place.seeds }
    // Adds the seed nodes, since the members in the list may be gone when the new process looks for others.
    for name in keepsOneOf where name != place.name {
      guard let seed = machines.first(where: { $0.name == name }).map({ SeedAddress.endpoint($0.endpoint) }) else {
        continue
      }
      if !addresses.contains(seed) { addresses.append(seed) }
    }
    return addresses
  }

  /// Stops the process as SIGSTOP does. Its kernel still accepts connections and queues datagrams.
  @discardableResult
  public func pause(_ name: String) -> Bool { halt(name, isFrozen: false) }

  /// Stops the whole machine, as a virtual one can be: nothing answers, and datagrams to it are lost.
  @discardableResult
  public func freeze(_ name: String) -> Bool { halt(name, isFrozen: true) }

  private func halt(_ name: String, isFrozen: Bool) -> Bool {
    guard let node = node(named: name), node.state == .running else { return false }
    node.state = .paused
    node.isFrozen = isFrozen
    node.scheduledWake = nil
    node.impairedSince = clock
    lastDisturbance = clock
    if isFrozen { faults.freezes += 1 } else { faults.pauses += 1 }
    countView(of: node)
    return true
  }

  /// Lets a paused or frozen process go on. It finds that it is late, reads its input, and then handles its timers.
  @discardableResult
  public func resume(_ name: String) -> Bool {
    guard let node = node(named: name), node.state == .paused else { return false }
    node.state = .running
    node.isFrozen = false
    recover(node)
    tellStall(of: node, lag: lag(of: node))
    catchUp(node)
    return true
  }

  /// Holds up everything that a node sends and receives, while its timers run.
  @discardableResult
  public func blockIO(_ name: String) -> Bool {
    guard let node = node(named: name), node.state == .running, !node.isBlocked else { return false }
    node.isBlocked = true
    node.impairedSince = node.impairedSince ?? clock
    lastDisturbance = clock
    faults.blocks += 1
    return true
  }

  /// Lets a blocked node send and receive again, beginning with what was held up.
  @discardableResult
  public func unblockIO(_ name: String) -> Bool {
    guard let node = node(named: name), node.isBlocked else { return false }
    node.isBlocked = false
    sendUnsent(of: node)
    endStarvation(of: node)
    return true
  }

  /// Lets a node receive nothing, while its timers run and its sends leave.
  @discardableResult
  public func starve(_ name: String) -> Bool {
    guard let node = node(named: name), node.state == .running, !node.isStarved else { return false }
    node.isStarved = true
    node.impairedSince = node.impairedSince ?? clock
    lastDisturbance = clock
    faults.starvations += 1
    return true
  }

  /// Lets a starved node receive again, beginning with the input that has waited.
  @discardableResult
  public func feed(_ name: String) -> Bool {
    guard let node = node(named: name), node.isStarved else { return false }
    node.isStarved = false
    endStarvation(of: node)
    return true
  }

  /// Lets a node's input or output go on, and tells its engine how long it has waited.
  private func endStarvation(of node: SimulatedNode) {
    guard node.state == .running, !node.holdsInput else { return }
    let span = node.impairedSince.map { clock.since($0) } ?? 0
    recover(node)
    if span > Self.tolerableLag {
      faults.stalls += 1
      call(node) { engine, now, outbox in engine.stalled(by: span, now: now, into: &outbox) }
    }
    catchUp(node)
  }

  private func recover(_ node: SimulatedNode) {
    lastDisturbance = clock
    if !node.holdsInput { node.impairedSince = nil }
    node.recoveredAt = clock
  }

  /// Makes a node handle everything with a delay of `span`; zero removes the delay.
  @discardableResult
  public func slow(_ name: String, by span: Duration) -> Bool {
    guard let node = node(named: name), node.state == .running || node.state == .paused else { return false }
    if node.delay > 0 { node.recoveredAt = clock }
    node.delay = Nanoseconds(span)
    lastDisturbance = clock
    if node.delay > 0 { faults.slowdowns += 1 }
    return true
  }

  /// Lets a machine's clocks run fast by this many millionths, or slow when the number is negative. Zero restores the
  /// normal rate.
  @discardableResult
  public func setClockRate(of name: String, perMillion deviation: Int) -> Bool {
    guard let node = node(named: name), node.state == .running || node.state == .paused else { return false }
    node.clock.changeRate(perMillion: deviation, at: clock)
    if deviation != 0 { faults.clockRates += 1 }
    node.scheduledWake = nil
    armWake(of: node)
    return true
  }

  /// Lets a machine's wall clock jump. After more than a second, the node renews its salt, as for a copied process. A
  /// forward jump of that size also counts as a stall.
  @discardableResult
  public func jumpWallClock(of name: String, by span: Duration) -> Bool {
    guard let node = node(named: name), node.state == .running else { return false }
    let milliseconds = span.components.seconds * 1_000 + span.components.attoseconds / 1_000_000_000_000_000
    node.clock.jumpWall(byMilliseconds: milliseconds)
    faults.wallJumps += 1
    if milliseconds.magnitude > 1_000 { changeSalt(of: node) }
    if milliseconds > 1_000, node.state == .running {
      call(node) { engine, now, outbox in
        engine.stalled(by: .milliseconds(UInt64(milliseconds)), now: now, into: &outbox)
      }
    }
    return true
  }

  /// Gives a node other tags: one update that all members have to learn. The tags from a topology stay, unless `tags`
  /// has other values for them.
  @discardableResult
  public func setTags(_ tags: [String: String], of name: String) -> Bool {
    guard let node = node(named: name), node.isAdmitted else { return false }
    let tags = network.tags(of: node.machine).merging(tags) { $1 }
    call(node) { engine, now, outbox in engine.perform(.setTags(tags), now: now, into: &outbox) }
    faults.updates += 1
    return true
  }

  /// Gives a node other metadata, which all members have to pull. Later processes of the node start with it.
  ///
  /// - Returns: false when the node is not a running member, and for more than 65,536 bytes.
  @discardableResult
  public func setMetadata(_ bytes: [UInt8], of name: String) -> Bool {
    guard let node = node(named: name), node.isAdmitted, bytes.count <= MetadataLimits.bytes else { return false }
    machines[Int(node.machine)].metadata = bytes
    call(node) { engine, now, outbox in engine.perform(.setMetadata(bytes), now: now, into: &outbox) }
    faults.metadataChanges += 1
    return true
  }

  /// Makes a node encrypt its datagrams under a new salt.
  @discardableResult
  public func renewSalt(of name: String) -> Bool {
    guard let node = node(named: name), node.isAdmitted else { return false }
    changeSalt(of: node)
    faults.updates += 1
    return true
  }

  /// Creates a network partition: the named groups, and all other nodes as one more group, no longer hear each other.
  /// Earlier partitions, cuts and flaps end.
  public func split(_ groups: [String]...) {
    heal()
    begin(.split(groups))
  }

  /// The names of the nodes in a region of the topology, running or not. `split(nodes(in: "eu-west"))` cuts its uplink.
  public func nodes(in region: String) -> [String] {
    machines.indices.filter {
      machineByName[machines[$0].name] == Int32($0)
        && network.tags(of: Int32($0))[MemberLocation.regionTag] == region
    }.map { machines[$0].name }
  }

  /// Limits the total throughput of all connections of a node's machine, in each direction; nil ends the limit.
  /// Datagrams are not limited.
  public func limitBandwidth(of name: String, toBytesPerSecond rate: Int?) {
    network.bandwidth.limitStreams(of: machine(named: name), to: rate.map { UInt64(max(1, $0)) })
  }

  /// Heals the network: ends every network partition, cut and flap.
  public func heal() {
    for fault in active where [.split, .cut, .flap].contains(fault.fault.kind) { end(fault.id) }
  }

  /// Changes how packets travel from now on.
  public func change(to conditions: NetworkConditions) {
    network.change(to: conditions)
    gapTolerance.disturb(at: clock)
  }

  /// How a process dies.
  public enum CrashKind: Sendable, Hashable {
    /// Only the process dies: its machine refuses connections to it.
    case process
    /// The whole machine loses power: nothing answers.
    case power
  }
}
