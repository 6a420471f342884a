import ShoalCore

extension World {
  /// Starts `count` nodes, `node-0` and so on, that know each other already, as after their joins and convergence.
  ///
  /// Periodic work of each node begins at a random moment of the first interval, so let a few intervals pass before
  /// measuring. No joins are published, so checkers that rebuild views from events must be off. Nodes share the memory
  /// of their views until each learns something of its own.
  package func startFormed(_ count: Int) {
    precondition(checks == .off, "a cluster that starts formed publishes no joins that checkers could follow")
    let first = machines.count
    let founder = SeedAddress.endpoint(SimulatedMachine.endpoint(at: first))
    var started: [SimulatedNode] = []
    var records: [MemberRecord] = []
    for position in 0..<count {
      let machine = machine(named: "node-\(first + position)")
      machines[Int(machine)].seeds = [founder]
      let node = launch(on: machine)
      started.append(node)
      records.append(
        MemberRecord(
          id: node.id, incarnation: 1, seniority: UInt64(position + 1), role: .member, versions: .current,
          salt: node.salt, endpoint: machines[Int(machine)].endpoint, name: node.name, tags: network.tags(of: machine),
          supersedes: nil, release: ShoalVersion.current))
    }
    guard let any = started.first else { return }
    let view = PrebuiltMemberList(records, features: configuration.features, now: any.now(at: clock))
    for node in started {
      call(node) { engine, now, outbox in
        engine.adopt(view, seeds: [founder], now: now, into: &outbox)
      }
    }
  }
}
