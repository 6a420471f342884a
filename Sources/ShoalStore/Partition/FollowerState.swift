import ShoalCore

/// What a member with a replica of a partition knows of the partition's owner, and until when it has promised to accept no
/// other owner.
struct FollowerState {
  /// Time for which this member accepts no other owner after it has applied changes from the present one. It is a
  /// little longer than the owner's lease, since clocks differ in rate.
  static let promise = FollowerProgress.lease * 11 / 10

  /// The owner of the partition, according to the latest map that this member knows.
  private(set) var knownOwner: (version: PlacementMap.Version, id: NodeID)? {
    didSet { if let oldValue, oldValue.id != knownOwner?.id { formerOwnerVersion = oldValue.version } }
  }
  /// Version of the latest map that is known here to name another owner than `knownOwner`.
  private var formerOwnerVersion: PlacementMap.Version?
  /// Version of the partition map by which the present owner got the partition, as that owner has reported it.
  private(set) var knownOwnerEpoch: PlacementMap.Version?
  /// The ID of the move that makes this replica, in the owner's map; 0 for none, and nil if the owner does not tell it.
  private var ownersMove: UInt64?
  /// Number of the session in which the owner sends patches (changed entries), chosen by this member; 0 for no session.
  private(set) var session: UInt64 = 0
  private var patches: UInt64 = 0
  /// Number of the message with the latest acknowledgement in this session.
  private var acknowledgement: UInt64?
  /// Whether the partition's owner has sent all entries that this replica lacked when its present session with the owner
  /// began.
  private(set) var isWhole = false
  /// Owners that may still rely on this member to accept no other owner, each until `end`.
  private var promises: [(to: NodeID, end: Duration)] = []

  // MARK: The partition's owner

  /// Makes this member the partition's owner, as of a version of the partition map.
  ///
  /// - Returns: false when another member owns the partition by a later map.
  mutating func lead(as id: NodeID, since version: PlacementMap.Version) -> Bool {
    if let knownOwner, knownOwner.version > version { return false }
    knownOwner = (version, id)
    return true
  }

  /// Accepts the owner that a later map names. Returns whether the owner has changed.
  mutating func follow(_ owner: NodeID, since version: PlacementMap.Version) -> Bool {
    guard knownOwner.map({ version > $0.version }) ?? true else { return false }
    // The version rises with the same owner too, because another member may have been the owner in between.
    defer { knownOwner = (version, owner) }
    guard owner != knownOwner?.id else { return false }
    // Patches (changed entries) of a former session may still be under way. Their sender may own the partition again.
    drop()
    return true
  }

  /// Whether a member that acts as the owner is the latest owner known here.
  ///
  /// - Parameter mapVersion: the version of that member's map, if it has told it. An owner that has got the partition back needs
  ///   a map from after its return, because the owner in between may have added replicas.
  func believes(_ owner: NodeID, ownerEpoch: PlacementMap.Version, mapVersion: PlacementMap.Version?) -> Bool {
    if let mapVersion, let formerOwnerVersion, mapVersion < formerOwnerVersion { return false }
    return knownOwner.map { ownerEpoch > $0.version || owner == $0.id } ?? true
  }

  mutating func noteOpen(ownerEpoch: PlacementMap.Version, move: UInt64?) {
    (knownOwnerEpoch, ownersMove) = (ownerEpoch, move)
  }

  /// Whether the owner has sent all entries, and has named one of these moves. An owner with an earlier map sends entries
  /// too, but a map in between may yet make it stop waiting for this replica. Owners before release 0.7 are trusted.
  func isWhole(for moves: [PlacementMap.Move]) -> Bool {
    isWhole && (ownersMove == nil || wasOpened(for: moves))
  }

  /// Whether the owner has named one of these moves when it last asked for this member's report.
  func wasOpened(for moves: [PlacementMap.Move]) -> Bool { moves.contains { $0.id == ownersMove } }

  // MARK: Patches, in which the owner sends changed entries

  /// Begins the session in which this member reports its changes, and the owner sends patches (changed entries).
  mutating func begin(session: UInt64) { (self.session, patches, acknowledgement, isWhole) = (session, 0, nil, false) }

  /// Ends the session with the owner.
  mutating func drop() { (session, isWhole) = (0, false) }

  func takes(_ patch: ReplicationBatch, from sender: NodeID) -> Bool {
    knownOwner?.id == sender && session == patch.session
  }

  /// Counts a patch, a message with changed entries from the owner. Returns false when an earlier patch is missing.
  mutating func count(_ patch: ReplicationBatch) -> Bool {
    guard patch.number == patches + 1 else { return false }
    patches = patch.number
    return true
  }

  /// Notes that changes from the owner were applied. From now on, the owner relies on this member to accept no other
  /// owner for a while.
  mutating func confirm(_ patch: ReplicationBatch, from sender: NodeID, at now: Duration) {
    isWhole = patch.isWhole
    promises.removeAll { $0.to == sender || $0.end <= now }
    promises.append((sender, now + Self.promise))
  }

  /// Tells the owner that a patch and all before it were applied. Patches that arrive together get one acknowledgement.
  mutating func acknowledge(
    _ patch: ReplicationBatch, isPrepared: Bool, to owner: NodeID, in node: inout ComponentContext
  ) {
    let have = StoreMessage.have(
      partition: patch.partition, session: patch.session, number: patch.number, isPrepared: isPrepared)
    // Unlike `sendAhead`, this holds the message back until the patch is on disk.
    acknowledgement = node.send(have.bytes(in: node.takeBuffer()), to: owner, replacing: acknowledgement)
  }

  // MARK: Leases of owners

  /// Ends the lease of a former owner that has stopped serving, so that this member can accept another owner.
  mutating func release(by owner: NodeID) { promises.removeAll { $0.to == owner } }

  /// Whether another owner has a lease, and may still answer reads.
  func isBound(besides id: NodeID, at now: Duration) -> Bool { promises.contains { $0.to != id && $0.end > now } }
}

/// What a member does with its replica of a partition that another member owns.
extension LocalReplica {
  /// Time for which repeated calls are refused after this member has lost the results of calls: they may have been
  /// carried out before.
  static let memoryOfCalls = Duration.seconds(60)

  /// Whether a former owner may still answer reads, by a promise of this member or of its previous process.
  func mayFormerOwnerRead(in context: borrowing StoreContext) -> Bool {
    if context.hasQuorum, context.now < context.formerPromisesEnd { return true }
    return following.isBound(besides: context.nodeID, at: context.now)
  }

  /// Answers the calls that a follower can answer, and refuses all others.
  mutating func serveAsFollower(_ call: StoreCall, for caller: NodeID, in context: inout StoreContext) {
    let verdict = StoreVerdict(sending: call.sending)
    let isFromOwner = following.knownOwner?.id == caller && following.session != 0
    if case .list(let position, waits: false) = call.operation, call.key == "", !call.needsOwner, isFromOwner {
      // A new owner with an older replica fetches this member's entries. They do not change meanwhile.
      let page = replica.page(of: call.key, after: position, at: context.now, withEnded: true)
      context.answer(call.number, of: caller, .listed(page), .ofAllAttempts)
    } else if call.operation == .getNearest, following.isWhole, isListedAsComplete(in: context) {
      let entry = living(call.key, at: context.now)?.leaving(at: context.now)
      context.answer(call.number, of: caller, .found(entry), verdict)
    } else {
      context.answer(call.number, of: caller, .notApplied(.notOwner), verdict)
    }
  }

  /// Reports to the owner which writes this member has.
  mutating func tellState(in context: inout StoreContext) {
    guard let knownOwner = following.knownOwner, let ownerEpoch = following.knownOwnerEpoch else { return }
    // Entries on this disk stay until they are merged into the owner's, and the owner may replace them all once it gets
    // this report. Members that have a replica according to the map cannot wait: the owner needs them before it accepts any
    // changes.
    let awaitsMerge = context.isOnDisk && isMerging(at: context.now)
    guard !awaitsMerge || isListedAsComplete(in: context) else { return }
    following.begin(session: context.drawSession())
    replica.endNaming()
    let position = replica.position
    let state = ReplicaStatus(
      partition: number, ownerEpoch: ownerEpoch, session: following.session, settled: position.settled,
      lineage: position.ownerEpoch,
      last: replica.last, changed: position.changed,
      history: records.hasGaps && replica.reach == nil ? nil : replica.lineage,
      sample: records.restoredTTLs.sample(at: context.now),
      answered: replica.reach.map { ($0, replica.isForgetful(at: context.now), replica.results.all) })
    context.send(.state(state), to: knownOwner.id)
  }

  /// Reports to the owner now that it has taken this member's changes, or has had enough time to.
  mutating func endMerging(in context: inout StoreContext) {
    if following.session == 0 { tellState(in: &context) }
  }

  mutating func apply(_ patch: ReplicationBatch, from sender: NodeID, in context: inout StoreContext) {
    guard following.takes(patch, from: sender) else { return }
    guard following.count(patch) else {
      beginGaps(in: &context)
      return tellState(in: &context)
    }
    // An owner may send entries before the map arrives that names this member. A proof for the earlier history is void.
    if surplus != nil { surplus = .kept }
    if patch.number == 1, let history = patch.lineage { setAside(missingIn: history, in: &context) }
    if !patch.isWhole {
      beginGaps(in: &context)
      // These entries may come without the results of the calls that have changed them.
      replica.refuseRepeatedCalls(until: context.now + Self.memoryOfCalls)
    }
    if patch.isReset { replica.beginNaming() }
    for (key, entry) in patch.entries { take(entry?.arriving(at: context.now), for: key, in: &context) }
    for (version, origin) in patch.origins where patch.entries.contains(where: { $1?.version == version }) {
      replica.noteOrigin(origin, of: version)
    }
    // The patch (changed entries) that completes this replica carries the results of all calls that the owner knows. Other
    // results are dropped: their calls were not carried out, and may be repeated.
    if patch.isWhole, !following.isWhole {
      replica.forgetResults(until: patch.isForgetful ? context.now + Self.memoryOfCalls : nil)
      replica.keepResults(since: following.knownOwnerEpoch)
    }
    // The patch that completes this replica repeats the results of earlier ones.
    if patch.isWhole { for note in patch.notes { replica.note(note) } }
    replica.extendReach(by: patch)
    if patch.isWhole, replica.isNaming {
      removeUnnamed(in: &context)
      replica.become(
        replicaOf: patch.lineage ?? Lineage(), settled: patch.settled,
        forgotten: patch.forgotten ?? patch.settled)
    }
    if patch.isWhole {
      if let lineage = patch.lineage { replica.follow(lineage) }
      // Only a complete replica has all changes up to this version: others may lack older ones.
      replica.settle(patch.settled)
      records.confirm()
      correctLives(bySample: patch.sampleRest, in: &context)
    }
    if patch.lineage != nil { keepState(in: &context) } else { records.noteState(isOutdated: true) }
    following.confirm(patch, from: sender, at: context.now)
    // An owner of Shoal 0.3, which has no disk in the map, ignores the `MajoritySet`. So it has to wait for this replica.
    let isPrepared = replica.reach?.isExact == true && (!context.hasQuorum || context.map.disks[sender] != nil)
    following.acknowledge(patch, isPrepared: isPrepared, to: sender, in: &context.node)
  }

  /// Notes that this replica lacks entries, and how far it went before. After a loss of power the replica that goes furthest
  /// counts, and this one may be stopped before it is whole again.
  private mutating func beginGaps(in context: inout StoreContext) {
    let wasWhole = records.isUnconfirmed || context.hasQuorum && replica.lineage != Lineage()
    if wasWhole, !records.hasGaps { replica.beginReach(at: replica.end) }
    noteGaps(in: &context)
  }

  /// Replaces an entry by another member's version of it; nil removes it.
  mutating func take(_ entry: StoredEntry?, for key: EntryKey, in context: inout StoreContext) {
    // A member of Shoal 0.3 may pass on the record of its `DiskIdentity`.
    guard number != 0 || key != "" else { return }
    replica.take(entry, for: key)
    keep(key, in: &context)
    if let entry { noteEnd(of: entry, key, in: &context) }
  }

  /// Removes the entries that another member does not have: it has just sent all of its entries, and these were not
  /// among them.
  mutating func removeUnnamed(in context: inout StoreContext) {
    for key in replica.unnamedKeys { take(nil, for: key, in: &context) }
    replica.endNaming()
  }
}
