import ShoalCore

/// The agreement of all members on one partition map, which only the coordinator changes.
///
/// ```
/// new coordinator ── latest(epoch) ─▶ members      refuse older coordinators from now on
/// new coordinator ◀── known(epoch, map) ── members the highest version counts; waits 1 s, or for most voters
///
/// coordinator ── offer(map) ─▶ members             keep it on disk
/// coordinator ◀── kept(version) ── members         with a quorum, the map is in force when most voters have it on disk
/// coordinator ── holds(version) ─▶ members         use it
/// ```
/// Any two majorities of the voters share a member, so that a new coordinator always finds the latest map in force. In
/// a split, a side without a majority keeps its last map. Without a quorum, each side has its own map, and after the
/// split the map of the higher epoch applies.
struct PartitionMapRegister {
  /// What a step of the agreement on a partition map has changed, for `PlacementComponent` to act on.
  enum News {
    /// This coordinator may change the partition map, or has heard from another member that can take partitions.
    case mayChange
    /// This coordinator may change the partition map, but voters that have lost their disks may have had a later one.
    case mayBeOutdated
    /// A new partition map is in force.
    case holds
  }

  /// State of this member's term as coordinator.
  private struct Reign {
    /// The version of the latest map that this coordinator has made.
    var version: PlacementMap.Version
    /// The voters at the beginning of the term. A later voter has had no part in the earlier maps.
    let electors: SeatHolders?
    /// Members that have answered the coordinator's latest message, this one included.
    var answers: Set<NodeID> = []
    /// When the coordinator asks members for their partition maps again, or stops waiting for them.
    var readingUntil = Duration.zero
    /// When the coordinator stops waiting for members that may have partitions on their disks; see `claim`.
    let claimsEnd: Duration
    /// Whether enough members have sent their partition maps. Only then does this coordinator change the map.
    var isReady = false
    /// Whether the coordinator has waited for answers in vain, and has asked again.
    var hasAskedAgain = false
    /// Whether a new partition map waits until most voters have it on disk.
    var isOffering = false
    /// Members that may have missed the latest partition map.
    var behind: Set<NodeID> = []
    /// Members that have answered without any map, this one included. They may have lost their disks.
    var blank: Set<NodeID> = []
    /// Until when the coordinator waits for absent voters that may have a later map than all others; nil for ever.
    var lossEnd: Duration?
    /// Until when the founder of a cluster waits for members of an earlier one; nil once it does not.
    var foundingEnd: Duration?
    /// Members that have answered this coordinator. Others may run without placement, and get no partitions.
    var participants: Set<NodeID> = []
  }

  /// Time to wait for members' answers. After it, a coordinator with a quorum asks again until most voters have
  /// answered; without a quorum it goes on.
  private static let patience = Duration.seconds(1)
  /// How long to wait for members that have partitions on their disks, when all members have lost the partition map.
  /// Machines take different times to start.
  private static let claimTime = Duration.seconds(30)
  /// How long a lone founder waits before its stores answer. It may have restarted, and its former cluster looks for it
  /// once a second.
  private static let foundingTime = Duration.seconds(2)
  /// How long the next map may take before it counts as stalled. A coordinator that works needs `patience` at most.
  private static let stallTime = Duration.seconds(5)
  /// Version of the empty map of a member that has only heard that a map exists. Real maps have higher versions.
  private static let missedVersion = PlacementMap.Version(epoch: 0, coordinator: 0, revision: 1)

  /// The partition map in force.
  private(set) var map: PlacementMap
  /// The latest map that was offered to this member. It may not be in force yet.
  private(set) var latest: PlacementMap
  /// Highest known epoch. Messages from coordinators of lower epochs are ignored.
  private var epoch: UInt64 = 0
  private var reign: Reign?
  /// Members that say that they run without placement. They get no messages, so they may be very many.
  private var outsiders: Set<NodeID> = []
  /// The outsiders that have the quorum setting, or say that they have never had a map. Any other voter without placement
  /// was a server, and may have kept maps.
  private var plainVoters: Set<NodeID> = []
  /// The plain voters that are tie-breakers: they vote, but neither coordinate nor keep maps.
  private var tieBreakers: Set<NodeID> = []
  /// The hashes of the names of plain voters, and of all members that may run placement.
  private var names: [NodeID: UInt64] = [:]
  /// The latest partition map is on this member's disk once the node's `writtenVersion` has reached this number.
  private var keptVersion: UInt64 = 0

  /// The latest offer that came while this member's vote was blank. Keeping it then could put a map in force that the
  /// majority around this member's former process never sees.
  private var deferred: (map: PlacementMap, holds: Bool, sender: NodeID)?
  /// Since when this member has waited for the coordinator's next map, and the map that it has meanwhile.
  private var pending: (after: PlacementMap.Version, since: Duration)?
  /// Whether the coordinator has failed for `stallTime` to put a map in force. Partitions then get no new owners or
  /// replicas, so stores stop answering.
  private(set) var isStalled = false

  /// Time for which a new coordinator waits for absent voters when others have lost their disks; nil for ever.
  private let lossTime: Duration?
  private let keepsEntriesOnDisk: Bool
  /// Whether a lone founder waits for `foundingTime`.
  private let waitsAsFounder: Bool

  init(_ configuration: PlacementConfiguration) {
    keepsEntriesOnDisk = configuration.isOnDisk && configuration.hasStores
    lossTime = keepsEntriesOnDisk ? configuration.lostPartitionWait : .zero
    waitsAsFounder = configuration.hasStores && !configuration.isStandalone
    map = PlacementMap(configuration)
    latest = map
  }

  // MARK: State of the agreement on a partition map

  /// Whether this member may change the partition map: it coordinates, knows the latest map, and no other change is
  /// under way.
  var mayWrite: Bool { reign.map { $0.isReady && !$0.isOffering } ?? false }
  var isCoordinating: Bool { reign != nil }
  /// Whether an offer waits for `takeDeferred`.
  var hasDeferred: Bool { deferred != nil }
  /// Whether the cluster has had a partition map, even if this member lacks it.
  private var knowsOfMap: Bool { latest.version >= Self.missedVersion }
  /// Whether this coordinator has made the latest partition map.
  var isOfThisTerm: Bool { reign.map { latest.version.isSameTerm(as: $0.version) } ?? false }
  /// Whether a version of the partition map is certainly the latest: its map is in force, and this coordinator has made
  /// it.
  func isLatest(_ version: PlacementMap.Version) -> Bool {
    map.version == version && reign.map { version.isSameTerm(as: $0.version) } ?? false
  }
  /// Members that can take partitions, as far as this coordinator has heard.
  var participants: Set<NodeID> { reign?.participants ?? [] }
  /// When `advance` stops waiting for members' partition maps, or asks for them again; nil while it does not wait for
  /// any.
  var nextDeadline: Duration? { reign.flatMap { $0.isReady ? nil : $0.readingUntil } }

  /// The members to which this coordinator may move votes.
  func holders(in context: borrowing ComponentContext) -> MapHolders {
    guard let reign, context.seats != nil else { return .only([]) }
    if reign.isReady { return .only(isOfThisTerm ? reign.answers : []) }
    return needsFurtherVoter(in: context) && !missesElectors(at: context.now) ? .unneeded : .only([])
  }

  /// Whether the living voters with placement are too few to agree on a map. That counts only once the other members have
  /// had time to tell that a map exists.
  private func needsFurtherVoter(in context: borrowing ComponentContext) -> Bool {
    guard reign?.hasAskedAgain == true, let seats = context.seats else { return false }
    return seats.living.count { !outsiders.contains($0) } < seats.majority
  }

  /// Notes whether the members still agree on maps in time. Returns whether `isStalled` has changed.
  mutating func watchAgreement(in context: borrowing ComponentContext) -> Bool {
    // A member with a blank vote waits for its own acceptance, which says nothing about the coordinator.
    var isPending = false
    if let term = context.coordinator, !context.hasBlankVote, deferred == nil {
      isPending = map.version.epoch < term.epoch || map.version < latest.version
    }
    if !isPending || pending?.after != map.version { pending = isPending ? (map.version, context.now) : nil }
    let isOverdue = pending.map { context.now >= $0.since + Self.stallTime } ?? false
    return exchange(&isStalled, with: isOverdue) != isOverdue
  }

  // MARK: Members that take part

  /// The other living members, sorted by NodeID, except those that say that they run without placement.
  func peers(in context: borrowing ComponentContext) -> [NodeID] {
    outsiders.isEmpty ? context.peers : context.peers.filter { !outsiders.contains($0) }
  }

  var hasOutsiders: Bool { !outsiders.isEmpty }

  /// Notes that a member runs without placement.
  mutating func exclude(_ member: Member) {
    outsiders.insert(member.id)
    plainVoters.remove(member.id)
    guard member.record.hasQuorumSetting == true || member.partitions?.flags.contains(.neverHadMap) == true else {
      return
    }
    plainVoters.insert(member.id)
    if member.record.isTieBreaker { tieBreakers.insert(member.id) }
    noteName(of: member)
  }

  /// Notes the name of a member, by which it may have a vote.
  mutating func noteName(of member: Member) { names[member.id] = member.record.nameHash }

  /// Drops the notes on a member that has been removed from the member list.
  mutating func forget(_ member: NodeID) {
    outsiders.remove(member)
    plainVoters.remove(member)
    tieBreakers.remove(member)
    names[member] = nil
    reign?.participants.remove(member)
  }

  private func sendToPeers(_ message: PartitionMapMessage, in context: inout ComponentContext) {
    let bytes = message.bytes
    for peer in peers(in: context) { context.send(bytes, to: peer) }
  }

  // MARK: Restoring the partition map after a restart

  /// - Throws: why this member cannot use the state on its disk.
  mutating func restore(_ state: [UInt8]) throws(UnreadableDisk) {
    let record = try PartitionMapRecord(state)
    epoch = record.epoch
    latest = record.map
    // No map is in force yet. The number of partitions stays, since entries on disk are filed by partition number.
    map = latest.emptied
  }

  /// Records which partitions this member has on its disk. When all members have lost the partition map, these records
  /// tell where entries are, and stand in for the map until there is a new one.
  mutating func claim(_ partitions: [Int], at id: NodeID) {
    guard latest.version.epoch == 0 else { return }
    latest = map.emptied.with(version: latest.version)
    for number in partitions { latest.claim(number, at: id) }
  }

  /// Notes that the cluster has had a partition map. If no member has it any more, the partitions that no member claims
  /// count as lost.
  mutating func noteMissedMap() { if !knowsOfMap { latest = latest.with(version: Self.missedVersion) } }

  /// Adds the partitions that another member has on its disk, so that a coordinator can rebuild the partition map after
  /// all members were stopped.
  private mutating func gather(_ claims: PlacementMap) {
    guard latest.version.epoch == 0, claims.version.epoch == 0, claims.dividesKeys(as: latest)
    else {
      return
    }
    for (number, claim) in claims.partitions.enumerated() {
      for id in claim.away { latest.claim(number, at: id) }
    }
    latest = latest.with(version: max(latest.version, claims.version))
  }

  /// Whether to delay the first partition map, because more members may report that they still have entries of a
  /// partition.
  private func awaitsClaims(at now: Duration) -> Bool {
    guard latest.version.epoch == 0, let reign, now < reign.claimsEnd else { return false }
    let claimed = latest.partitions.count { !$0.away.isEmpty }
    return claimed > 0 && claimed < latest.partitions.count
  }

  /// Whether to delay the first partition map, because absent voters may have a later one than all living members. A
  /// voter that has lost its disk may have been part of the majority that had it.
  private func missesElectors(at now: Duration) -> Bool {
    guard let reign, !reign.isReady, let turnout, reign.lossEnd.map({ now < $0 }) ?? true else { return false }
    return !turnout.needsNoAbsentVoter
  }

  /// Whether absent voters are all that the first map waits for: the members that have answered could go on without them.
  func awaitsVoters(in context: borrowing ComponentContext) -> Bool {
    guard let reign, let seats = context.seats, missesElectors(at: context.now) else { return false }
    return hasEnoughAnswers(in: context) || needsFurtherVoter(in: context) && reign.answers.count >= seats.majority
  }

  /// How many of the voters that have elected this coordinator have sent it their maps; nil without a quorum.
  private var turnout: Turnout? {
    guard let reign, let electors = reign.electors else { return nil }
    func voters(among members: Set<NodeID>) -> Set<UInt64> {
      Set(members.compactMap { names[$0] }).intersection(electors.names)
    }
    // A tie-breaker was part of no majority for a map, unless it has been a server with replicas.
    // Where no member knows of a map, the voters without one are witnesses that there has been none.
    let (mapless, blank) = knowsOfMap ? (tieBreakers, reign.blank) : (plainVoters, [])
    let bystanders = voters(among: mapless).subtracting(latest.names.values.map { StableHash.hash(of: $0) })
    let present = voters(among: reign.answers).union(bystanders)
    let witnesses = voters(among: reign.answers.subtracting(blank)).union(bystanders)
    return Turnout(
      voters: electors.names.count, majority: electors.majority, present: present.count,
      blank: present.count - witnesses.count)
  }

  /// Goes on from the latest map that this coordinator has found.
  private mutating func becomeReady() -> News {
    reign?.isReady = true
    // Without disks, a restart looks like a lost disk.
    guard keepsEntriesOnDisk, turnout?.knowsEveryDecision == false else { return .mayChange }
    // If no voter is absent and none has a map, the claims of members tell what is lost.
    let claimsTell = latest.version.epoch == 0 && turnout?.needsNoAbsentVoter == true
    noteMissedMap()
    return claimsTell ? .mayChange : .mayBeOutdated
  }

  /// Ends the wait for absent voters, as an operator has asked.
  mutating func giveUpVoters() { reign?.lossEnd = .zero }

  private mutating func keep(in context: inout ComponentContext) {
    context.keep(PartitionMapRecord(epoch: epoch, map: latest).bytes)
    keptVersion = context.stateVersion
  }

  // MARK: Actions of the coordinator

  /// Begins this member's term as coordinator, unless a later coordinator is known.
  mutating func begin(epoch: UInt64, in context: inout ComponentContext) -> News? {
    guard epoch >= self.epoch else { return end() }
    self.epoch = epoch
    keep(in: &context)
    let first = PlacementMap.Version(epoch: epoch, coordinator: context.nodeID)
    reign = Reign(
      version: latest.version.isSameTerm(as: first) ? latest.version : first, electors: context.seats,
      claimsEnd: context.now + Self.claimTime)
    reign?.participants.insert(context.nodeID)
    reign?.lossEnd = lossTime.map { context.now + $0 }
    if latest.version.epoch == 0 { reign?.blank.insert(context.nodeID) }
    if waitsAsFounder, !knowsOfMap, context.seats == nil, peers(in: context).isEmpty {
      reign?.foundingEnd = context.now + Self.foundingTime
    }
    ask(in: &context)
    return beginIfKnown(in: context)
  }

  mutating func end() -> News? {
    reign = nil
    return nil
  }

  /// Notes that a member may have missed the latest partition map.
  mutating func missed(_ member: NodeID) { reign?.behind.insert(member) }

  /// Offers the next partition map to all members. With a quorum, it is in force once most voters have it; otherwise at
  /// once. Requires `mayWrite`.
  mutating func write(_ next: PlacementMap, in context: inout ComponentContext) -> News? {
    guard let version = reign?.version.next else { return nil }
    latest = next.with(version: version)
    reign?.version = version
    reign?.answers = [context.nodeID]
    reign?.isOffering = true
    reign?.behind = []
    keep(in: &context)
    let holds = context.seats == nil
    sendToPeers(.offer(latest, holds: holds), in: &context)
    return holds ? hold() : holdIfKept(in: &context)
  }

  // MARK: Received messages

  mutating func receive(_ message: PartitionMapMessage, from sender: NodeID, in context: inout ComponentContext)
    -> News?
  {
    switch message {
    case .latest(let epoch, let hasMap):
      guard epoch >= self.epoch, context.accepts(epoch: epoch) else { return nil }
      if epoch > self.epoch || hasMap && !knowsOfMap {
        self.epoch = epoch
        if hasMap { noteMissedMap() }
        keep(in: &context)
      }
      context.send(PartitionMapMessage.known(epoch: epoch, latest).bytes, to: sender)
      return nil
    case .known(let epoch, let map):
      guard epoch == reign?.version.epoch else { return nil }
      reign?.participants.insert(sender)
      gather(map)
      guard reign?.isReady == false else { return .mayChange }
      // A member of Shoal 0.3 keeps only a part of each map.
      let isFuller = map.version == latest.version && map.disks.count > latest.disks.count
      if map.version > latest.version || isFuller, context.accepts(epoch: map.version.epoch) { latest = map }
      if map.version.epoch == 0 { reign?.blank.insert(sender) }
      reign?.answers.insert(sender)
      return beginIfKnown(in: context)
    case .offer(let map, let holds) where context.hasBlankVote:
      if deferred.map({ $0.map.version <= map.version }) ?? true { deferred = (map, holds, sender) }
      return nil
    case .holds(let version) where version == deferred?.map.version:
      deferred?.holds = true
      return nil
    case .offer(let map, let holds):
      guard map.version.epoch >= epoch, map.version >= latest.version, context.accepts(epoch: map.version.epoch) else {
        return nil
      }
      if let reign, !map.version.isSameTerm(as: reign.version) { self.reign = nil }
      if map.version != latest.version || map.version.epoch != epoch {
        epoch = map.version.epoch
        latest = map
        keep(in: &context)
      }
      context.send(PartitionMapMessage.kept(map.version).bytes, to: sender)
      return holds ? use() : nil
    case .kept(let version):
      let isNew = reign?.participants.insert(sender).inserted == true
      guard version == latest.version, reign?.isReady == true else { return isNew ? .mayChange : nil }
      reign?.answers.insert(sender)
      return holdIfKept(in: &context) ?? (isNew ? .mayChange : nil)
    case .holds(let version): return version == latest.version && map.version < version ? use() : nil
    }
  }

  /// Whether a member has made the latest map that this one has.
  func isAuthor(_ member: NodeID) -> Bool {
    latest.version.isSameTerm(as: PlacementMap.Version(epoch: epoch, coordinator: member))
  }

  /// Tells the coordinator again that this member has its map. The map, or the move of a vote, may wait for that.
  func answerAgain(_ coordinator: NodeID, in context: inout ComponentContext) {
    guard isAuthor(coordinator), !context.hasBlankVote else { return }
    context.send(PartitionMapMessage.kept(latest.version).bytes, to: coordinator)
  }

  /// Takes the offer that has waited while this member's vote was blank.
  mutating func takeDeferred(in context: inout ComponentContext) -> News? {
    guard !context.hasBlankVote, let (map, holds, sender) = deferred.take() else { return nil }
    return receive(.offer(map, holds: holds), from: sender, in: &context)
  }

  /// Checks whether this member's disk has the latest partition map by now. Only then does this member count among the
  /// voters that have it.
  mutating func written(in context: inout ComponentContext) -> News? {
    holdIfKept(in: &context) ?? beginIfKnown(in: context)
  }

  // MARK: Work that is due

  /// Asks members for their partition maps again, or goes on without the missing answers.
  mutating func advance(in context: inout ComponentContext) -> News? {
    if let end = reign?.foundingEnd {
      let isAlone = peers(in: context).isEmpty
      if !isAlone || context.now >= end { reign?.foundingEnd = nil }
      if context.now < end || !isAlone {
        ask(in: &context)
        if isAlone { reign?.readingUntil = end }
        return nil
      }
    }
    guard let reign, !reign.isReady, context.now >= reign.readingUntil else { return nil }
    guard context.seats == nil || hasEnoughAnswers(in: context), !awaitsClaims(at: context.now),
      !missesElectors(at: context.now)
    else {
      self.reign?.hasAskedAgain = true
      ask(in: &context)
      return nil
    }
    return becomeReady()
  }

  /// Sends the latest partition map to members that have missed it.
  mutating func catchUp(in context: inout ComponentContext) {
    guard let reign, reign.isReady, isOfThisTerm, !reign.behind.isEmpty else { return }
    let bytes = PartitionMapMessage.offer(latest, holds: !reign.isOffering).bytes
    for peer in context.peers where reign.behind.contains(peer) { context.send(bytes, to: peer) }
    self.reign?.behind = []
  }

  // MARK: Asking members, and counting their answers

  private mutating func ask(in context: inout ComponentContext) {
    guard let reign else { return }
    self.reign?.answers.insert(context.nodeID)
    self.reign?.readingUntil = context.now + Self.patience
    let question = PartitionMapMessage.latest(epoch: reign.version.epoch, hasMap: knowsOfMap).bytes
    for peer in peers(in: context) where !reign.answers.contains(peer) { context.send(question, to: peer) }
  }

  /// Whether enough members have answered: most voters, or without a quorum all members. This member's own vote counts
  /// once its disk has the partition map.
  private func hasEnoughAnswers(in context: borrowing ComponentContext) -> Bool {
    guard let reign else { return false }
    guard let seats = context.seats else { return peers(in: context).allSatisfy(reign.answers.contains) }
    let isKept = context.writtenVersion >= keptVersion
    return seats.counted.count { reign.answers.contains($0) && (isKept || $0 != context.nodeID) } >= seats.majority
  }

  private mutating func beginIfKnown(in context: borrowing ComponentContext) -> News? {
    guard reign?.isReady == false, reign?.foundingEnd == nil else { return nil }
    // Members without a vote are asked as well: most voters may have lost their disks, and the partition map with them.
    let haveAllAnswered = peers(in: context).allSatisfy { reign?.answers.contains($0) ?? false }
    guard haveAllAnswered && hasEnoughAnswers(in: context), !awaitsClaims(at: context.now),
      !missesElectors(at: context.now)
    else { return nil }
    return becomeReady()
  }

  private mutating func holdIfKept(in context: inout ComponentContext) -> News? {
    guard reign?.isOffering == true, hasEnoughAnswers(in: context) else { return nil }
    sendToPeers(.holds(latest.version), in: &context)
    return hold()
  }

  private mutating func hold() -> News? {
    reign?.isOffering = false
    return use()
  }

  private mutating func use() -> News? {
    map = latest
    return .holds
  }
}
