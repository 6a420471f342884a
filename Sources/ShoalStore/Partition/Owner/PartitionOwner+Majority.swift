import ShoalCore

/// When an owner may answer by majority, and how it agrees on that with the coordinator.
extension PartitionOwner {
  /// How many complete replicas may lack a write when it is acknowledged; nil while none may.
  func allowedLag(_ local: borrowing LocalReplica, in context: borrowing StoreContext) -> Int? {
    let unsettled = local.replica.unsettled
    let isFarBehind = unsettled.count > MajorityAnswers.lagLimit || unsettled.bytes > MajorityAnswers.lagByteLimit
    guard !isFarBehind else { return nil }
    let place = context.map.partitions[local.number]
    guard context.hasQuorum else { return max(0, min(context.map.copies, place.holders.count) - 1) / 2 }
    guard majority.demand != .ending else { return nil }
    return place.allowsMajority(copies: context.map.copies) ? place.majority?.lag : nil
  }

  /// Advances the `MajorityDemand`, and returns what the coordinator has to hear so that the partition's `MajoritySet`
  /// follows it and the replicas; nil for nothing.
  mutating func makeMajorityReport(
    _ local: borrowing LocalReplica, in context: borrowing StoreContext
  ) -> ReplicaReport.State? {
    guard context.hasQuorum else { return nil }
    let place = context.map.partitions[local.number]
    if let comparison { return comparison.hasHeardEnough(for: place, living: context.node.peers) ? nil : .waits }
    majority.demand.advance(
      isInMap: place.majority != nil, idleTime: context.settings.majorityIdleTime, at: context.now)
    guard majority.demand == .ending || !place.allowsMajority(copies: context.map.copies) else { return nil }
    if isFrozen {
      guard let set = place.majority, set.members.contains(context.nodeID) else { return nil }
      return local.records.isFlushed ? .inSync : nil
    }
    let haveAllReplicasCaughtUp = majority.lastAcknowledged <= local.replica.settled
    guard isServing, haveAllReplicasCaughtUp else { return nil }
    if case .present = majority.demand, min(context.map.copies, place.holders.count) > 2 { return .wantsMajority }
    return place.majority == nil ? nil : .inSync
  }
}
