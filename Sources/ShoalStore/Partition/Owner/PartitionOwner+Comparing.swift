import ShoalCore

/// How the owner of a partition takes over later entries from another member, before it answers calls.
///
/// ```
/// owner ── open ─▶ other members            owner ── list (after what it has) ─▶ member with the latest entries
/// owner ◀─ state ── other members           owner ◀─ entries ──                  … then it serves
/// ```
extension LocalPartition {
  /// Limit for the number of members that an owner asks for later entries although they have no copy according to the
  /// partition map. After an orderly stop, the map does not name the members that stopped first.
  private static let witnessLimit = 32

  mutating func compareDisks(in context: inout StoreContext) {
    guard owner?.comparison != nil, let ownerEpoch = owner?.ownerEpoch, let followers = owner?.followers else { return }
    let place = context.map.partitions[number]
    let known = followers.map(\.id)
    // Former holders that may have acknowledged a write which the present holders lack.
    let former = place.witnesses.filter { context.node.peers.contains($0) }
    if let comparison = owner?.comparison, !comparison.isOfDisks, let source = comparison.source,
      !known.contains(source), !former.contains(source)
    {
      giveUpSource()
    }
    guard let comparison = owner?.comparison, comparison.source == nil else { return }
    let others = context.node.peers.lazy.filter { !known.contains($0) && !former.contains($0) }
    let witnesses =
      former.filter { !known.contains($0) } + others.prefix(comparison.isOfDisks ? Self.witnessLimit : 0)
    let asked = owner?.updateComparison { $0.witnessesToAsk(among: witnesses, in: &context) }
    for id in asked ?? [] { context.send(.open(partition: number, ownerEpoch: ownerEpoch), to: id) }
    let away = place.away.filter { $0 != context.nodeID }
    guard hasHeardEnough(in: context),
      comparison.isComplete(
        holders: followers.filter(\.isHolder).map(\.id), returned: away.filter { context.node.peers.contains($0) },
        others: followers.filter { !$0.isHolder }.map(\.id) + away, witnesses: witnesses,
        isFull: context.node.seats.map { $0.living.count >= $0.names.count } ?? true, at: context.now)
    else { return }
    guard let source = comparison.latest(of: replica.lineage, among: followers, former: former) else {
      return endComparison(in: &context)
    }
    owner?.updateComparison { $0.begin(with: source) }
    if comparison.isBehind(source) { context.observer?.fail(.olderDisk(than: source)) }
    if let history = comparison.states[source]?.history { setAside(missingIn: history, in: &context) }
    fetch(from: source, after: comparison, in: &context)
  }

  /// Whether this owner has heard from enough replicas to find every write that was acknowledged by majority.
  func hasHeardEnough(in context: borrowing StoreContext) -> Bool {
    guard let comparison = owner?.comparison else { return true }
    return context.map.partitions[number].hasAllWrites { comparison.states[$0] != nil }
  }

  private mutating func fetch(
    from source: NodeID, after comparison: DiskComparison, in context: inout StoreContext
  ) {
    // If this process ends before it has all entries, the next process must know that some are missing.
    let place = comparison.place
    if !records.hasGaps { replica.beginReach(at: place.version) }
    noteGaps(in: &context)
    replica.breakReach()
    let position = StoreChangeCursor(ownerEpoch: place.ownerEpoch, version: place.version, start: place.version)
    context.requests.fetch = .init(
      partition: number, position: comparison.hasGaps ? nil : position, source: source)
  }

  private mutating func giveUpSource() {
    replica.endNaming()
    owner?.updateComparison { $0.giveUpSource() }
  }

  /// Takes a page of entries from the member with the latest ones, or tries another member when that one has failed.
  mutating func fetched(_ outcome: StoreOutcome, from source: NodeID, in context: inout StoreContext) {
    guard let comparison = owner?.comparison, comparison.source == source else { return }
    guard case .listed(let page) = outcome, let state = comparison.states[source], let history = state.history else {
      giveUpSource()
      return compareDisks(in: &context)
    }
    if page.isReset { replica.beginNaming() }
    for item in page.items { take(item.entry.arriving(at: context.now), for: item.key, in: &context) }
    guard page.isWhole else {
      // The results of calls follow with the last page, which may never come.
      replica.refuseRepeatedCalls(until: context.now + Self.memoryOfCalls)
      context.requests.fetch = .init(partition: number, position: page.position, source: source)
      return
    }
    // A list from the beginning leaves out removed entries, so all earlier removals count as forgotten.
    let forgotten = replica.isNaming ? page.position.version : replica.forgotten
    removeUnnamed(in: &context)
    replica.become(copyOf: history, settled: state.settled, forgotten: forgotten)
    // While a later owner undoes the last changes of a former holder, that member still has the results of their calls.
    let isHolder = context.map.partitions[number].holders.contains(source)
    if let answered = state.answered, isHolder || answered.reach.isExact {
      replica.forgetResults(until: answered.isForgetful ? context.now + Self.memoryOfCalls : nil)
      for note in answered.notes { replica.note(note) }
    } else {
      // The source has not told the results of calls, or they cannot be trusted.
      replica.refuseRepeatedCalls(until: context.now + Self.memoryOfCalls)
    }
    let complete = context.hasQuorum ? nil : state.answered?.reach.version ?? state.last
    replica.completeReach()
    if let ownerEpoch = owner?.ownerEpoch { replica.begin(ownerEpoch, after: complete) }
    endComparison(in: &context)
  }

  private mutating func endComparison(in context: inout StoreContext) {
    guard let comparison = owner?.comparison else { return }
    owner?.endComparison()
    if comparison.isOfDisks { replica.endReach() }
    records.confirm()
    keepState(in: &context)
    correctLives(by: comparison.difference(to: replica, at: context.now), in: &context)
    for (id, state) in comparison.states.sorted(by: { $0.key < $1.key }) { begin(with: state, of: id, in: &context) }
    settle(in: &context)
  }
}
