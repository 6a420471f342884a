import ShoalCore

/// Regular checks of all nodes: views must match the published events, and memory and traffic must stay within bounds.
extension World {
  /// Maximum number of nodes whose views one checkpoint compares with their events. The next checkpoints take the
  /// others.
  private static let nodesPerCheckpoint = 8

  /// Compares every running node's view with its events, and returns all violations found so far. O(nodes²).
  public func verify() -> [Violation] {
    guard checks == .all else { return [] }
    for node in nodes where node.state == .running {
      safety.compareView(of: node, now: clock, isFinal: true)
      safety.checkStatedInvariants(of: node, now: clock)
      checkCoordinator(of: node)
    }
    return violations
  }

  /// Checks the sizes and the traffic of every node, and the views of up to `nodesPerCheckpoint` nodes in turn.
  func checkpoint() {
    let next = min(nodes.count, nextChecked + Self.nodesPerCheckpoint)
    for node in nodes[nextChecked..<next] where node.state == .running {
      safety.compareView(of: node, now: clock)
      safety.checkStatedInvariants(of: node, now: clock)
      checkCoordinator(of: node)
    }
    nextChecked = next == nodes.count ? 0 : next
    for node in nodes where node.state == .running {
      safety.checkFootprint(node, tombstoneLimit: configuration.membership.tombstoneLimit, now: clock)
      safety.checkTraffic(
        node, at: Self.checkpointInterval, probeInterval: configuration.detection.probeInterval, now: clock)
    }
    checkMinorities()
    lookForCalmOrder()
    queue.add(.checkpoint, at: clock + Self.checkpointInterval)
  }

  private func checkCoordinator(of node: SimulatedNode) {
    guard configuration.coordination.isEnabled else { return }
    safety.checkCoordinator(of: node, policy: configuration.coordination.policy, now: clock)
  }

  /// Checks that a stopped engine holds no timer, stream or connection.
  func checkStopped(_ node: SimulatedNode) {
    let left = node.engine.footprint
    guard left.timers > 0 || left.streams > 0 || !node.links.isEmpty || node.engine.nextDeadline != nil else { return }
    safety.report(
      InvariantViolation(
        invariant: .shutdownFreesAll,
        sentence: "it stopped with \(left.timers) timers, \(left.streams) streams and \(node.links.count) connections"),
      at: node, about: nil, now: clock)
  }
}
