package import ShoalCore

extension World {
  /// Collects what the members have seen in the last `seconds`, as `shoal incident` does at one of them. A member answers
  /// if it runs, and TCP reaches it directly or through another member. Needs `keepsObservations`.
  ///
  /// - Returns: nil if no member of that name runs.
  package func incidentRecord(seconds: Double, at name: String) -> IncidentRecord? {
    guard let asker = node(named: name), asker.isAdmitted else { return nil }
    func connects(_ one: SimulatedNode, _ other: SimulatedNode) -> Bool {
      !network.isCut(one.machine, other.machine, at: clock) && !network.isCut(other.machine, one.machine, at: clock)
        && network.streamTrouble(from: one.machine, to: other.machine) == nil
    }
    let relays = nodes.filter { $0.state == .running && ($0 === asker || connects(asker, $0)) }
    let answers = asker.engine.members(living: true).map { member -> (Member, ObservationHistory?) in
      guard let node = nodeByID[member.id].map({ nodes[Int($0)] }), node.state == .running,
        relays.contains(where: { $0 === node || connects($0, node) })
      else { return (member, nil) }
      return (member, node.observations?.history(within: seconds, at: node.now(at: clock).monotonic, of: node.engine))
    }
    return IncidentRecord(
      seconds: seconds, until: asker.now(at: clock).wallMilliseconds, answers: answers, at: asker.engine,
      configuration: configuration)
  }
}
