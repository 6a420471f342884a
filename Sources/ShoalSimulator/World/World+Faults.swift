import ShoalCore

struct ActiveFault {
  let id: FaultID
  let fault: Fault
  /// The fault's place in `World.scheduled`; nil for a fault that was begun by hand.
  let order: Int32?
}

/// An attacker that sends forged datagrams.
struct ActivePacketForgeryFault {
  let id: FaultID
  let targets: [Int32]
  let interval: Nanoseconds
}

/// Schedules, begins and ends faults.
extension World {
  /// Schedules faults.
  @available(*, deprecated, renamed: "schedule(_:)")
  public func order(_ faults: [ScheduledFault]) { schedule(faults) }

  /// Schedules faults. Those with a start in the past begin at the next step.
  public func schedule(_ faults: [ScheduledFault]) {
    for fault in faults {
      queue.add(
        .faultBegins(Int32(scheduled.count)), at: max(clock, SimulationClock.origin + Nanoseconds(fault.starts)))
      scheduled.append(fault)
    }
  }

  /// Begins a fault now. A fault with a span goes on until `end` or `healEverything`.
  ///
  /// - Returns: the fault's ID, to end it; nil for a fault that happens at one moment.
  @discardableResult
  public func begin(_ fault: Fault) -> FaultID? {
    guard !fault.kind.isMoment else {
      happen(fault)
      return nil
    }
    return start(fault, order: nil)
  }

  /// Puts a firewall on some links, until `end` or `healEverything`.
  package func begin(_ firewall: Firewall, on links: Links) -> FaultID {
    let id = start(firewall == .rejects ? .cut(links) : .stallStreams(links), order: nil)
    network.add(rule(.firewall(firewall), on: links, id: id))
    return id
  }

  /// Ends a fault; does nothing when the fault has ended already.
  public func end(_ id: FaultID) {
    guard let position = active.firstIndex(where: { $0.id == id }) else { return }
    let ended = active.remove(at: position)
    note(ended.fault.kind)
    gapTolerance.disturb(at: clock)
    network.removeRule(id)
    endRotation(id)
    forgeries.removeAll { $0.id == id }
    undo(ended.fault)
  }

  /// Ends all active faults, drops the scheduled ones, lets every process run, and gives the network its best
  /// conditions.
  public func healEverything() {
    for fault in active { end(fault.id) }
    for name in allNames {
      resume(name)
      unblockIO(name)
      feed(name)
      slow(name, by: .zero)
      setClockRate(of: name, perMillion: 0)
    }
    var healed = NetworkConditions.lan
    healed.topology = conditions.topology
    healed.topology?.lossPerMillion = 0
    change(to: healed)
    ordersOver = Int32(scheduled.count)
  }

  // MARK: Begin and end of scheduled faults

  func faultBegins(_ number: Int32) {
    // `healEverything` cancels the faults that were scheduled before it.
    guard number >= ordersOver else { return }
    let order = scheduled[Int(number)]
    guard !order.fault.kind.isMoment else {
      happen(order.fault)
      return
    }
    start(order.fault, order: number)
    if let span = order.lasts { queue.add(.faultEnds(number), at: clock + Nanoseconds(span)) }
  }

  func faultEnds(_ number: Int32) {
    if let fault = active.first(where: { $0.order == number }) { end(fault.id) }
  }

  func forgeryDue(_ raw: Int32) {
    guard let forgery = forgeries.first(where: { $0.id.raw == Int(raw) }) else { return }
    forge(forgery)
    queue.add(.forgeryDue(raw), at: clock + forgery.interval)
  }

  // MARK: Faults that happen at one moment

  private func happen(_ fault: Fault) {
    if !fault.kind.leavesPlaces { gapTolerance.disturb(at: clock) }
    switch fault {
    case .crash(let nodes): for name in names(nodes) where mayGo(name) { crash(name) }
    case .cutPower(let nodes): for name in names(nodes) where mayGo(name) { crash(name, .power) }
    case .restart(let nodes, let kind): for name in names(nodes) where mayGo(name) { restart(name, kind) }
    case .upgrade(let nodes, let build): for name in names(nodes) where mayGo(name) { upgrade(name, to: build) }
    case .join(let nodes, let seeds):
      let count = names(nodes).count { join($0, through: seeds) }
      if count >= Self.mass { faults.massJoins += 1 }
    case .leave(let nodes):
      let count = names(nodes).count { mayGo($0) && leave($0) }
      if count >= Self.mass { faults.massLeaves += 1 }
    case .changeTags(let nodes):
      for name in names(nodes) { setTags(["since": "\(now.components.seconds)"], of: name) }
    case .changeMetadata(let nodes, let bytes):
      for (position, name) in names(nodes).enumerated() {
        setMetadata(Self.metadata(count: bytes, seed: clock.nanoseconds &+ UInt64(position)), of: name)
      }
    case .renewSalt(let nodes): for name in names(nodes) { renewSalt(of: name) }
    case .jumpWallClock(let nodes, let span): for name in names(nodes) { jumpWallClock(of: name, by: span) }
    case .drain(let nodes, let timeout): for name in names(nodes) { drain(name, timeout: timeout) }
    case .undrain(let nodes): for name in names(nodes) { undrain(name) }
    case .abdicate(let nodes): for name in names(nodes) { abdicate(name) }
    case .elect(let nodes): for name in names(nodes) { elect(at: name) }
    case .evict(let nodes, let observer): for name in names(nodes) { evictIfMany(name, by: observer) }
    case .pause, .freeze, .blockIO, .starve, .smallBuffers, .slow, .clockRate, .loss, .bursts, .duplicates, .reorder,
      .spikes, .corruption, .truncation, .sizeLimit, .replay, .forge, .rotateKeys, .split, .cut, .flap, .refuseStreams,
      .resetStreams, .halfOpenStreams, .stallStreams:
      break
    }
  }

  private static func metadata(count: Int, seed: UInt64) -> [UInt8] {
    var random = PRNG(seed: seed)
    var bytes: [UInt8] = []
    bytes.reserveCapacity(count + 7)
    while bytes.count < count { bytes.write(random.next()) }
    bytes.removeSubrange(count...)
    return bytes
  }

  /// Smallest number of nodes that count as a mass join or a mass leave, when they join or leave at once.
  private static let mass = 5

  /// Whether a fault may end a node. Some other seed node (`keepsOneOf`) must then still run at its first address,
  /// where new nodes look for it.
  func mayGo(_ name: String) -> Bool {
    keepsOneOf.isEmpty || keepsOneOf.contains { $0 != name && isAtItsFirstAddress($0) }
  }

  func isAtItsFirstAddress(_ name: String) -> Bool {
    // Evicted members do not count, although they run until they hear of their eviction.
    guard let node = node(named: name), node.isAdmitted, !isDeparting(node) else { return false }
    return machines.firstIndex { $0.name == name } == Int(node.machine)
  }

  // MARK: Faults that last for a while

  @discardableResult
  private func start(_ fault: Fault, order: Int32?) -> FaultID {
    let id = drawFaultID()
    active.append(ActiveFault(id: id, fault: fault, order: order))
    note(fault.kind)
    gapTolerance.disturb(at: clock)
    if let rule = rule(fault, id: id) {
      network.add(rule)
      faults.linkFaults += 1
    }
    switch fault {
    case .pause(let nodes): for name in names(nodes) { pause(name) }
    case .freeze(let nodes): for name in names(nodes) { freeze(name) }
    case .blockIO(let nodes): for name in names(nodes) { blockIO(name) }
    case .starve(let nodes): for name in names(nodes) { starve(name) }
    case .smallBuffers(let nodes, let bytes): for name in names(nodes) { setReceiveBuffer(of: name, to: bytes) }
    case .rotateKeys(let nodes): beginRotation(id, by: names(nodes))
    case .slow(let nodes, let span): for name in names(nodes) { slow(name, by: span) }
    case .clockRate(let nodes, let rate): for name in names(nodes) { setClockRate(of: name, perMillion: rate) }
    case .split: faults.splits += 1
    case .cut: faults.cuts += 1
    case .flap: faults.flaps += 1
    case .forge(let nodes, let rate):
      let targets = names(nodes).map { machine(named: $0) }
      forgeries.append(
        ActivePacketForgeryFault(id: id, targets: targets, interval: .seconds(1) / UInt64(max(1, rate))))
      queue.add(.forgeryDue(Int32(truncatingIfNeeded: id.raw)), at: clock)
    case .resetStreams: resetStreams()
    case .crash, .cutPower, .restart, .upgrade, .join, .leave, .changeTags, .changeMetadata, .renewSalt, .jumpWallClock,
      .drain, .undrain, .abdicate, .elect, .evict,
      .loss, .bursts,
      .duplicates, .reorder, .spikes, .corruption, .truncation, .sizeLimit, .replay, .refuseStreams, .halfOpenStreams,
      .stallStreams:
      break
    }
    return id
  }

  /// Records the time of a fault's begin or end, if the fault can make healthy members look dead.
  private func note(_ kind: FaultKind) {
    guard kind.disturbs else { return }
    lastDisturbance = clock
    if kind != .loss { lastSplit = clock }
  }

  /// Breaks existing connections on links under the fault `resetStreams`. Later connections break at their first byte.
  private func resetStreams() {
    for link in links.all
    where network.streamTrouble(from: link.dialerMachine, to: link.machine) == .reset && link.acceptor.isOpen {
      faults.streamsReset += 1
      for toDialer in [true, false] {
        queue.add(.linkEnds(link.id, .reset, toDialer: toDialer), at: arrival(on: link, toDialer: toDialer))
      }
    }
  }

  /// Ends the effects of a fault on processes. Effects on links end when `network` drops the fault's rule.
  private func undo(_ fault: Fault) {
    switch fault {
    case .pause(let nodes), .freeze(let nodes): for name in names(nodes) { resume(name) }
    case .blockIO(let nodes): for name in names(nodes) { unblockIO(name) }
    case .starve(let nodes): for name in names(nodes) { feed(name) }
    case .smallBuffers(let nodes, _):
      for name in names(nodes) { setReceiveBuffer(of: name, to: SimulatedSocketBuffer.bytes) }
    case .slow(let nodes, _): for name in names(nodes) { slow(name, by: .zero) }
    case .clockRate(let nodes, _): for name in names(nodes) { setClockRate(of: name, perMillion: 0) }
    case .crash, .cutPower, .restart, .upgrade, .join, .leave, .changeTags, .changeMetadata, .renewSalt, .jumpWallClock,
      .drain, .undrain, .abdicate, .elect, .evict,
      .loss, .bursts,
      .duplicates, .reorder, .spikes, .corruption, .truncation, .sizeLimit, .replay, .forge, .rotateKeys, .split, .cut,
      .flap,
      .refuseStreams, .resetStreams, .halfOpenStreams, .stallStreams:
      break
    }
  }

  // MARK: Nodes and links that a fault affects

  private func names(_ nodes: Nodes) -> [String] {
    switch nodes {
    case .everyone: allNames
    case .named(let names): names
    }
  }

  private func machineSet(_ nodes: Nodes) -> MachineSet {
    switch nodes {
    case .everyone: .everything
    case .named(let names): MachineSet(names.map { machine(named: $0) })
    }
  }

  private func rule(_ effect: SimulatedLinkFaultRule.Effect, on links: Links, id: FaultID) -> SimulatedLinkFaultRule {
    SimulatedLinkFaultRule(
      id: id, effect: effect, senders: machineSet(links.senders), receivers: machineSet(links.receivers),
      isMutual: links.isMutual, since: clock)
  }

  /// The effect of a fault on links; nil when it has none.
  private func rule(_ fault: Fault, id: FaultID) -> SimulatedLinkFaultRule? {
    func make(_ links: Links, _ effect: SimulatedLinkFaultRule.Effect) -> SimulatedLinkFaultRule {
      rule(effect, on: links, id: id)
    }
    switch fault {
    case .loss(let links, let percent): return make(links, .loss(perMillion: percent * 10_000))
    case .bursts(let links, let percent, let length):
      let toGood = 1_000_000 / max(1, length)
      // A link is bad for the share toBad / (toBad + toGood) of the time, which must be `percent`.
      let share = min(99, max(0, percent))
      return make(
        links, .bursts(toBadPerMillion: min(1_000_000, toGood * share / (100 - share)), toGoodPerMillion: toGood))
    case .duplicates(let links, let percent): return make(links, .duplicates(perMillion: percent * 10_000))
    case .reorder(let links, let percent, let span):
      return make(links, .late(perMillion: percent * 10_000, by: Nanoseconds(span), isDrawn: true))
    case .spikes(let links, let percent, let span):
      return make(links, .late(perMillion: percent * 10_000, by: Nanoseconds(span), isDrawn: false))
    case .corruption(let links, let percent): return make(links, .corruption(perMillion: percent * 10_000))
    case .truncation(let links, let percent): return make(links, .truncation(perMillion: percent * 10_000))
    case .sizeLimit(let links, let bytes): return make(links, .sizeLimit(bytes: bytes))
    case .replay(let links, let percent, let span, let elsewhere):
      return make(links, .replay(perMillion: percent * 10_000, within: Nanoseconds(span), elsewhere: elsewhere))
    case .cut(let links): return make(links, .cut)
    case .flap(let links, let down, let up): return make(links, .flap(down: Nanoseconds(down), up: Nanoseconds(up)))
    case .refuseStreams(let links): return make(links, .refuseStreams)
    case .resetStreams(let links): return make(links, .resetStreams)
    case .halfOpenStreams(let links): return make(links, .halfOpenStreams)
    case .stallStreams(let links): return make(links, .stallStreams)
    case .split(let groups): return make(.all, .split(sides: sides(of: groups)))
    case .crash, .cutPower, .restart, .upgrade, .join, .leave, .changeTags, .changeMetadata, .renewSalt, .jumpWallClock,
      .drain, .undrain, .abdicate, .elect, .evict,
      .pause, .freeze,
      .blockIO, .starve, .smallBuffers, .slow, .clockRate, .forge, .rotateKeys:
      return nil
    }
  }

  /// The side of a split that each machine is on. Machines in no group are on side 0, and so are later machines.
  private func sides(of groups: [[String]]) -> [UInt8] {
    var sides = [UInt8](repeating: 0, count: machines.count)
    for (side, group) in groups.enumerated() {
      for name in group {
        let index = Int(machine(named: name))
        while sides.count <= index { sides.append(0) }
        sides[index] = UInt8(clamping: side + 1)
      }
    }
    return sides
  }
}
