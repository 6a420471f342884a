import ShoalCore

/// The calls that one member makes to stores.
///
/// A call goes to the owner of its key. It is sent again when the owner has got it and does not answer, or another member owns the key,
/// until the call has an outcome or times out. Its number stays the same, so that it is carried out once.
struct StoreCaller {
  /// Time after which the owner of an entry is asked again if it has not answered.
  private static let patience = Duration.seconds(1)
  /// Time after which a call that waits for changes of entries is sent again. Its owner may answer it late.
  private static let longPatience = PendingStoreLongPoll.time + patience
  /// Interval at which a call that is due again checks whether its last message has arrived.
  private static let echoPause = Duration.milliseconds(100)

  private let nodeID: NodeID
  /// The homes of stores in this member's own settings.
  private let homes: StoreHomeRegions
  private let observer: (any StoreDelegate)?
  private var calls = CallTable()
  private var endedMerges: [(call: OutgoingStoreCall, outcome: StoreOutcome)] = []

  init(at nodeID: NodeID, homes: StoreHomeRegions, observer: (any StoreDelegate)?) {
    self.homes = homes
    self.nodeID = nodeID
    self.observer = observer
  }

  /// When `pursue` has something to do; nil while no call waits.
  private(set) var nextDeadline: Duration?

  /// Begins a call, and sends it to the owner of its key.
  ///
  /// - Returns: the call, when this member owns the key itself.
  mutating func begin(
    _ operation: StoreOperation, on key: EntryKey, partition: Int? = nil, at member: NodeID? = nil, timeout: Duration,
    token: UInt64?, map: PlacementMap, in context: inout ComponentContext
  ) -> StoreCall? {
    let call = OutgoingStoreCall(
      token: token, key: key, partition: partition, member: member, operation: operation, begun: context.now,
      deadline: context.now + timeout)
    // After a second, this member knows whether its side of a split has a majority. If it has none, `pursue` ends the
    // call.
    note(min(Self.patience, timeout), in: context)
    return ask(calls.append(call), with: map, in: &context)
  }

  /// Takes an owner's answer. A call that was refused only for now is sent again later.
  mutating func answered(
    _ number: UInt64, by owner: NodeID, _ outcome: StoreOutcome, _ verdict: StoreVerdict, at now: Duration
  ) {
    guard var call = calls[number] else { return }
    // Answers to earlier attempts of this call do not count: a later attempt is on its way, and may still make the
    // change.
    let isOutdated = call.operation.isChange && verdict.sending.map { $0 > 0 && $0 < call.sendings } ?? false
    guard !isOutdated else { return }
    guard case .notApplied(let refusal) = outcome else { return end(number, outcome) }
    guard call.asked == owner else { return }
    call.asked = nil
    call.refusal = refusal
    if refusal.isCertain, verdict.sending != nil || call.sendings == 1 { call.isDoubtful = false }
    guard refusal.isPassing else { return end(number, call.isDoubtful ? .unknown : outcome) }
    call.againAt = call.turnToOwner() ? now : now + StoreSettings.pause
    calls[number] = call
    nextDeadline = min(nextDeadline ?? call.againAt, call.againAt)
  }

  /// Makes `pursue` repeat the calls to these members, because messages may not have reached them.
  mutating func askAgain(_ members: Set<NodeID>, at now: Duration) {
    for number in calls.numbers {
      guard let owner = calls[number]?.asked, members.contains(owner) else { continue }
      calls[number]?.againAt = now
      calls[number]?.askedAt = nil
    }
  }

  /// Repeats calls that were not accepted or not answered, and ends calls that have timed out.
  ///
  /// - Returns: calls whose keys this member owns itself.
  mutating func pursue(with map: PlacementMap, _ barriers: inout ChannelBarriers, in context: inout ComponentContext)
    -> [StoreCall]
  {
    // Without a majority of the voters, this side of a split gets no new owners, so its calls end early.
    let isMinority = context.coordinator == nil && context.seats.map { $0.living.count < $0.majority } ?? false
    var own: [StoreCall] = []
    nextDeadline = nil
    for number in calls.numbers {
      guard var call = calls[number] else { continue }
      if context.now >= call.againAt, call.turnToOwner() { calls[number] = call }
      if context.now >= call.deadline || isMinority && context.now >= call.begun + Self.patience
        || call.isTooOldToRepeat(at: context.now)
      {
        end(number, call.lastOutcome)
      } else if context.now >= call.againAt || call.asked != nil && call.asked != Self.owner(of: call, in: map) {
        if let owner = call.asked, let askedAt = call.askedAt, owner != nodeID, owner == Self.owner(of: call, in: map),
          !barriers.checkHandled(owner, allSentBy: askedAt, in: &context)
        {
          note(min(Self.echoPause, call.deadline - context.now), in: context)
        } else if let call = ask(number, with: map, in: &context) {
          own.append(call)
        }
      } else {
        note(min(call.againAt, call.deadline) - context.now, in: context)
        if context.now < call.begun + Self.patience { note(call.begun + Self.patience - context.now, in: context) }
      }
    }
    return own
  }

  // MARK: Sending and ending calls

  /// The partition that a call names; otherwise the partition in which its key lies.
  private static func partition(of call: OutgoingStoreCall, in map: PlacementMap) -> Int {
    if let partition = call.partition { return min(partition, map.partitions.count - 1) }
    return map.partition(ofEntry: call.key)
  }

  private static func owner(of call: OutgoingStoreCall, in map: PlacementMap) -> NodeID? {
    call.member ?? map.partitions[partition(of: call, in: map)].owner
  }

  private mutating func note(_ span: Duration, in context: borrowing ComponentContext) {
    let due = context.now + span
    nextDeadline = min(nextDeadline ?? due, due)
  }

  private mutating func ask(
    _ number: UInt64, with map: PlacementMap, in context: inout ComponentContext
  ) -> StoreCall? {
    guard var call = calls[number] else { return nil }
    let isMisplaced = call.token != nil && homes.unmetRegion(of: call.key.store, in: map) != nil
    let partition = Self.partition(of: call, in: map)
    // A message to an owner that is gone would not arrive, and would still leave the call's outcome in doubt.
    let named = isMisplaced ? nil : Self.owner(of: call, in: map)
    let owner = named.flatMap { context.isLiving($0) ? $0 : nil }
    if call.asked != nil { call.isDoubtful = true }
    if !call.isDoubtful { (call.sentAt, call.firstMap) = (context.now, map.version) }
    (call.asked, call.askedAt) = (owner, context.now)
    var patience = owner == nil ? StoreSettings.pause : Self.patience
    if owner != nil, case .list(_, waits: true) = call.operation { patience = Self.longPatience }
    call.againAt = context.now + patience
    if owner != nil { call.sendings += 1 }
    calls[number] = call
    note(min(call.againAt, call.deadline) - context.now, in: context)
    guard let owner else { return nil }
    let message = StoreCall(
      number: number, answeredBelow: calls.findOldestChange(), map: map.version,
      partition: partition, key: call.key, operation: call.operation,
      isRepeated: call.isDoubtful, sending: call.sendings, needsOwner: call.token != nil && call.key == "",
      firstMap: call.isDoubtful && call.operation.isChange ? call.firstMap : nil)
    guard owner != nodeID else { return message }
    context.send(StoreMessage.call(message).bytes(in: context.takeBuffer()), to: owner)
    return nil
  }

  private mutating func end(_ number: UInt64, _ outcome: StoreOutcome) {
    guard let call = calls.remove(number) else { return }
    if let token = call.token { observer?.finished(token, outcome) } else { endedMerges.append((call, outcome)) }
  }

  // MARK: Calls that merge or fetch entries

  var hasEndedMerges: Bool { !endedMerges.isEmpty }

  /// Drops calls that merge or fetch entries, since they name partitions of a former map.
  mutating func dropMerges() {
    for number in calls.numbers where calls[number]?.token == nil { calls[number] = nil }
    endedMerges = []
  }

  /// Drops the calls that fetch entries of a partition, so that no late page passes for a part of the next fetch.
  mutating func dropFetches(of partition: Int) {
    for number in calls.numbers {
      guard let call = calls[number], call.token == nil, call.member != nil, call.partition == partition else {
        continue
      }
      calls[number] = nil
    }
  }

  /// Takes the calls to merge or fetch entries that have ended.
  mutating func takeEndedMerges() -> [(call: OutgoingStoreCall, outcome: StoreOutcome)] {
    defer { endedMerges = [] }
    return endedMerges
  }
}
