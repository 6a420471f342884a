import DequeModule
import ShoalCore

/// This member as the owner of one partition. It carries out calls, sends each write to the followers, and holds each
/// answer back until `AnswerRule` lets it leave.
///
/// ```
/// comparing ─▶ catchingUp ─▶ beginningTerm ─▶ serving          an owner may begin with catchingUp
/// ```
///
/// The phase never goes back: each transition names the phase that it leaves, and a member that gets the partition
/// again is a new owner. The simulator checks these invariants:
///
/// - While the owner compares, no follower has a session, and no answer waits.
/// - Before the owner serves, it has carried out no write, so only reads wait.
/// - From the beginning of its term, `firstVersion` ≤ `settled` ≤ `last`. Here `last` is the version of the latest
///   write, and `settled` the latest that all replicas in sync had at one time.
/// - In its term, a follower that has confirmed all entries has every write up to `settled`, and none beyond `last`.
/// - No answer waits for a version above the replica's `end`.
///
/// Methods get this member's replica of the partition as `local`.
struct PartitionOwner {
  enum Phase {
    /// The owner may lack acknowledged writes. It looks for later entries at other members, and sends none of its own.
    case comparing(ReplicaComparison)
    /// Once all complete replicas have reported, the owner has every acknowledged write, unless a cluster without a quorum
    /// has split. It then sends the followers what they lack; before, it only fills new replicas. It waits until the
    /// lease of a former owner has ended.
    case catchingUp
    /// The owner waits until all complete replicas have stored the first version of its term, which belongs to no write.
    case beginningTerm(firstVersion: UInt64)
    /// The owner carries out calls.
    case serving(firstVersion: UInt64)
  }

  /// An answer that is held back.
  struct WaitingAnswer {
    let call: StoreCallID
    let outcome: StoreOutcome
    let verdict: StoreVerdict
    var need: AnswerRule.Need
  }

  /// Version of the map that made this member the owner of the partition, or by which it has asked the replicas anew.
  private(set) var ownerEpoch: PlacementMap.Version
  private(set) var phase: Phase
  /// Whether the partition lacks the second complete replica that a quorum demands. In any phase, a frozen owner refuses
  /// the writes of callers, and does not begin to serve. It still expires and merges entries, but settles no write.
  private(set) var isFrozen = false
  /// The other members that have the partition, or are getting it.
  var followers: [FollowerProgress] = []
  /// The highest version that another member has reported. New versions are higher, so that none is assigned twice, and no
  /// replica counts as later than a write that it lacks. The owner's replica must not take this version before the term
  /// begins: it would count as later than the replicas of a former owner that still serves.
  var highestReportedVersion: UInt64 = 0

  /// Answers that wait for all replicas in sync, in the order of their calls.
  var answers: Deque<WaitingAnswer> = []
  var majority = MajorityAnswers()
  /// Calls that list entries, and wait for the next write to them.
  var lists: [PendingStoreLongPoll] = []
  /// Updates by the application that wait or run, by the keys of their entries.
  var updates: [EntryKey: ReadModifyWriteQueue] = [:]

  /// - Parameter comparison: nil if this member's replica is known to have every acknowledged write.
  init(since ownerEpoch: PlacementMap.Version, comparison: ReplicaComparison?) {
    self.ownerEpoch = ownerEpoch
    phase = comparison.map(Phase.comparing) ?? .catchingUp
  }

  var comparison: ReplicaComparison? { if case .comparing(let comparison) = phase { comparison } else { nil } }
  var isServing: Bool { if case .serving = phase { true } else { false } }

  /// Whether all complete replicas have reported to this owner. Until then, another member may be serving: this member
  /// may have got its map late, or a former owner may have missed that map and got the partition back.
  var haveAllReplicasReported: Bool {
    switch phase {
    case .comparing(let comparison): comparison.source != nil
    case .catchingUp: followers.allSatisfy { !$0.isComplete || $0.session != nil }
    case .beginningTerm, .serving: true
    }
  }

  /// Asks all replicas for new reports under the epoch of the present map, after this member may have missed maps. Another
  /// owner may have served by those. The new epoch makes followers refuse that owner, and voids the reports that are
  /// under way.
  mutating func restartUnderNewEpoch(_ local: inout LocalReplica, in context: inout StoreContext) {
    guard !haveAllReplicasReported else { return }
    ownerEpoch = context.map.version
    local.replica.renameTerm(to: ownerEpoch)
    local.keepState(in: &context)
    updateComparison { [now = context.now] in $0.forgetReports(at: now) }
    for place in followers.indices { followers[place].startOver() }
  }

  /// Takes the followers from a new partition map.
  mutating func use(_ place: PlacementMap.Partition, _ local: inout LocalReplica, in context: inout StoreContext) {
    isFrozen = context.hasQuorum && place.isFrozen(copies: context.map.copies)
    let before = followers
    followers = (place.holders.dropFirst() + place.moves.map(\.target)).map { id in
      var follower = before.first { $0.id == id } ?? FollowerProgress(id: id, isComplete: false)
      follower.isComplete = place.holders.contains(id)
      follower.move = place.moves.first { $0.target == id }?.id ?? 0
      return follower
    }
    openFollowers(local, in: &context)
    settle(&local, in: &context)
  }

  // MARK: Transitions

  /// Lets the comparison make progress, which never changes the phase. Does nothing in other phases.
  mutating func updateComparison(_ body: (inout ReplicaComparison) -> Void) {
    guard var comparison else { return }
    body(&comparison)
    phase = .comparing(comparison)
  }

  /// Follows the end of the comparison.
  mutating func beginCatchingUp() { if case .comparing = phase { phase = .catchingUp } }

  /// Begins the term, and then begins to serve, as soon as each step is safe.
  mutating func advancePhase(_ local: inout LocalReplica, in context: inout StoreContext) {
    if case .catchingUp = phase, mayAdvance(withReplicasAt: 0, local, in: context) { beginTerm(&local, in: &context) }
    guard case .beginningTerm(let first) = phase, mayAdvance(withReplicasAt: first, local, in: context) else { return }
    local.records.noteWritten(in: context.node)
    guard local.records.writtenVersion >= first else { return }
    phase = .serving(firstVersion: first)
    takeOverEntries(&local, in: &context)
  }

  /// Whether every complete replica has confirmed all entries up to a version, and no former owner serves reads.
  private func mayAdvance(
    withReplicasAt version: UInt64, _ local: borrowing LocalReplica, in context: borrowing StoreContext
  ) -> Bool {
    guard !isFrozen else { return false }
    for follower in followers where follower.isComplete {
      guard let have = follower.have, have >= version else { return false }
    }
    let mayFormerOwnerRead = local.mayFormerOwnerRead(in: context)
    return !mayFormerOwnerRead
  }

  /// Gives the term a version of its own, and writes it to the disks of all replicas before a call is answered. After a
  /// restart of all members, these disks thus count as later than the disk of a member that missed the term. Otherwise,
  /// unacknowledged writes on that disk would return, although callers have been told that they were not made.
  private mutating func beginTerm(_ local: inout LocalReplica, in context: inout StoreContext) {
    // A coordinator's epoch follows the clock, so versions start above all that an earlier cluster may have assigned.
    // A former owner whose clock was ahead may have begun its term above the latest write here. New writes below that
    // would count as present in all replicas at once.
    let first = max(local.replica.highestKnown + 1, highestReportedVersion + 1, min(ownerEpoch.epoch, 1 << 50) << 10)
    local.replica.noteVersion(first)
    // All replicas have every write before this version, and the version itself belongs to no write.
    local.replica.settle(first)
    local.replica.completeReach()
    local.replica.keepResults(since: ownerEpoch)
    local.keepState(in: &context)
    if context.isOnDisk { local.records.append(first, in: context.node) }
    phase = .beginningTerm(firstVersion: first)
    for place in followers.indices { followers[place].announceEpoch() }
    sendEmptyPatch(local, in: &context) { _ in true }
  }

  /// Takes on the eviction and the expiry of the entries that earlier owners have left.
  private mutating func takeOverEntries(_ local: inout LocalReplica, in context: inout StoreContext) {
    local.records.endGaps()
    for (key, size) in local.replica.evictables { context.evictables.append(key, in: local.number, size: size) }
    for key in local.replica.endedKeys(at: context.now) {
      guard let entry = local.replica.entries[key] else { continue }
      expire(entry, key, &local, in: &context)
    }
  }

  // MARK: Invariants

  /// The invariant that this owner breaks beside its replica; nil if all hold.
  func brokenInvariant(beside replica: borrowing PartitionReplica) -> String? {
    let needs = (answers + majority.waiting).map(\.need)
    if !isServing, needs.contains(where: { !$0.isReading }) { return "it holds the answer to a write before it serves" }
    let latest = replica.end
    if needs.contains(where: { $0.version > latest }) { return "an answer waits for a write that was never made" }
    switch phase {
    case .comparing:
      if !needs.isEmpty { return "it holds an answer while it compares replicas" }
      return followers.contains { $0.session != nil } ? "it sends entries while it compares replicas" : nil
    case .catchingUp: return nil
    case .beginningTerm(let first), .serving(let first):
      if replica.settled < first { return "its settled version is from before its term" }
      if replica.settled > replica.last { return "it has settled a write that was never made" }
      for have in followers.compactMap(\.have) {
        if have > replica.last { return "a follower has confirmed a write that was never made" }
        if max(have, first) < replica.settled { return "it has settled a write that a follower in sync lacks" }
      }
      return nil
    }
  }
}
