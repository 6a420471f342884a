import ShoalCore
import ShoalSecurity

/// Calls into the engines of simulated nodes, and carries out what they ask for.
extension World {
  /// Lateness above which a node tells its protocol engine that the process has stalled.
  static let tolerableLag = Nanoseconds.milliseconds(50)
  /// Lateness above which a node encrypts under a new salt, since its process may have been copied meanwhile, as with a
  /// virtual machine.
  static let saltLag = Nanoseconds.seconds(1)

  /// Returns the machine of a name, and builds it when the name is new.
  func machine(named name: String) -> Int32 {
    machineByName[name] ?? buildMachine(named: name)
  }

  /// Builds a new machine, which has the name from now on.
  func buildMachine(named name: String) -> Int32 {
    let index = Int32(machines.count)
    machines.append(SimulatedMachine(name: name, endpoint: SimulatedMachine.endpoint(at: Int(index)), seeds: []))
    network.addMachine(number: machineByName[name].map(network.number(of:)) ?? machineByName.count)
    if let before = machineByName[name] {
      machines[Int(index)].metadata = machines[Int(before)].metadata
      if disksMove {
        machines[Int(index)].memory = machines[Int(before)].memory
        machines[Int(index)].states = machines[Int(before)].states
      }
    }
    machineByName[name] = index
    return index
  }

  /// The process that runs on a machine, paused or not.
  func process(on machine: Int32) -> SimulatedNode? {
    guard machine >= 0, machines[Int(machine)].process >= 0 else { return nil }
    let node = nodes[Int(machines[Int(machine)].process)]
    return node.state == .running || node.state == .paused ? node : nil
  }

  /// Starts a process and lets it join.
  func begin(on machine: Int32, addresses: [SeedAddress]) {
    let node = launch(on: machine)
    node.seeds = addresses
    call(node) { engine, now, outbox in engine.perform(.join(seeds: addresses), now: now, into: &outbox) }
  }

  /// Ends a process; nothing reaches it any more.
  func end(_ node: SimulatedNode, as state: SimulatedProcessState, isSilent: Bool = false) {
    for case .packet(let id) in node.backlog { pool.discard(id) }
    for id in node.unsent { pool.discard(id) }
    node.backlog.removeAll()
    node.unsent.removeAll()
    node.state = state
    node.scheduledWake = nil
    if state == .stopped { stopMessages(of: node) }
    node.endedAt = clock
    recording?.ended(node, at: clock)
    machines[Int(node.machine)].clock = node.clock
    breakLinks(of: node, isSilent: isSilent)
    countView(of: node)
    if checks == .all, state == .stopped { checkStopped(node) }
  }

  func beginDeparture(of node: SimulatedNode, kind: Departure.Kind) {
    recording?.follow(kind == .crash ? .dead : .left, about: node, at: clock)
    departureOf[node.index] = departures.count
    departures.append(Departure(name: node.name, kind: kind, instant: clock))
  }

  /// Makes one call into a node's protocol engine, and carries out what the node asks for, such as sending datagrams.
  func call(_ node: SimulatedNode, _ body: (inout Engine, Now, inout Outbox) -> Void) {
    act(node) { core, now, outbox in body(&core.engine, now, &outbox) }
  }

  /// Makes one call into a node, and carries out what it asks for, as the driver of a real node does.
  func act(_ node: SimulatedNode, _ body: (inout Node<Engine>, Now, inout Outbox) -> Void) {
    let now = node.now(at: clock)
    node.observations?.noteStep(at: now.monotonic, deadline: node.core.nextDeadline, of: node.engine)
    body(&node.core, now, &outbox)
    repeat {
      node.core.settle(now: now, into: &outbox)
      carryOut(node)
    } while node.state == .running && node.core.hasWork
    causes?.noteTimers(of: node)
    faults.publicationsRerouted += Int(node.core.broadcaster.counters.rerouted - node.reroutedSeen)
    node.reroutedSeen = node.core.broadcaster.counters.rerouted
    guard node.state == .running || node.state == .paused else { return }
    countView(of: node)
    measure(node)
    armWake(of: node)
  }

  private func carryOut(_ node: SimulatedNode) {
    causes?.note(outbox.transmits.lazy.map(\.receiver), of: node)
    for transmit in outbox.transmits { send(transmit, from: node) }
    for action in outbox.streamActions { carryOut(action, of: node) }
    if let memory = outbox.memory { keep(memory, of: node) }
    for state in outbox.states { write(state, of: node) }
    if onResult != nil { unreported += outbox.results.map { (node.name, $0.value) } }
    let events = outbox.events
    node.observations?.note(outbox.linkFindings, of: node.engine)
    node.observations?.note(events, of: node.engine)
    for event in events { publish(event, of: node) }
    carryOutMessages(of: node)
    outbox.removeAll()
    if node.state == .running, node.engine.phase == .stopped {
      end(node, as: .stopped)
      return
    }
    if checks == .all, !events.isEmpty {
      safety.checkSelf(node, now: clock)
      safety.checkNamed(node, now: clock)
    }
  }

  // MARK: Wake-ups of processes

  /// Schedules the node's only valid wake-up: at its next deadline, plus the delay of a slow process.
  func armWake(of node: SimulatedNode) {
    guard node.state == .running else { return }
    node.engine.dropVoidTimers()
    guard let deadline = node.core.nextDeadline else { return }
    let wake = max(node.clock.world(of: deadline) + node.delay, clock)
    if let scheduled = node.scheduledWake, scheduled <= wake { return }
    node.scheduledWake = wake
    queue.add(.wake(process: node.index), at: wake)
  }

  func wake(_ index: Int32) {
    let node = nodes[Int(index)]
    guard node.state == .running, node.scheduledWake == clock else { return }
    node.scheduledWake = nil
    if node.delay > Self.tolerableLag { tellStall(of: node, lag: node.delay) }
    guard node.state == .running else { return }
    act(node) { core, now, outbox in core.advance(to: now, into: &outbox) }
  }

  // MARK: Stalls

  /// How late a process is that has not run: the time since its first overdue timer.
  func lag(of node: SimulatedNode) -> Nanoseconds {
    guard let deadline = node.engine.nextDeadline else { return 0 }
    return node.now(at: clock).monotonic.since(deadline)
  }

  /// Does what a real node does first after a stall: takes a new salt if the stall was long, and tells the engine.
  func tellStall(of node: SimulatedNode, lag: Nanoseconds) {
    guard lag > Self.tolerableLag else { return }
    faults.stalls += 1
    if lag > Self.saltLag { changeSalt(of: node) }
    call(node) { engine, now, outbox in engine.stalled(by: lag, now: now, into: &outbox) }
  }

  func changeSalt(of node: SimulatedNode) {
    let salt = drawSalt()
    node.salt = salt
    node.sealed?.setSalt(salt)
    call(node) { engine, now, outbox in engine.perform(.renewSalt(salt), now: now, into: &outbox) }
  }

  /// Delivers the events that have waited for a process, in the order of their arrival, then runs overdue timers.
  func catchUp(_ node: SimulatedNode) {
    var waiting: [SimulatedEvent] = []
    swap(&waiting, &node.backlog)
    node.buffered = 0
    for event in waiting { handle(event) }
    guard node.state == .running else { return }
    act(node) { core, now, outbox in core.advance(to: now, into: &outbox) }
  }

  /// Updates the count of different views of the members after a change at one node.
  func countView(of node: SimulatedNode) {
    let standing: ConvergenceCheckRole =
      switch (node.state, node.engine.phase) {
      case (.running, .admitted): .admitted(fingerprint: node.engine.fingerprint, members: node.engine.livingCount)
      case (.running, .idle), (.running, .joining): .joining
      case (.running, .leaving), (.running, .stopped): .absent
      case (.paused, _): .paused
      case (.crashed, _), (.stopped, _): .absent
      }
    guard standing != node.standing else { return }
    tally.change(from: node.standing, to: standing)
    node.standing = standing
    node.standingSince = clock
    viewVersion += 1
  }
}
