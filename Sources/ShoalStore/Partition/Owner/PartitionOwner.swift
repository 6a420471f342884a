import DequeModule
import ShoalCore

/// An owner's view of the other members that have its partition or are getting it, and the answers that wait for them.
struct PartitionOwner {
  /// An owner asks the other members with a copy which changes they have. Members that have got the question and
  /// have not answered are asked again at this interval.
  static let openInterval = Duration.milliseconds(200)

  /// Version of the map that made this member the owner of the partition.
  let ownerEpoch: PlacementMap.Version
  private(set) var followers: [FollowerProgress] = []
  /// Set while the owner checks whether other members have later entries, before it sends any of its own.
  private(set) var comparison: DiskComparison?
  /// The version with which this owner's term begins; nil while copies still lack entries. It belongs to no change.
  private(set) var firstVersion: UInt64?
  /// Whether calls are answered. This begins once all copies have this member's entries and the term's first version,
  /// and no former owner serves reads any more.
  private(set) var isServing = false
  /// Whether no change may be acknowledged or shown, since the partition has no second holder.
  private(set) var isFrozen = false
  private(set) var majorityDemand = MajorityDemand.absent
  /// Counts the reads that have waited for a majority. Each patch belongs to the round in which it was made.
  private var round: UInt64 = 0
  /// Version of the latest change that was acknowledged although some copies lacked it.
  private(set) var lastByMajority: UInt64 = 0
  /// Answers that wait until all copies in sync have a change, in the order of their calls.
  private var answers: [WaitingAnswer] = []
  private var answered = 0
  /// Answers that wait until a majority of the copies has a change, in the order of their calls.
  private(set) var majorityAnswers: Deque<WaitingAnswer> = []
  /// Versions of changes that were answered from `majorityAnswers` although some copies lacked them.
  private(set) var answeredByMajority: Set<UInt64> = []
  /// Calls that list entries, and wait for the next change of them.
  private(set) var lists: [PendingStoreLongPoll] = []
  /// Updates by the application that wait or run, by the keys of their entries.
  private(set) var updates: [EntryKey: ReadModifyWriteQueue] = [:]

  init(since ownerEpoch: PlacementMap.Version) { self.ownerEpoch = ownerEpoch }

  /// An answer to a call that is held back until all copies have a change.
  struct WaitingAnswer {
    let call: StoreCallID
    let outcome: StoreOutcome
    let verdict: StoreVerdict
    /// Version of the change that all copies must have before this answer is sent to the caller.
    let after: UInt64
    /// Whether the answer tells the state of an entry. The owner may send it only while no other member can become the
    /// owner.
    let isReading: Bool
    /// When the answer began to wait. The change was made before.
    let begun: Duration
    /// For a read by majority: the first round whose patches were made after the read began. 0 for other answers.
    var round: UInt64 = 0
  }

  // MARK: Answers to callers

  /// The latest change that all copies in sync have, this member's disk included. Callers may see changes up to it. Nil
  /// while it is unknown what a copy lacks, and while the owner `isFrozen`.
  ///
  /// - Parameters:
  ///   - last: the latest change.
  ///   - records: what this member's disk has.
  func settledVersion(
    last: UInt64, _ records: inout PartitionDiskState, in node: borrowing ComponentContext
  ) -> UInt64? {
    records.noteWritten(in: node)
    guard !isFrozen else { return nil }
    var version = last
    for follower in followers where follower.isInSync {
      guard let have = follower.have else { return nil }
      version = min(version, have)
    }
    return min(version, records.writtenVersion)
  }

  enum Readiness { case ready, waits, needsLease }

  /// Whether an answer that depends on a change may be sent to its caller.
  ///
  /// - Parameters:
  ///   - settled: see `settledVersion`.
  ///   - isPermitted: whether this member may still answer as an owner.
  func readiness(after version: UInt64, isReading: Bool, settled: UInt64, isPermitted: Bool, at now: Duration)
    -> Readiness
  {
    guard version <= settled, isPermitted else { return .waits }
    return !isReading || holdsLease(at: now) ? .ready : .needsLease
  }

  var isWaiting: Bool { answered < answers.count || !majorityAnswers.isEmpty }
  var nextAnswer: WaitingAnswer? { answered < answers.count ? answers[answered] : nil }

  mutating func wait(with answer: WaitingAnswer, forMajority isForMajority: Bool) {
    guard isForMajority else { return answers.append(answer) }
    var answer = answer
    if answer.isReading {
      round += 1
      answer.round = round
    }
    majorityAnswers.append(answer)
  }

  mutating func noteMajorityCall(at now: Duration) { majorityDemand.noteCall(at: now) }

  mutating func advanceMajorityDemand(isInMap: Bool, idleTime: Duration, at now: Duration) {
    majorityDemand.advance(isInMap: isInMap, idleTime: idleTime, at: now)
  }

  mutating func popAnswer() {
    answered += 1
    // Sent answers are removed many at a time, because that costs less.
    if answered == answers.count || answered >= 1_024 {
      answers.removeFirst(answered)
      answered = 0
    }
  }

  /// The latest change that a majority of the copies has, this member's included.
  ///
  /// - Parameters:
  ///   - own: the latest change that this member has, on disk where it keeps entries there.
  ///   - lag: how many holders may lack the change.
  /// - Returns: nil while a copy would begin to serve as the next owner without asking the others for what it lacks.
  func majorityVersion(own: UInt64, lag: Int) -> UInt64? {
    let others = followers.filter(\.isInSync)
    guard others.allSatisfy(\.isPrepared) else { return nil }
    let versions = (others.filter(\.isHolder).map { $0.have ?? 0 } + [own]).sorted()
    // A member that still makes its copy must have every acknowledged change: the next owner may hear from it alone.
    return others.filter { !$0.isHolder }.reduce(versions[min(lag, versions.count - 1)]) { min($0, $1.have ?? 0) }
  }

  /// The latest round of which all copies in sync have confirmed a patch, except for `lag` holders.
  func confirmedRound(lag: Int) -> UInt64 {
    let others = followers.filter(\.isInSync)
    let rounds = (others.filter(\.isHolder).map(\.confirmedRound) + [round]).sorted()
    return others.filter { !$0.isHolder }.reduce(rounds[min(lag, rounds.count - 1)]) { min($0, $1.confirmedRound) }
  }

  /// - Parameter settled: all copies have every change up to this version.
  mutating func popMajorityAnswer(settled: UInt64) {
    guard let answer = majorityAnswers.popFirst(), answer.after > settled else { return }
    answeredByMajority.insert(answer.after)
    lastByMajority = max(lastByMajority, answer.after)
    if answeredByMajority.count > 2 * LocalPartition.lagLimit {
      answeredByMajority = answeredByMajority.filter { $0 > settled }
    }
  }

  // MARK: Calls and updates that wait

  /// Adds a call that lists entries and waits for a change. An earlier attempt of the call must have been removed
  /// before.
  mutating func wait(with list: PendingStoreLongPoll) { lists.append(list) }

  mutating func dropList(of call: StoreCallID) { lists.removeAll { $0.call == call } }

  mutating func takeLists() -> [PendingStoreLongPoll] {
    defer { lists = [] }
    return lists
  }

  mutating func append(_ item: ReadModifyWriteQueue.Item, for key: EntryKey) {
    updates[key, default: ReadModifyWriteQueue()].append(item)
  }

  /// Sets the queue of an entry's updates; nil when none are left.
  mutating func setUpdates(_ queue: ReadModifyWriteQueue?, of key: EntryKey) { updates[key] = queue }

  /// Removes the updates that the application has carried out.
  mutating func endUpdates(of key: EntryKey) { updates[key]?.running = [] }

  // MARK: Comparison with other members' disks

  mutating func compare(from comparison: DiskComparison) { self.comparison = comparison }

  mutating func endComparison() { comparison = nil }

  /// Updates the comparison with other members' disks. Does nothing when none is under way.
  @discardableResult
  mutating func updateComparison<Result>(_ body: (inout DiskComparison) -> Result) -> Result? {
    guard var changed = comparison else { return nil }
    defer { comparison = changed }
    return body(&changed)
  }

  // MARK: Followers, the members that get each change

  /// Number of members that have every confirmed change, this one included.
  var inSyncCount: Int { 1 + followers.count(where: \.isInSync) }

  /// Takes the followers from the partition map: the other members with a copy, and members that are making one.
  mutating func follow(_ place: PlacementMap.Partition, isFrozen: Bool) {
    self.isFrozen = isFrozen
    let before = followers
    followers = (place.holders.dropFirst() + place.moves.map(\.target)).map { id in
      var follower = before.first { $0.id == id } ?? FollowerProgress(id: id, isHolder: false)
      follower.isHolder = place.holders.contains(id)
      return follower
    }
  }

  /// Changes what the owner knows of a follower. Does nothing if the member is not a follower.
  mutating func update(_ id: NodeID, _ body: (inout FollowerProgress) -> Void) {
    guard let place = followers.indices.first(where: { followers[$0].id == id }) else { return }
    body(&followers[place])
  }

  /// Selects followers that still have to report which changes they have, or have ignored a message.
  mutating func followersToOpen(in context: inout StoreContext) -> [NodeID] {
    var found: [NodeID] = []
    let now = context.now
    // While the owner waits for other copies in memory, a report stays valid. It may have several megabytes.
    let known = comparison.map { $0.isOfDisks ? [:] : $0.states } ?? [:]
    for place in followers.indices where known[followers[place].id] == nil {
      let id = followers[place].id
      if let since = followers[place].silentSince(at: now), context.hasHandled(id, allSentBy: since) {
        followers[place].interrupt()
      }
      guard followers[place].session == nil else { continue }
      if let asked = followers[place].askedAt {
        guard now >= asked + Self.openInterval, context.hasHandled(id, allSentBy: asked) else { continue }
      }
      followers[place].ask(at: now)
      found.append(followers[place].id)
    }
    return found
  }

  /// Sends a patch, a message with changed entries, to each follower that `isMeant` selects.
  mutating func sendPatches(
    of partition: Int, _ replica: borrowing PartitionReplica, entries: [(key: EntryKey, entry: StoredEntry?)],
    notes: [DeduplicatedCallResult], to isMeant: (FollowerProgress) -> Bool, in context: inout StoreContext
  ) {
    var changes: [UInt8]?
    if followers.count > 1, !entries.isEmpty {
      var buffer = context.node.takeBuffer()
      ReplicationBatch.write(entries, notes, to: &buffer)
      changes = buffer
    }
    for place in followers.indices where isMeant(followers[place]) {
      let patch = followers[place].patch(
        of: partition, replica, entries: entries, notes: notes, round: round, at: context.now)
      if let patch { context.send(patch, changes: changes, to: followers[place].id) }
    }
    if let changes { context.node.reuse(changes) }
  }

  /// Sends the next message with missing entries to each follower that has confirmed the message before, as far as
  /// `CatchUpWindow` allows.
  mutating func sendParts(of partition: Int, _ replica: PartitionReplica, in context: inout StoreContext) {
    for place in followers.indices where !followers[place].awaitsPart {
      let (id, isHolder) = (followers[place].id, followers[place].isHolder)
      context.parts.end(partition, at: id)
      guard !followers[place].isWhole,
        !followers[place].lacksEntries || context.hasRoomForPart(to: id, isForHolder: isHolder),
        let patch = followers[place].nextPart(of: partition, replica, at: context.now)
      else { continue }
      let size = patch.entries.reduce(0) { $0 + $1.key.count + ($1.entry?.value?.count ?? 0) }
      if size > 0 {
        context.parts.append(
          .init(partition: partition, receiver: id, isForHolder: isHolder, byteCount: size, sentAt: context.now))
      }
      context.send(.patch(patch), to: id)
    }
  }

  // MARK: Readiness to answer calls

  /// Whether every copy has all entries, and also `firstVersion` once that is set.
  var isReadyToServe: Bool {
    !isServing && !isFrozen && comparison == nil
      && followers.allSatisfy { !$0.isHolder || $0.have.map { $0 >= firstVersion ?? 0 } ?? false }
  }

  /// Begins this owner's term with a version of its own. The next patch (changed entries) tells all copies of the term,
  /// and they write it to disk.
  mutating func beginTerm(at version: UInt64) {
    firstVersion = version
    for place in followers.indices { followers[place].announceEpoch() }
  }

  mutating func beginToServe() { isServing = true }

  /// Whether the owner waits for a follower, or has not begun to serve.
  var isBusy: Bool {
    isWaiting || !isServing
      || followers.indices.contains {
        followers[$0].session == nil || !followers[$0].isWhole || followers[$0].isAwaited
      }
  }

  /// Whether it is certain that no other member has become the owner.
  func holdsLease(at now: Duration) -> Bool { followers.allSatisfy { !$0.isInSync || $0.leaseEnd > now } }
}
