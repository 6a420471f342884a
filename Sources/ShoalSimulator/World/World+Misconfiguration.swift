import ShoalCore

/// Faults that an operator mends: full disks and wrong keys.
extension World {
  /// Fills or frees a member's disk. A running member notices that at once, like one whose stores write all the time.
  /// Writes of its state file wait while the disk is full.
  package func setDisk(isFull: Bool, of name: String) {
    guard let latest = node(named: name) else { return }
    machines[Int(latest.machine)].isDiskFull = isFull
    reportDisk(to: latest)
    guard !isFull, let write = machines[Int(latest.machine)].unkept.take(), write.process == latest.index else {
      return
    }
    keep((write.version, write.content), of: latest)
  }

  func reportDisk(to node: SimulatedNode) {
    let isFull = machines[Int(node.machine)].isDiskFull
    call(node) { engine, now, outbox in
      engine.perform(.setImpairments(.disk, isPresent: isFull), now: now, into: &outbox)
    }
  }

  /// Gives a member a key that the others do not accept, or the right one again. This affects only datagrams.
  package func setKey(isWrong: Bool, of name: String) {
    if let node = node(named: name) { machines[Int(node.machine)].hasWrongKey = isWrong }
  }

  /// Lets the process on a machine record a datagram that it cannot decrypt.
  func noteRejection(from sender: Int32, at receiver: Int32) {
    let process = machines[Int(receiver)].process
    guard process >= 0, nodes[Int(process)].isAdmitted else { return }
    let node = nodes[Int(process)]
    node.observations?.noteRejection(
      at: machines[Int(sender)].endpoint, differing: "key", time: node.now(at: clock).monotonic, of: node.engine)
  }
}
