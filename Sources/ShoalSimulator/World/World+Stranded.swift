import ShoalCore

/// Nodes that can never become members, because no process runs at any of their seeds.
extension World {
  /// Kills nodes without a running seed, as an operator would. They could never join, and their further attempts show
  /// nothing.
  func giveUpOnTheStranded() {
    var isDone = false
    while !isDone {
      isDone = true
      // Looks again after each kill, since the killed node may have been the last seed of another.
      for node in nodes where node.standing == .joining && !node.seeds.contains(where: { runs(at: $0, besides: node) })
      {
        // The founder of a cluster needs no seed.
        guard !node.seeds.isEmpty, crash(node.name) else { continue }
        isDone = false
      }
    }
  }

  private func runs(at seed: SeedAddress, besides node: SimulatedNode) -> Bool {
    let found: SimulatedNode?
    switch seed {
    case .endpoint(let endpoint):
      found = SimulatedMachine.index(of: endpoint, count: machines.count).flatMap { process(on: $0) }
    case .host(let name, _): found = self.node(named: name)
    }
    guard let found, found !== node else { return false }
    return found.state == .running || found.state == .paused
  }
}
