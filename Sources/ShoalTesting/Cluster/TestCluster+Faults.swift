import Shoal
import ShoalCore
import Synchronization

/// Faults of links, and random faults. Unless their names say otherwise, they apply to datagrams and streams alike.
extension TestCluster {
  /// The kinds of fault that `injectFaults` draws from.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Fault: Sendable, Hashable, CaseIterable {
    /// Creates a network partition that divides the members into two sides.
    case partition
    /// Cuts the link between two members.
    case brokenLink
    /// Cuts one direction of the link between two members.
    case oneWayCut
    /// Adds up to 200 ms of delay and up to 20 % of loss to all links of one member.
    case slowLinks
    /// Pauses one member.
    case pause
    /// Crashes one member, and restarts it with its disk.
    case crash
    /// Cuts the power of one member, and restarts it with its disk.
    case powerLoss
    /// Makes one member leave, and restarts it with its disk.
    case leave
    /// Crashes one member of the settled cluster, restarts it with an empty disk, and lets the cluster settle again.
    case diskLoss
  }

  /// Creates a network partition: cuts all links between two groups of members or clients, in both directions. Earlier
  /// faults stay.
  public func partition(_ side: some Sequence<some TestMember>, from other: some Sequence<some TestMember>) {
    let (side, other) = (side.compactMap { machine($0) }, other.compactMap { machine($0) })
    if let both = side.first(where: { one in other.contains { $0.name == one.name } }) {
      return fail("\(both.name) is on both sides of a partition; name it on one side")
    }
    history.note(
      fault:
        "partition of \(side.map(\.name).joined(separator: ", ")) from \(other.map(\.name).joined(separator: ", "))")
    for one in side {
      for two in other {
        network.changeLink(from: one.address, to: two.address) { $0.isCut = true }
        network.changeLink(from: two.address, to: one.address) { $0.isCut = true }
      }
    }
  }

  /// Puts a firewall that rejects packets between two groups. It acts as `partition` does, but dials are refused at once,
  /// as if the other process had crashed. `heal` ends that.
  public func reject(_ side: some Sequence<some TestMember>, from other: some Sequence<some TestMember>) {
    let (side, other) = (side.compactMap { machine($0) }, other.compactMap { machine($0) })
    partition(side.map(\.name), from: other.map(\.name))
    history.note(fault: "that partition rejects connections")
    for one in side {
      for two in other {
        network.changeLink(from: one.address, to: two.address) { $0.refusesDials = true }
        network.changeLink(from: two.address, to: one.address) { $0.refusesDials = true }
      }
    }
  }

  /// Cuts the uplink of a region: its members reach each other, but no other member. `heal` ends that.
  public func cutUplink(of region: String) {
    let members = state.withLock(\.machines).filter { $0.address.port != 0 }
    let inside = members.filter { ($0.mesh?.myself.region ?? $0.tags["region"]) == region }.map(\.name)
    guard !inside.isEmpty else { return fail("no member is in the region \(region); give `run` a topology with it") }
    partition(inside, from: members.map(\.name).filter { !inside.contains($0) })
  }

  /// Drops all packets from one member or client to another. The other direction stays as it is.
  public func cut(from sender: some TestMember, to receiver: some TestMember) {
    guard let sender = machine(sender), let receiver = machine(receiver) else { return }
    history.note(fault: "cut from \(sender.name) to \(receiver.name)")
    network.changeLink(from: sender.address, to: receiver.address) { $0.isCut = true }
  }

  /// Drops all TCP packets to and from a member, as a dead sidecar does. UDP still passes. `heal` ends that.
  public func blockTCP(of member: some TestMember) { changeLinks(of: member, "loses TCP") { $0.dropsStreams = true } }

  /// Drops all UDP packets to and from a member. TCP still passes. `heal` ends that.
  public func blockUDP(of member: some TestMember) { changeLinks(of: member, "loses UDP") { $0.dropsDatagrams = true } }

  private func changeLinks(of member: some TestMember, _ fault: String, _ change: (inout MemoryNetwork.Link) -> Void) {
    guard let machine = machine(member) else { return }
    history.note(fault: "\(machine.name) \(fault)")
    for other in state.withLock(\.machines) where other.name != machine.name {
      network.changeLink(from: machine.address, to: other.address, change)
      network.changeLink(from: other.address, to: machine.address, change)
    }
  }

  /// Sets delay and loss of the packets from one member or client to another. The other direction stays as it is.
  ///
  /// - Parameters:
  ///   - delay: the one-way latency. Each packet takes up to a tenth more. A healthy link has 250 µs.
  ///   - loss: the share of packets that are lost, 0 to 1. A stream sends a lost packet again after 200 ms.
  public func setLink(
    from sender: some TestMember, to receiver: some TestMember, delay: Duration = .microseconds(250), loss: Double = 0
  ) {
    guard let sender = machine(sender), let receiver = machine(receiver) else { return }
    guard (0...1).contains(loss), delay >= .zero else {
      return fail("a link has the delay \(delay) and the loss \(loss); give a delay from 0 on, and a loss of 0 to 1")
    }
    history.note(fault: "link from \(sender.name) to \(receiver.name): delay \(delay), loss \(loss)")
    network.changeLink(from: sender.address, to: receiver.address) { ($0.delay, $0.loss) = (delay, loss) }
  }

  /// Ends all link faults. Paused and stopped members stay as they are.
  public func heal() {
    history.note(fault: "all links are healed")
    network.healLinks()
  }

  /// Injects random faults, one at a time, for at least `duration`. Each lasts up to 15 s, and the next follows within
  /// 5 s. The last fault is over when this method returns, but the cluster may not have settled yet.
  ///
  /// Let the work under test run beside it, as `service` or by `async let`. The end of a link fault heals all links.
  ///
  /// - Throws: the errors of `restart`, and `Failure` when the cluster does not settle around a `.diskLoss`.
  public func injectFaults(_ kinds: [Fault] = Fault.allCases, for duration: Duration) async throws {
    let end = clock.now + duration
    while clock.now < end {
      var names = members.map(\.myself.name)
      guard !kinds.isEmpty, names.count > 1 else {
        throw Failure(description: "random faults need a kind of fault, and two running members")
      }
      state.withLock { $0.random.shuffle(&names) }
      try await play(kinds[draw(below: kinds.count)], names) { try await run(for: .milliseconds(draw(below: 15_000))) }
      try await run(for: .milliseconds(draw(below: 5_000)))
    }
  }

  /// Begins a fault, calls `wait`, and ends the fault.
  ///
  /// - Parameter names: the running members, in random order.
  private func play(_ fault: Fault, _ names: [String], _ wait: () async throws -> Void) async throws {
    let (victim, begin) = (names[0], clock.now)
    switch fault {
    case .partition:
      let count = 1 + draw(below: names.count / 2)
      partition(names[..<count], from: names[count...])
    case .brokenLink: partition([victim], from: [names[1]])
    case .oneWayCut: cut(from: victim, to: names[1])
    case .slowLinks:
      let (delay, loss) = (Duration.milliseconds(draw(below: 201)), Double(draw(below: 21)) / 100)
      for other in names.dropFirst() {
        setLink(from: victim, to: other, delay: delay, loss: loss)
        setLink(from: other, to: victim, delay: delay, loss: loss)
      }
    case .pause: pause(victim)
    case .crash: await crash(victim)
    case .powerLoss: await powerOff(victim)
    case .leave: await leave(victim)
    case .diskLoss:
      try await settle()
      await crash(victim)
    }
    extendTimeLimit(by: clock.now - begin)
    try await wait()
    let recovery = clock.now
    switch fault {
    case .partition, .brokenLink, .oneWayCut, .slowLinks: heal()
    case .pause: resume(victim)
    case .crash, .powerLoss, .leave: try await restart(victim)
    case .diskLoss:
      try await restart(victim, keepingDisk: false)
      try await settle()
    }
    extendTimeLimit(by: clock.now - recovery)
  }

  private func draw(below limit: Int) -> Int { state.withLock { $0.random.below(limit) } }
}
