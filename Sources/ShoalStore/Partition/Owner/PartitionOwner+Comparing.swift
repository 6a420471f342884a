import ShoalCore

/// How the owner of a partition takes over later entries from another member, before it answers calls.
///
/// ```
/// owner ── open ─▶ other members            owner ── list (after what it has) ─▶ member with the latest entries
/// owner ◀─ state ── other members           owner ◀─ entries ──                  … then it serves
/// ```
extension PartitionOwner {
  /// Limit for the number of members that an owner asks for later entries although they have no replica according to the
  /// partition map. After an orderly stop, the map does not name the members that stopped first.
  private static let witnessLimit = 32

  /// Asks other members how far their replicas go. Once enough have answered, fetches the latest entries or ends the
  /// comparison. Does nothing in other phases.
  mutating func compareReplicas(_ local: inout LocalReplica, in context: inout StoreContext) {
    guard comparison != nil else { return }
    let place = context.map.partitions[local.number]
    let known = followers.map(\.id)
    // Former replicas that may have acknowledged a write which the present ones lack.
    let former = place.witnesses.filter { context.node.peers.contains($0) }
    if let comparison, !comparison.isOfDisks, let source = comparison.source,
      !known.contains(source), !former.contains(source)
    {
      giveUpSource(&local)
    }
    guard let comparison, comparison.source == nil else { return }
    let others = context.node.peers.lazy.filter { !known.contains($0) && !former.contains($0) }
    let witnesses =
      former.filter { !known.contains($0) } + others.prefix(comparison.isOfDisks ? Self.witnessLimit : 0)
    var asked: [NodeID] = []
    updateComparison { asked = $0.witnessesToAsk(among: witnesses, in: &context) }
    for id in asked { open(id, move: 0, local, in: &context) }
    let away = place.away.filter { $0 != context.nodeID }
    guard comparison.hasHeardEnough(for: place, living: context.node.peers),
      comparison.isComplete(
        complete: followers.filter(\.isComplete).map(\.id), returned: away.filter { context.node.peers.contains($0) },
        others: followers.filter { !$0.isComplete }.map(\.id) + away, witnesses: witnesses,
        isFull: context.node.seats.map { $0.living.count >= $0.names.count } ?? true, at: context.now)
    else { return }
    guard let source = comparison.latest(of: local.replica.lineage, among: followers, former: former) else {
      return endComparison(&local, in: &context)
    }
    updateComparison { $0.begin(with: source) }
    if comparison.isBehind(source) { context.observer?.fail(.olderDisk(than: source)) }
    if let history = comparison.states[source]?.history { local.setAside(missingIn: history, in: &context) }
    fetch(from: source, after: comparison, &local, in: &context)
  }

  private mutating func fetch(
    from source: NodeID, after comparison: ReplicaComparison, _ local: inout LocalReplica,
    in context: inout StoreContext
  ) {
    // An earlier source may have begun to send all of its entries. Those that it has not sent must not be removed.
    local.replica.endNaming()
    // If this process ends before it has all entries, the next process must know that some are missing.
    let place = comparison.place
    if !local.records.hasGaps { local.replica.beginReach(at: place.version) }
    local.noteGaps(in: &context)
    local.replica.breakReach()
    let position = StoreChangeCursor(ownerEpoch: place.ownerEpoch, version: place.version, start: place.version)
    context.requests.fetch = .init(
      partition: local.number, position: comparison.hasGaps ? nil : position, source: source)
  }

  private mutating func giveUpSource(_ local: inout LocalReplica) {
    local.replica.endNaming()
    updateComparison { $0.giveUpSource() }
  }

  /// Takes a page of entries from the member with the latest ones, or tries another member when that one has failed.
  mutating func fetched(
    _ outcome: StoreOutcome, from source: NodeID, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    guard let comparison, comparison.source == source else { return }
    guard case .listed(let page) = outcome, let state = comparison.states[source], let history = state.history else {
      giveUpSource(&local)
      return compareReplicas(&local, in: &context)
    }
    if page.isReset { local.replica.beginNaming() }
    for item in page.items { local.take(item.entry.arriving(at: context.now), for: item.key, in: &context) }
    guard page.isWhole else {
      // The results of calls follow with the last page, which may never come.
      local.replica.refuseRepeatedCalls(until: context.now + LocalReplica.memoryOfCalls)
      context.requests.fetch = .init(partition: local.number, position: page.position, source: source)
      return
    }
    // A list from the beginning leaves out removed entries, so all earlier removals count as forgotten.
    let forgotten = local.replica.isNaming ? page.position.version : local.replica.forgotten
    local.removeUnnamed(in: &context)
    // A member before release 0.7 keeps the results of calls while a later owner undoes their writes.
    let isComplete = context.map.partitions[local.number].holders.contains(source)
    if let answered = state.answered, isComplete || answered.reach.isExact {
      local.replica.forgetResults(until: answered.isForgetful ? context.now + LocalReplica.memoryOfCalls : nil)
      for note in answered.notes { local.replica.note(note) }
    } else {
      // The source has not told the results of calls, or they cannot be trusted.
      local.replica.refuseRepeatedCalls(until: context.now + LocalReplica.memoryOfCalls)
    }
    // Until here, `settled` has told which of this member's own results still hold.
    local.replica.become(replicaOf: history, settled: state.settled, forgotten: forgotten)
    let complete = context.hasQuorum ? nil : state.answered?.reach.version ?? state.last
    local.replica.completeReach()
    local.replica.begin(ownerEpoch, after: complete)
    endComparison(&local, in: &context)
  }

  private mutating func endComparison(_ local: inout LocalReplica, in context: inout StoreContext) {
    guard let comparison else { return }
    beginCatchingUp()
    if comparison.isOfDisks { local.replica.endReach() }
    local.records.confirm()
    local.keepState(in: &context)
    local.correctLives(by: comparison.difference(to: local.replica, at: context.now), in: &context)
    for (id, state) in comparison.states.sorted(by: { $0.key < $1.key }) {
      begin(with: state, of: id, &local, in: &context)
    }
    settle(&local, in: &context)
  }
}
