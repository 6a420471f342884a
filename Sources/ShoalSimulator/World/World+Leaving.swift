import ShoalCore
import ShoalStore

/// How a simulated member leaves: as `Mesh.leave` does, it first hands its partitions and its vote to other members.
extension World {
  /// Longest wait for other members to take over, as with the default timeout of `Mesh.leave`.
  private static let handoverTime = Duration.seconds(9)

  /// Asks a node to leave gracefully and stop. If it has partitions with data or a vote, it hands them over first.
  @discardableResult
  public func leave(_ name: String) -> Bool {
    guard let node = node(named: name), node.isAdmitted, !isDeparting(node) else { return false }
    faults.leaves += 1
    guard placement?.configuration.hasData == true || handover(of: node).hasVote
    else {
      sayGoodbye(node, hasHandedOver: true)
      return true
    }
    call(node) { engine, now, outbox in engine.perform(.announceLeave, now: now, into: &outbox) }
    awaitHandover(of: node, until: now + Self.handoverTime, after: configuration.gossip.interval)
    return true
  }

  /// Whether a process has begun to leave, or was evicted.
  func isDeparting(_ node: SimulatedNode) -> Bool {
    departureOf[node.index] != nil || node.engine.myself.flags.contains(.leaving)
  }

  private var placement: PlacementComponent? { components.lazy.compactMap { $0 as? PlacementComponent }.first }

  private func handover(of node: SimulatedNode) -> PendingPartitionHandover {
    let map = withComponent(PlacementComponent.self, at: node.name) { component, _ in
      component.configuration.hasData ? component.map : nil
    }
    return PendingPartitionHandover(
      of: node.engine.myself, in: map ?? nil, among: members(at: node.name).filter(\.status.isLiving),
      seats: node.engine.seatHolders, hasVote: node.engine.hasVoteToHandOver(node.name))
  }

  private func awaitHandover(of node: SimulatedNode, until end: Duration, after span: Duration = .milliseconds(20)) {
    after(span) { world in
      guard node.state != .paused else { return world.awaitHandover(of: node, until: end) }
      guard node.isAdmitted, world.departureOf[node.index] == nil else { return }
      let rest = world.handover(of: node)
      guard !rest.isPending || world.now >= end else { return world.awaitHandover(of: node, until: end) }
      world.sayGoodbye(node, hasHandedOver: rest.partitions == 0)
    }
  }

  private func sayGoodbye(_ node: SimulatedNode, hasHandedOver: Bool) {
    node.hasHandedOver = hasHandedOver
    beginDeparture(of: node, kind: .leave)
    call(node) { engine, now, outbox in engine.perform(.leave, now: now, into: &outbox) }
  }
}
