import ShoalCore

/// Lets simulated nodes publish messages, and passes what other nodes receive to the checkers.
extension World {
  /// Has a node publish bytes to a topic. They go to all members that the node considers alive.
  ///
  /// - Returns: false when the node does not run.
  @discardableResult
  public func publish(_ payload: [UInt8], from name: String, to topic: Topic) -> Bool {
    guard let node = machineByName[name].flatMap({ process(on: $0) }), node.state == .running else { return false }
    publish(payload, from: node, to: topic)
    return true
  }

  func publish(_ payload: [UInt8], from node: SimulatedNode, to topic: Topic) {
    let message = node.draft(.send, payload)
    let members = node.engine.livingPeers()
    faults.publications += 1
    if checks == .all {
      if topic.order == .total {
        orderChecker.published(payload, message: message.number, to: topic, members: members, by: node.id)
      } else {
        broadcastChecker.published(
          payload, message: message.number, number: node.core.broadcaster.nextNumber, to: topic, members: members,
          by: node.id)
      }
    }
    act(node) { core, now, outbox in core.perform(.publish(message, to: topic), now: now, into: &outbox) }
  }

  func take(_ event: PubSubEvent, at node: SimulatedNode) {
    switch event {
    case .received(let publication, let missed, let cost, let origin):
      faults.publicationsReceived += 1
      trace.add(UInt64(node.index))
      trace.add(publication.key.publisher)
      trace.add(publication.key.number)
      node.core.perform(
        origin.map { .consumed(cost: cost, from: $0) } ?? .publicationsHandled(cost: cost), now: node.now(at: clock),
        into: &outbox)
      if let position = publication.position {
        faults.publicationsOrdered += 1
        if let epoch = node.orderEpoch, epoch != position.epoch { faults.ordersHandedOver += 1 }
        node.orderEpoch = position.epoch
      }
      guard checks == .all else { return }
      if publication.place != nil {
        report(orderChecker.received(publication, at: node.id), .totalOrder, at: node)
      } else {
        report(broadcastChecker.received(publication, missed: missed, at: node.id), .publicationsArrive, at: node)
      }
    case .settled(let message, _, let progress):
      guard checks == .all else { return }
      if orderChecker.knows(message, of: node.id) {
        report(orderChecker.settled(message, progress, at: node.id), .totalOrder, at: node)
      } else {
        report(broadcastChecker.settled(message, progress, at: node.id), .publicationsArrive, at: node)
      }
    case .gap, .lateStart: break
    case .orderBroken(let position):
      faults.ordersBroken += 1
      node.orderEpoch = nil
      trace.add(UInt64(node.index))
      trace.add(position.number)
      guard checks == .all else { return }
      report(
        orderChecker.broken(position, at: node.id, isNeedless: keepsPlace(node)), .totalOrder, at: node)
    }
  }

  private func report(_ sentence: String?, _ invariant: Invariant, at node: SimulatedNode) {
    guard let sentence else { return }
    safety.report(InvariantViolation(invariant: invariant, sentence: sentence), at: node, about: nil, now: clock)
  }
}
