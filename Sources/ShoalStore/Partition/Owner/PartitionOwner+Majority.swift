import ShoalCore

extension LocalPartition {
  /// Limit for the number of changes that the slowest copy may lack. Beyond it, answers wait for all copies, so that
  /// changes are made no faster than that copy takes them. A copy's report names the key of each such change, and must
  /// fit a message of 4 MiB.
  static let lagLimit = 4_096
  /// Limit for the size of these changes, in bytes: twice the longest value. Changes and reads that wait for all copies
  /// wait until the slowest copy has taken them.
  private static let lagByteLimit = 2 << 20

  /// Sends the answers for which a majority of the copies is enough.
  mutating func answerByMajority(in context: inout StoreContext) {
    guard owner?.majorityAnswers.isEmpty == false, context.isPermitted else { return }
    let own = min(replica.last, records.writtenVersion)
    let lag = replica.unsettled
    let isFarBehind = lag.count > Self.lagLimit || lag.bytes > Self.lagByteLimit
    let allowed = isFarBehind ? nil : allowedLag(in: context)
    let version = allowed.flatMap { owner?.majorityVersion(own: own, lag: $0) }
    // A lease proves nothing unless every copy has granted it: the next owner may be the copy that has not. So a read
    // waits as a change would, until enough copies have accepted a message that was sent after the read began.
    let round =
      owner?.holdsLease(at: context.now) == true ? .max : owner?.confirmedRound(lag: version == nil ? 0 : allowed ?? 0)
    while let next = owner?.majorityAnswers.first, next.after <= max(version ?? 0, replica.settled) {
      guard next.round <= round ?? 0 else {
        return send([], [], to: { $0.isWhole && !$0.isAwaited && $0.confirmedRound < next.round }, in: &context)
      }
      owner?.popMajorityAnswer(settled: replica.settled)
      context.answer(next.call.number, of: next.call.caller, next.outcome, next.verdict)
    }
  }

  /// How many holders may lack a change when it is acknowledged; nil while the partition map does not allow any.
  private func allowedLag(in context: borrowing StoreContext) -> Int? {
    let place = context.map.partitions[number]
    guard context.hasQuorum else { return max(0, min(context.map.copies, place.holders.count) - 1) / 2 }
    let isAllowed = place.allowsMajority(copies: context.map.copies) && owner?.majorityDemand != .ending
    return isAllowed ? place.majority?.lag : nil
  }

  /// What this owner has to tell the coordinator, so that the partition's `MajoritySet` follows its holders and
  /// its `MajorityDemand`; nil for nothing.
  mutating func majorityState(in context: borrowing StoreContext) -> ReplicaReport.State? {
    guard context.hasQuorum, owner != nil else { return nil }
    let place = context.map.partitions[number]
    guard owner?.comparison == nil else { return hasHeardEnough(in: context) ? nil : .waits }
    owner?.advanceMajorityDemand(
      isInMap: place.majority != nil, idleTime: context.settings.majorityIdleTime, at: context.now)
    let demand = owner?.majorityDemand
    guard demand == .ending || !place.allowsMajority(copies: context.map.copies) else { return nil }
    if owner?.isFrozen == true {
      return place.majority?.members.contains(context.nodeID) == true && records.isEmpty ? .inSync : nil
    }
    guard owner?.isServing == true, owner?.lastByMajority ?? 0 <= replica.settled else { return nil }
    if case .present = demand, min(context.map.copies, place.holders.count) > 2 { return .wantsMajority }
    return place.majority == nil ? nil : .inSync
  }
}
