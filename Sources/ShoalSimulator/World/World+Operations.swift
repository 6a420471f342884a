import ShoalCore

/// Actions of operators. Each returns whether it was done: as real agents do, nodes refuse actions that make no sense.
extension World {
  /// Bars a node from coordinating, as an operator does before maintenance. Ends with the node's process.
  @discardableResult
  public func drain(_ name: String, timeout: Duration = .seconds(30)) -> Bool {
    guard let node = node(named: name), node.isAdmitted, !node.engine.myself.isDrained else {
      return false
    }
    return operate(.drain(timeout: Nanoseconds(timeout)), at: node, counting: \.drains)
  }

  /// Lets a drained node coordinate again.
  @discardableResult
  public func undrain(_ name: String) -> Bool {
    guard let node = node(named: name), node.isAdmitted, node.engine.myself.flags.contains(.draining) else {
      return false
    }
    return operate(.undrain, at: node, counting: \.undrains)
  }

  /// Makes a coordinator step down. Refused when the node does not coordinate, or when no other may.
  @discardableResult
  public func abdicate(_ name: String) -> Bool {
    guard let node = node(named: name), node.isAdmitted else { return false }
    return operate(.abdicate, at: node, counting: \.abdications)
  }

  /// Asks a node for a new election. The member that the policy picks from the node's view then coordinates.
  @discardableResult
  public func elect(at name: String) -> Bool {
    guard let node = node(named: name), node.isAdmitted else { return false }
    return operate(.elect, at: node, counting: \.elections)
  }

  /// Has one node remove another's latest process for good, whether the process lives or is dead in its view.
  @discardableResult
  public func evict(_ name: String, by observer: String) -> Bool {
    guard let subject = node(named: name), let node = node(named: observer), node.isAdmitted else { return false }
    guard operate(.evict(subject.id), at: node, counting: \.evictions) else { return false }
    evicted.insert(name)
    if subject.state == .running || subject.state == .paused { beginDeparture(of: subject, kind: .evict) }
    return true
  }

  /// Evicts a node as a fault does: never half of all nodes or more, and never the last seed node (`keepsOneOf`).
  func evictIfMany(_ name: String, by observer: String) {
    guard 2 * (faults.evictions + 1) < machineByName.count, mayGo(name) else { return }
    evict(name, by: observer)
  }

  private func operate(
    _ operation: OperatorRequest, at node: SimulatedNode, counting field: WritableKeyPath<FaultCounts, Int>
  ) -> Bool {
    var isDone = false
    call(node) { engine, now, outbox in isDone = (try? engine.perform(operation, now: now, into: &outbox)) != nil }
    if isDone { faults[keyPath: field] += 1 }
    return isDone
  }
}
