/// What components and the application can ask of failure detection and coordination.
extension Engine {
  package var candidacy: Candidacy? { context.settings.election == nil ? nil : coordination.candidacy(in: context) }

  package mutating func perform(_ request: ComponentRequest, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    switch request {
    case .probe(let id):
      guard context.phase == .admitted, isLivingPeer(id), let index = context.members.find(id) else { return }
      detector.probeNow(index, in: &context)
    case .proveNetwork(let witnesses):
      if context.phase == .admitted { detector.networkProof.begin(with: witnesses, in: &context) }
    case .rejoin: detector.comeBackAtOnce(endsReign: coordination.role.isSuspended, in: &context)
    case .coordinate(let mandate): coordination.take(mandate)
    case .summarize(let summary):
      coordination.take(summary)
      if mayChangeRecord { coordination.publishPartitions(in: &context) }
    case .noteMapHolders(let holders): coordination.take(holders, in: &context)
    }
  }

  /// Whether a member is being probed, or is suspected.
  package func isExamining(_ id: NodeID) -> Bool { detector.probes.isProbing(id) || detector.suspects(id, in: context) }
}
