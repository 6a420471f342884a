public import Shoal
import ShoalCore
import Synchronization

/// Starts, pauses and ends the processes of a test cluster.
extension TestCluster {
  /// Memory for stores on each member, unless `configure` sets another limit.
  private static let storeMemoryLimit = 1 << 26
  /// Partitions of the key space, unless `configure` sets another number. Few partitions make tests quick.
  private static let partitions = 16

  /// Starts one more member, with the next number. Returns as `Mesh.start` does.
  @discardableResult
  public func addMember() async throws -> Mesh { try await addMember { _ in } }

  /// Starts one more member with settings of its own, such as those of a new release.
  ///
  /// - Parameter configure: runs after the cluster's `configure`, at this start and at each restart.
  @discardableResult
  public func addMember(configure: @escaping @Sendable (inout MeshConfiguration) -> Void) async throws -> Mesh {
    let machine = state.withLock { state in
      let number = state.machines.count { $0.address.port != 0 }
      let address = Endpoint(v4: 0x0A00_0001 + UInt32(number), port: 7_946)
      state.machines.append(
        TestMachine(
          name: number.testMemberName, address: address, tags: network.place(address, as: number), configure: configure)
      )
      return state.machines[state.machines.count - 1]
    }
    return try await start(machine, isFirst: machine.name == 0.testMemberName)
  }

  /// Connects a client to the cluster. It runs on a machine of its own, and is closed when the test ends.
  ///
  /// - Parameters:
  ///   - name: identifies the client in link faults and in `pause`.
  ///   - members: the members that the client may connect to first. Default nil: all members. In a topology, the
  ///     client is in the zone of the first of them.
  ///   - configure: changes the client's settings.
  public func connectClient(
    _ name: String = "client", through members: [any TestMember]? = nil,
    configure: (inout MeshClientConfiguration) -> Void = { _ in }
  ) async throws -> MeshClient {
    let machines = state.withLock(\.machines)
    guard !machines.contains(where: { $0.name == name }), !name.hasPrefix("node-") else {
      throw Failure(description: "the name \"\(name)\" is taken, or kept for members; give the client another name")
    }
    let seeds = members?.compactMap { memberMachine($0)?.address.description } ?? seeds
    try throwFailure()
    let machine = TestMachine(name: name, address: Endpoint(v4: 0x0A80_0001 + UInt32(machines.count), port: 0))
    state.withLock { $0.machines.append(machine) }
    let neighbour = members?.first?.testMemberName
    _ = network.place(
      machine.address, as: machines.filter { $0.address.port != 0 }.firstIndex { $0.name == neighbour } ?? 0)
    let process = newProcess(on: machine)
    let member = machines.first?.mesh?.configuration
    var configuration = MeshClientConfiguration(clusterID: member?.clusterID ?? "")
    configuration.transport = InMemoryHostTransport(network: network, host: machine.address)
    configuration.logger = process.logger(to: history)
    configuration.insecure = member?.insecure ?? false
    let transport = configuration.transport
    configure(&configuration)
    configuration.transport = Self.replacingSockets(of: configuration.transport, by: transport)
    configuration.runtime = process.runtime
    let client = try await MeshClient.connect(
      to: seeds, key: member?.key, configuration: configuration, on: process.runtime.loop)
    change(name) { $0.client = client }
    return client
  }

  /// Starts a task in the process of a member. The task pauses with the member, and is cancelled when the member ends.
  @discardableResult
  public func task<Value: Sendable>(
    on member: some TestMember, _ body: @escaping @Sendable (Mesh) async throws -> Value
  ) -> Task<Value, any Error> {
    guard let machine = machine(member), let process = machine.process, let mesh = machine.mesh else {
      let failure = Failure(description: "\(member.testMemberName) is not a member, so no task can run on it")
      fail(failure)
      return task { throw failure }
    }
    return process.task { try await body(mesh) }
  }

  /// Starts a task of the test itself, instead of `Task.init`. It is never paused, and is cancelled when the test ends.
  @discardableResult
  public func task<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) -> Task<Value, any Error> {
    test.task { try await body() }
  }

  // MARK: Faults of processes

  /// Kills a member's process, as `kill -9` does. Its machine then refuses connections.
  public func crash(_ member: some TestMember) async {
    guard let machine = memberMachine(member) else { return }
    history.note(fault: "\(machine.name) crashes")
    await stop(machine)
    network.setPower(of: machine.address, isOn: true)
  }

  /// Cuts the power of a member's machine, which then answers nothing until the member is restarted.
  public func powerOff(_ member: some TestMember) async {
    guard let machine = memberMachine(member) else { return }
    history.note(fault: "\(machine.name) loses power")
    await stop(machine)
  }

  /// Makes a member leave gracefully, as `Mesh.leave(timeout:)` does. Its tasks are cancelled afterwards.
  public func leave(_ member: some TestMember, timeout: Duration = .seconds(10)) async {
    guard let machine = memberMachine(member), let process = machine.process, process.isAlive else { return }
    history.note(fault: "\(machine.name) leaves")
    process.resume()
    await process.runtime.task { await (try? machine.start?.value)?.leave(timeout: timeout) }.value
    // The member may have been crashed and restarted meanwhile.
    guard process.isAlive else { return }
    change(machine.name) { ($0.disk, $0.isPaused) = (process.disk.copy(), false) }
    process.end()
  }

  /// Starts a member again, with a new NodeID. A member that still runs is crashed first.
  ///
  /// - Parameter keepingDisk: false gives the member an empty disk.
  /// - Returns: the new process, as `Mesh.start` does. The subscript of the cluster returns it from now on.
  /// - Throws: the errors of `Mesh.start`, and `Failure` when another task stops the member while it starts.
  @discardableResult
  public func restart(_ member: some TestMember, keepingDisk: Bool = true) async throws -> Mesh {
    // Another task may be stopping or starting the member at the same time.
    if let machine = memberMachine(member), machine.process?.isAlive == false { await end(machine) }
    while memberMachine(member)?.process?.isAlive == true { await crash(member) }
    if !keepingDisk { change(member.testMemberName) { $0.disk = MemoryDisk() } }
    try throwFailure()
    guard let machine = memberMachine(member) else { throw CancellationError() }
    history.note(fault: "\(machine.name) restarts\(keepingDisk ? "" : " with an empty disk")")
    return try await start(machine, isFirst: false)
  }

  /// Starts a member again with other settings, as a deploy or rollback does. A member that still runs is crashed
  /// first, so call `leave` before for a graceful restart.
  ///
  /// - Parameters:
  ///   - keepingDisk: false gives the member an empty disk.
  ///   - configure: runs after the cluster's `configure`, at this start and at later restarts. It replaces the closure of
  ///     an earlier `restart` or `addMember`.
  @discardableResult
  public func restart(
    _ member: some TestMember, keepingDisk: Bool = true,
    configure: @escaping @Sendable (inout MeshConfiguration) -> Void
  ) async throws -> Mesh {
    change(member.testMemberName) { $0.configure = configure }
    return try await restart(member, keepingDisk: keepingDisk)
  }

  /// Sets the wall clock of a member's or client's machine, also for later restarts. The clock jumps at once, and then
  /// keeps its offset. Monotonic time, and so each sleep, is not affected.
  ///
  /// - Parameter offset: how far the clock is ahead of the others; negative for behind. At most 50 years.
  public func setClock(of member: some TestMember, offset: Duration) {
    guard let machine = machine(member) else { return }
    guard VirtualTimeRuntime.clockOffsets.contains(offset) else {
      return fail("the clock of \(machine.name) has the offset \(offset); give one of at most 50 years")
    }
    history.note(fault: "the clock of \(machine.name) is set to the offset \(offset)")
    change(machine.name) { $0.clockOffset = offset }
    machine.process?.runtime.setClock(offset: offset)
  }

  /// Makes all writes to a member's disk fail, or work again. A restart repairs the disk too. The member notices the
  /// failure at its next write.
  public func setDisk(of member: some TestMember, isFailing: Bool) {
    guard let machine = memberMachine(member) else { return }
    history.note(fault: "the disk of \(machine.name) \(isFailing ? "fails" : "works")")
    machine.process?.disk.isFailing.store(isFailing, ordering: .relaxed)
  }

  /// Stops a member or client and all its tasks until `resume`, as SIGSTOP does. Its machine still accepts connections.
  /// A call to the paused process waits.
  public func pause(_ member: some TestMember) {
    guard let machine = machine(member), let process = machine.process, process.isAlive else { return }
    history.note(fault: "\(machine.name) pauses")
    change(machine.name) { $0.isPaused = true }
    process.pause()
  }

  /// Resumes a paused member or client.
  public func resume(_ member: some TestMember) {
    guard let machine = machine(member), machine.isPaused else { return }
    history.note(fault: "\(machine.name) resumes")
    change(machine.name) { $0.isPaused = false }
    machine.process?.resume()
  }

  // MARK: Starting and stopping

  private var seeds: [String] { state.withLock(\.machines).filter { $0.address.port != 0 }.map(\.address.description) }

  /// The seed nodes of a member: the first other machines, or in a larger cluster the first that run.
  private func seeds(for machine: TestMachine) -> [String] {
    let others = state.withLock(\.machines).filter { $0.address.port != 0 && $0.name != machine.name }
    let running = others.count > Self.seedLimit ? others.filter { $0.process?.isAlive == true } : []
    let stopped = others.filter { running.isEmpty || $0.process?.isAlive != true }
    return (running + stopped).prefix(Self.seedLimit).map(\.address.description)
  }

  private func memberMachine(_ member: some TestMember) -> TestMachine? {
    guard let machine = machine(member) else { return nil }
    if machine.address.port != 0 { return machine }
    fail("\(machine.name) is a client, which cannot crash, leave or restart; close it, or cut its links")
    return nil
  }

  private func change(_ name: String, _ body: (inout TestMachine) -> Void) {
    state.withLock { state in
      if let place = state.machines.firstIndex(where: { $0.name == name }) { body(&state.machines[place]) }
    }
  }

  private func newProcess(on machine: TestMachine) -> TestProcess {
    let process = TestProcess(
      machine.name, disk: machine.disk, seed: state.withLock { $0.random.next() }, on: scheduler)
    process.runtime.setClock(offset: machine.clockOffset)
    state.withLock { $0.processNames[process.runtime.loop.process] = machine.name }
    change(machine.name) { $0.process = process }
    network.setPower(of: machine.address, isOn: true)
    return process
  }

  private func start(_ machine: TestMachine, isFirst: Bool) async throws -> Mesh {
    let process = newProcess(on: machine)
    let seeds = isFirst ? [] : seeds(for: machine)
    var configuration = MeshConfiguration(
      name: machine.name, clusterID: "test", key: key, bind: machine.address.description,
      seeds: seeds)
    configuration.transport = network
    configuration.tags = machine.tags
    configuration.logger = process.logger(to: history)
    configuration.stateFile = "shoal.state"
    configuration.placement = PlacementConfiguration()
    configuration.placement?.storeMemoryLimit = Self.storeMemoryLimit
    configuration.placement?.partitions = Self.partitions
    configuration.entryStorage = process.disk
    configure(&configuration)
    machine.configure(&configuration)
    if Endpoint(configuration.bind)?.host != machine.address.host {
      (configuration.bind, configuration.advertise, configuration.seeds) = (machine.address.description, nil, seeds)
    }
    configuration.tags.merge(machine.tags) { own, _ in own }
    configuration.transport = Self.replacingSockets(of: configuration.transport, by: network)
    if configuration.entryStorage is MemoryDisk,
      configuration.stateFile == nil || configuration.placement?.storeMemoryLimit == nil
    {
      configuration.entryStorage = nil
    }
    configuration.runtime = process.runtime
    let start = process.task { [configuration] in try await Mesh.start(configuration, on: process.runtime.loop) }
    change(machine.name) { $0.start = start }
    let result = await start.result
    guard process.isAlive else { throw Failure(description: "\(machine.name) was stopped while it started") }
    if case .failure = result { process.end() }
    let mesh = try result.get()
    change(machine.name) { $0.mesh = mesh }
    if let service {
      _ = process.task { [self] in
        do { try await service(mesh) } catch {
          if process.isAlive, mesh.phase != .stopped, !mesh.myself.flags.contains(.leaving) { fail(error) }
        }
      }
    }
    return mesh
  }

  /// Moves `.sockets` and `.tcp` onto the network in memory, so that the settings of production work in a test.
  private static func replacingSockets(of transport: any Transport, by memory: any Transport) -> any Transport {
    if transport is SocketTransport { return memory }
    return (transport as? TCPTransport)?.usesSockets == true ? TCPTransport(over: memory) : transport
  }

  /// Most seeds that a member is given.
  private static let seedLimit = 8

  /// Ends a process at once, and leaves its machine without power.
  private func stop(_ machine: TestMachine) async {
    network.setPower(of: machine.address, isOn: false)
    guard let process = machine.process, process.isAlive else { return }
    change(machine.name) { ($0.disk, $0.isPaused) = (process.disk.copy(), false) }
    process.end()
    await end(machine)
  }

  /// Closes the port of a process that has ended.
  private func end(_ machine: TestMachine) async {
    await (try? machine.start?.value)?.stop(awaitingTasksFor: .milliseconds(1))
    await machine.client?.close(timeout: .zero)
  }

  func stopAll() async {
    for machine in state.withLock(\.machines) { await stop(machine) }
    // Tasks that wait for a timeout of the stopped processes get their errors.
    try? await clock.sleep(for: .seconds(60))
  }
}
