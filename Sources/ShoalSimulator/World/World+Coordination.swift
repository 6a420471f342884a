import ShoalCore

/// Simulates state files on disk, and checks coordinators under a quorum.
extension World {
  /// How long a disk takes to store a state safely.
  private static let diskTime = Nanoseconds.milliseconds(5)

  /// Writes to a machine's state file. The content is there at once, even if the process crashes before it is told that
  /// the write has ended.
  func keep(_ memory: (version: UInt64, content: DurableVoteState), of node: SimulatedNode) {
    guard !machines[Int(node.machine)].isDiskFull else {
      machines[Int(node.machine)].unkept = (node.index, memory.version, memory.content)
      return after(.zero) { $0.reportDisk(to: node) }
    }
    machines[Int(node.machine)].memory = memory.content
    queue.add(.memoryKept(process: node.index, version: memory.version), at: clock + Self.diskTime)
  }

  func memoryKept(_ version: UInt64, at process: Int32) {
    let node = nodes[Int(process)]
    guard !isHeldBack(.memoryKept(process: process, version: version), for: node) else { return }
    call(node) { engine, now, outbox in engine.perform(.memoryKept(version), now: now, into: &outbox) }
  }

  /// Writes the state of a component. After a crash before the write ends, the former state is still there.
  func write(_ state: ComponentStateChange, of node: SimulatedNode) {
    node.unwritten.append(state)
    queue.add(.stateWritten(process: node.index), at: clock + Self.diskTime)
  }

  func stateWritten(at process: Int32) {
    let node = nodes[Int(process)]
    guard !isHeldBack(.stateWritten(process: process), for: node), !node.unwritten.isEmpty else { return }
    let state = node.unwritten.removeFirst()
    machines[Int(node.machine)].states[state.name, default: PersistedComponentData()].take(state)
    act(node) { core, now, _ in core.written(state.version, of: state.name, now: now) }
  }

  /// The running members that may coordinate now, each by its own lease and clock.
  package var coordinatorsNow: [SimulatedNode] { nodes.filter { $0.isCoordinator(at: clock) } }

  /// Checks a new coordinator under a quorum: no other node may still coordinate, and none may have had this epoch
  /// before.
  func checkNewTerm(_ reign: Reign, of node: SimulatedNode) {
    let others = nodes.filter {
      $0 !== node && ($0.state == .paused || $0.state == .running) && $0.holdsTerm(at: clock)
    }
    if let other = others.first {
      safety.report(
        InvariantViolation(
          invariant: .minorityNeverCoordinates, sentence: "it coordinates while \(other.name) still may"),
        at: node, about: other.name, now: clock)
    }
    if let other = quorumEpochs[reign.epoch], other != node.id {
      safety.report(
        InvariantViolation(
          invariant: .epochsRise, sentence: "it coordinates under epoch \(reign.epoch), which \(other.short) has had"),
        at: node, about: nil, now: clock)
    }
    quorumEpochs[reign.epoch] = node.id
    faults.reignsByQuorum += 1
  }

  /// Checks, under a quorum, that each coordinator has reached a majority of the voters within about a lease, directly or
  /// through one member.
  func checkMinorities() {
    guard configuration.coordination.quorum != .none else { return }
    // Time that a coordinator may go on without a majority: clocks may run slow, and votes that were on their way when
    // a link was cut still count.
    let grace = Nanoseconds(configuration.coordination.leaseTime) * 9 / 8 + 2 * Self.checkpointInterval
    for node in nodes {
      guard node.isCoordinator(at: clock), !reachesMajority(node) else {
        node.inMinoritySince = nil
        continue
      }
      let since = node.inMinoritySince ?? clock
      node.inMinoritySince = since
      guard clock.since(since) > grace else { continue }
      safety.report(
        InvariantViolation(
          invariant: .minorityNeverCoordinates,
          sentence:
            "it coordinates, and has reached no majority of the seats for \(SimulationClock.text(.nanoseconds(Int64(clock.since(since)))))"
        ),
        at: node, about: nil, now: clock)
    }
  }

  private func reachesMajority(_ node: SimulatedNode) -> Bool {
    // A node that hears nothing still has its own vote. If it is the only voter, it may coordinate alone.
    let hearing = nodes.filter { $0.state == .running && hearsLately($0) }
    func reaches(_ sender: SimulatedNode, _ receiver: SimulatedNode) -> Bool {
      reachesLately(sender.machine, receiver.machine)
        || hearing.contains { reachesLately(sender.machine, $0.machine) && reachesLately($0.machine, receiver.machine) }
    }
    let reached = [node] + hearing.filter { $0 !== node && reaches(node, $0) && reaches($0, node) }
    return holdMajority(reached, of: node.engine.seats)
  }

  /// Whether a node receives input, or did until a moment ago. Voters answer one after the other, so a lease that
  /// begins now may rest on the vote that this node gave a moment ago.
  private func hearsLately(_ node: SimulatedNode) -> Bool {
    guard node.holdsInput, let since = node.impairedSince else { return !node.holdsInput }
    return clock.since(since) < Nanoseconds(configuration.coordination.leaseTime) / 5
  }

  /// Whether one machine reached another at any time in the last second. Checkpoints alone would not show this: a
  /// link that goes down and up in time with them would seem to be always down.
  private func reachesLately(_ one: Int32, _ other: Int32) -> Bool {
    stride(from: UInt64(0), through: 1_000, by: 40).contains { ago in
      let moment = Instant(nanoseconds: clock.nanoseconds - min(clock.nanoseconds, .milliseconds(ago)))
      return !network.isCut(one, other, at: moment)
    }
  }

  /// Whether more than half of the running members follow one running coordinator. O(nodes).
  package var mostFollowACoordinator: Bool {
    coordinatorsNow.contains { coordinator in
      let reign = coordinator.engine.coordinator
      guard reign?.coordinator == coordinator.id else { return false }
      var (followers, members) = (0, 0)
      for node in nodes where node.isAdmitted {
        members += 1
        if node.engine.coordinator == reign { followers += 1 }
      }
      return 2 * followers > members
    }
  }

  /// Whether coordination is as the quorum demands. If enough voters run for an election, there is one coordinator and all
  /// follow it; otherwise there is none.
  package var hasRightCoordinator: Bool {
    guard configuration.coordination.quorum != .none else { return hasOneCoordinator }
    let admitted = nodes.filter(\.isAdmitted)
    let lists = Set(admitted.compactMap { $0.engine.seats })
    let latest = lists.max { ($0.change, $0.epoch) < ($1.change, $1.epoch) }
    // Before the first coordinator, there may be two lists of voters. A majority of each must run: members that know
    // only a list whose majority is gone wait for an operator.
    let rivals = lists.filter { $0.change == latest?.change && $0.epoch == latest?.epoch }
    let isPossible =
      rivals.isEmpty
      ? admitted.count >= configuration.coordination.quorum.seatCount
      : rivals.allSatisfy { canElect(admitted, under: $0) }
    // Accept a coordinator with a majority of its own list of voters. New members may have made that list before they
    // heard of an older list, most of whose voters are gone for good.
    let hasSeatsOfItsOwn = coordinatorsNow.compactMap { $0.engine.seats }.contains { canElect(admitted, under: $0) }
    return isPossible || hasSeatsOfItsOwn ? hasOneCoordinator : coordinatorsNow.isEmpty
  }

  /// Hashes of the names of the quorum's voters, as a node knows them; empty while it knows none.
  package func seats(at name: String) -> [UInt64] { node(named: name)?.engine.seats?.names ?? [] }

  /// Whether these members may elect a coordinator, by `Turnout`. A vote is blank if its disk was wiped, and no voter
  /// has saved its transfer to the new disk.
  private func canElect(_ members: [SimulatedNode], under seats: VoterSet) -> Bool {
    let voters = members.filter { seats.names.contains(StableHash.hash(of: $0.name)) }
    let owners = voters.flatMap { machines[Int($0.machine)].memory?.owners.entries ?? [] }
    let blank = voters.count { voter in
      let (name, origin) = (StableHash.hash(of: voter.name), machines[Int(voter.machine)].memory?.origin)
      return wiped.contains(voter.name) && voter.engine.hasBlankVote
        && !owners.contains { $0.name == name && $0.origin == origin }
    }
    return Turnout(voters: seats.size, majority: seats.majority, present: voters.count, blank: blank).mayDecide
  }

  private func holdMajority(_ holders: [SimulatedNode], of seats: VoterSet?) -> Bool {
    guard let seats else { return false }
    let names = Set(holders.map { StableHash.hash(of: $0.name) })
    return seats.names.count { names.contains($0) } >= seats.majority
  }
}
