import ShoalCore

/// Tells the measurement of a simulated world what the nodes do.
extension World {
  /// Begins to measure. Earlier measurements are dropped.
  package func beginMeasuring() { measurement = SimulationMeasurements() }

  /// Begins to record details for pictures. Running members must have one view.
  ///
  /// - Parameter skipped: the number of updates or departures that come before the followed one.
  package func beginRecording(skipping skipped: Int = 0) {
    recording = SimulationRecording(nodes, at: clock, skipping: skipped)
  }

  /// Lets the recording follow the next update of this kind, unless it follows another update already. Without this call, it
  /// follows the first departure.
  package func followUpdate(that name: String, _ topic: SimulationRecording.Topic) {
    if let node = node(named: name) { recording?.follow(topic, about: node, at: clock) }
  }

  /// The sum of the living members that each running member knows. O(1).
  package var knownMembers: Int { tally.knownMembers }

  /// The running members, each with the virtual time at which its view last changed.
  package var lastViewChanges: [(name: String, time: Duration)] {
    nodes.filter(\.isAdmitted).map { ($0.name, SimulationClock.elapsed(at: $0.standingSince)) }
  }

  /// Adds packets to the traffic of the node that sends them to the machine `receiver`.
  func account(_ purpose: PacketPurpose, from node: SimulatedNode, to receiver: Int32, _ add: (inout Traffic) -> Void) {
    let before = node.traffic.bytes
    add(&node.traffic)
    let bytes = node.traffic.bytes - before
    if network.crossesRegions(node.machine, receiver) { node.traffic.crossRegionBytes += bytes }
    if network.crossesZones(node.machine, receiver) { node.traffic.crossZoneBytes += bytes }
    recording?.sent(bytes, for: purpose, at: clock)
  }

  func measure(_ node: SimulatedNode) {
    guard measurement != nil else { return }
    measurement?.observe(node, at: now)
  }

  func measure(_ event: EngineEvent, by node: SimulatedNode, about subject: SimulatedNode?) {
    if let subject { recording?.observe(event, by: node, about: subject, at: clock) }
    guard measurement != nil else { return }
    measurement?.observe(event, by: node, about: subject, at: now, step: causes?.current ?? -1)
  }

  func measure(datagram bytes: Range<Int>) {
    guard measurement?.countsCopies == true else { return }
    outbox.withBytes(bytes) { span in
      PiggybackedUpdateScanner.forEachClaim(inDatagram: span) { claim, _ in measurement?.countCopy(of: claim) }
    }
  }

  func measure(frame bytes: Range<Int>) {
    guard measurement?.countsCopies == true else { return }
    outbox.withBytes(bytes) { span in
      PiggybackedUpdateScanner.forEachClaim(inFrame: span) { claim, _ in measurement?.countCopy(of: claim) }
    }
  }
}
