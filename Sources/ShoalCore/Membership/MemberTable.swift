/// All processes that this member knows: the living ones, and the dead and left ones that it still remembers.
///
/// Each member has a slot (an index into the arrays) for as long as it is remembered. Afterwards a new member gets the
/// slot. Finding a member by NodeID or name costs O(1), and so does a random choice among living members. The
/// fingerprints are updated with each change of a record.
///
/// The table consists of flat arrays, one for each field, so that a packet touches little memory. A member costs, in
/// bytes:
///
/// | | |
/// |---|---|
/// | reference to its record, which others in the process may share | 8 |
/// | status, since when, and token of the latest update | 8 |
/// | place among the living | 4 |
/// | entry among the living | 4 |
/// | arrays grow by a sixteenth | 1.5 |
/// | entry in the look-up by NodeID and handle | at most 6.3 |
/// | entry in the look-up by name | at most 6.7 |
/// | **sum** | **at most 38.5** |
///
/// `FailedMemberDetails` has the values that only accused, dead and left members need.
struct MemberTable: ~Copyable {
  private var records: [MemberRecord?] = []
  private var statuses: [PackedStatus] = []
  /// The position of each member in `living`; -1 if the member is not living.
  private var livingPositions: [Int32] = []
  /// The living members, in an arbitrary but reproducible order. The first `probedCount` of them were already probed in
  /// this round.
  private(set) var living: [SlotIndex] = []
  private var probedCount = 0
  private var free: [SlotIndex] = []

  /// Finds members by the hash of the handle, which is the first half of a NodeID. The whole NodeID is then compared.
  private var handles = MemberSlotHashIndex()
  /// Finds members by the hash of the name. Members that have left are not listed, because their names are free again.
  private var names = MemberSlotHashIndex()
  // For look-ups only, never iterated: the order of a dictionary differs from run to run.
  private var failureDetails: [SlotIndex: FailedMemberDetails] = [:]
  private var superseded: Set<NodeID> = []
  private var evicted = EvictedIDs()

  /// Rises with each change that `member(_:)` shows.
  private(set) var revision: UInt64 = 0
  private(set) var fingerprint = MemberListFingerprint()
  /// The part of the table on which the choice of a coordinator depends.
  var coordination = CoordinatorCandidateIndex()
  /// A fingerprint for each of 256 groups of members, by NodeID. Their sum is `fingerprint`.
  private(set) var digest = MemberListDigest()
  /// The highest seniority of any member that was ever known here. The next member that joins gets one more.
  private(set) var highestSeniority: UInt64 = 0
  /// The highest seniority of a member that was removed from this table. An unknown process with the same or a lower
  /// seniority may be a dead member that was removed.
  private(set) var highestReapedSeniority: UInt64 = 0

  /// The most processes that are remembered because newer processes have taken over their names. Further ones are not
  /// remembered, so gossip may bring them back for a while.
  static let supersededLimit = 65_536

  init() {}

  /// Creates a copy of a table. The two share memory until either changes.
  init(sharing other: borrowing MemberTable) {
    records = other.records
    statuses = other.statuses
    livingPositions = other.livingPositions
    living = other.living
    probedCount = other.probedCount
    free = other.free
    handles = other.handles
    names = other.names
    failureDetails = other.failureDetails
    superseded = other.superseded
    evicted = other.evicted
    revision = other.revision
    fingerprint = other.fingerprint
    digest = other.digest
    coordination = other.coordination
    highestSeniority = other.highestSeniority
    highestReapedSeniority = other.highestReapedSeniority
  }

  var livingCount: Int { living.count }

  private var occupiedCount: Int { records.count - free.count }

  /// The number of slots, occupied or not. Loops over the table end here.
  var slotCount: Int { records.count }

  /// The memory of the arrays and look-ups, in bytes. Records and `FailedMemberDetails` are not counted.
  var byteCount: Int {
    records.capacity * MemoryLayout<MemberRecord?>.stride + statuses.capacity * MemoryLayout<PackedStatus>.stride
      + livingPositions.capacity * MemoryLayout<Int32>.stride
      + (living.capacity + free.capacity) * MemoryLayout<SlotIndex>.stride + handles.byteCount + names.byteCount
  }

  // MARK: Finding members

  func find(_ id: NodeID) -> SlotIndex? {
    var walk = handles.walk(Self.hash(ofHandle: id.handle))
    while let index = handles.next(&walk) {
      if records[index.position]?.id == id { return index }
    }
    return nil
  }

  func find(handle: UInt64) -> SlotIndex? {
    var walk = handles.walk(Self.hash(ofHandle: handle))
    while let index = handles.next(&walk) {
      if records[index.position]?.id.handle == handle { return index }
    }
    return nil
  }

  /// Returns another living process with the name of `record`; of several, the first in `living`.
  func livingNamesake(of record: MemberRecord) -> SlotIndex? {
    var found: SlotIndex?
    var walk = names.walk(record.nameHash)
    while let index = names.next(&walk) {
      guard status(index).isLiving, isNamesake(index, of: record) else { continue }
      if let found, livingPosition(found) < livingPosition(index) { continue }
      found = index
    }
    return found
  }

  /// Returns the dead member with the name of `record`; of several, the one admitted last.
  func deadNamesake(of record: MemberRecord) -> SlotIndex? {
    var found: SlotIndex?
    var walk = names.walk(record.nameHash)
    while let index = names.next(&walk) {
      guard status(index) == .dead, isNamesake(index, of: record) else { continue }
      if let found, self.record(found).seniority >= self.record(index).seniority { continue }
      found = index
    }
    return found
  }

  /// Returns the living member whose name has this hash; of several, the most senior one.
  func livingHolder(ofName hash: UInt64) -> SlotIndex? {
    var found: SlotIndex?
    var walk = names.walk(hash)
    while let index = names.next(&walk) {
      guard status(index).isLiving, record(index).nameHash == hash else { continue }
      if let found, record(found).seniority < record(index).seniority { continue }
      found = index
    }
    return found
  }

  /// Returns one of the given hashes of names, if all members with that name have left or were evicted. O(members).
  func departedName(among hashes: [UInt64]) -> UInt64? {
    for position in 0..<slotCount where isOccupied(SlotIndex(position)) {
      let index = SlotIndex(position)
      guard status(index) == .left, leaveReason(index) == .left || leaveReason(index) == .evicted else { continue }
      let hash = record(index).nameHash
      if hashes.contains(hash), !isHeld(name: hash) { return hash }
    }
    return nil
  }

  /// The dead member with this hash of its name that was admitted last.
  func deadHolder(ofName hash: UInt64) -> SlotIndex? {
    var found: SlotIndex?
    var walk = names.walk(hash)
    while let index = names.next(&walk) {
      guard record(index).nameHash == hash, status(index) == .dead else { continue }
      if found.map({ record($0).seniority < record(index).seniority }) ?? true { found = index }
    }
    return found
  }

  /// The latest member with this hash of its name that has died or left. O(members).
  func formerHolder(ofName hash: UInt64) -> SlotIndex? {
    (0..<slotCount).map(SlotIndex.init).filter { isOccupied($0) && !status($0).isLiving && record($0).nameHash == hash }
      .max { record($0).seniority < record($1).seniority }
  }

  /// Whether a living or dead member has this name. Members that have left are not found by their names.
  private func isHeld(name hash: UInt64) -> Bool {
    var walk = names.walk(hash)
    while let index = names.next(&walk) {
      if record(index).nameHash == hash { return true }
    }
    return false
  }

  private func isNamesake(_ index: SlotIndex, of record: MemberRecord) -> Bool {
    records[index.position].map { $0.id != record.id && $0.hasName(of: record) } ?? false
  }

  private static func hash(ofHandle handle: UInt64) -> UInt64 { StableHash.finalize(handle) }

  // MARK: Reading members' data

  func isOccupied(_ index: SlotIndex) -> Bool {
    records.indices.contains(index.position) && records[index.position] != nil
  }

  /// Returns the latest known record of a member. The member must be in the table. If it was removed, the engine has a
  /// bug, which no packet can cause.
  func record(_ index: SlotIndex) -> MemberRecord {
    guard let record = records[index.position] else { preconditionFailure("a slot was used after it was forgotten") }
    return record
  }

  func status(_ index: SlotIndex) -> MemberStatus { statuses[index.position].status }
  func statusSince(_ index: SlotIndex) -> UInt64 { statuses[index.position].since }
  func endpoint(_ index: SlotIndex) -> Endpoint? { records[index.position]?.endpoint }
  func id(_ index: SlotIndex) -> NodeID { records[index.position]?.id ?? .unknown }
  func salt(_ index: SlotIndex) -> UInt64 { records[index.position]?.salt ?? 0 }
  func updateToken(_ index: SlotIndex) -> UInt32 { statuses[index.position].updateToken }
  func livingPosition(_ index: SlotIndex) -> Int { Int(livingPositions[index.position]) }

  /// The incarnation (version of the member's record) that the member's status refers to. An accusation may name a
  /// higher one than that of the record that is known here.
  func incarnation(_ index: SlotIndex) -> UInt64 {
    let own = records[index.position]?.incarnation ?? 0
    return status(index) == .alive ? own : failureDetails[index]?.incarnation ?? own
  }
  func precedence(_ index: SlotIndex) -> UpdatePrecedence {
    UpdatePrecedence(status: status(index), incarnation: incarnation(index))
  }

  func evidence(_ index: SlotIndex) -> Evidence? { failureDetails[index]?.evidence }
  func leaveReason(_ index: SlotIndex) -> LeaveReason? { failureDetails[index]?.leaveReason }
  func suspectedAt(_ index: SlotIndex) -> UInt64 { failureDetails[index]?.suspectedAt ?? 0 }
  func isDecidedHere(_ index: SlotIndex) -> Bool { failureDetails[index]?.decidedHere ?? false }
  func buriedAt(_ index: SlotIndex) -> Instant { failureDetails[index]?.buriedAt ?? .zero }

  func member(_ index: SlotIndex) -> Member {
    Member(
      record(index), incarnation: incarnation(index), status: status(index), leaveReason: leaveReason(index))
  }

  /// Remembers a process whose name another process has taken over. It may still be unknown here.
  mutating func noteSuperseded(_ id: NodeID) {
    if superseded.count < Self.supersededLimit { superseded.insert(id) }
  }

  func isSuperseded(_ id: NodeID) -> Bool { superseded.contains(id) }

  /// Whether a process was evicted, and later removed from the table.
  func isEvicted(_ id: NodeID) -> Bool { evicted.contains(id) }

  // MARK: Changing members

  /// Makes room for this number of members.
  mutating func reserve(_ count: Int) {
    guard count > records.capacity else { return }
    records.reserveCapacity(count)
    statuses.reserveCapacity(count)
    livingPositions.reserveCapacity(count)
    living.reserveCapacity(count)
    rebuildHandles(for: count)
    rebuildNames(for: count)
  }

  /// Adds a process that was unknown. Its status is alive.
  mutating func insert(_ record: MemberRecord, now: Now) -> SlotIndex {
    revision += 1
    let index = vacantSlot()
    records[index.position] = record
    statuses[index.position].change(to: .alive, since: now.wallMilliseconds)
    highestSeniority = max(highestSeniority, record.seniority)
    enterHandle(index)
    enterName(index)
    enterLiving(index)
    return index
  }

  /// Stores a newer record of a known process, which is then alive.
  mutating func adopt(_ record: MemberRecord, at index: SlotIndex, now: Now) {
    let before = status(index)
    if before != .alive {
      statuses[index.position].change(to: .alive, since: now.wallMilliseconds)
      failureDetails[index] = nil
    }
    replace(record, at: index, isLiving: before.isLiving)
    if !before.isLiving { enterLiving(index) }
  }

  /// Stores a newer record of a member. An accusation has already named the version of this record, so the member's
  /// status stays.
  mutating func complete(_ record: MemberRecord, at index: SlotIndex) {
    replace(record, at: index, isLiving: true)
  }

  /// Changes the status of a known process. Its record stays, even if the new status refers to a later version of the
  /// record, which is not known here yet.
  mutating func setStatus(
    _ status: MemberStatus, at index: SlotIndex, incarnation: UInt64, now: Now
  ) {
    let before = self.status(index)
    if before.isLiving, !status.isLiving { leaveLiving(index) }
    statuses[index.position].change(to: status, since: now.wallMilliseconds)
    amend(index) {
      $0.incarnation = incarnation
      if before.isLiving, !status.isLiving { $0.buriedAt = now.monotonic }
    }
    if status.isLiving, !before.isLiving { enterLiving(index) }
    if status == .left, before != .left { names.remove(index, hash: record(index).nameHash) }
    if status == .left, before == .dead { coordination.noteDeparture() }
  }

  mutating func setEvidence(_ evidence: Evidence, at index: SlotIndex) { amend(index) { $0.evidence = evidence } }

  mutating func setLeaveReason(_ reason: LeaveReason?, at index: SlotIndex) {
    amend(index) { $0.leaveReason = reason }
  }

  mutating func setSuspectedAt(_ wallMilliseconds: UInt64, at index: SlotIndex) {
    amend(index) { $0.suspectedAt = wallMilliseconds }
  }

  mutating func setDecidedHere(_ isDecidedHere: Bool, at index: SlotIndex) {
    amend(index) { $0.decidedHere = isDecidedHere }
  }

  mutating func setBuriedAt(_ instant: Instant, at index: SlotIndex) { amend(index) { $0.buriedAt = instant } }

  /// Removes a dead or left process from the table.
  mutating func reap(_ index: SlotIndex) {
    revision += 1
    let record = record(index)
    if status(index).isLiving { leaveLiving(index) }
    if status(index) != .left { names.remove(index, hash: record.nameHash) }
    handles.remove(index, hash: Self.hash(ofHandle: record.id.handle))
    highestReapedSeniority = max(highestReapedSeniority, record.seniority)
    if let older = record.supersedes { superseded.remove(older) }
    if leaveReason(index) == .evicted { evicted.insert(record.id) }
    records[index.position] = nil
    statuses[index.position].vacate()
    failureDetails[index] = nil
    free.append(index)
  }

  /// Returns a new token (number) for the latest update about a member. A queued update with an older token is outdated, and
  /// is not sent.
  mutating func nextUpdateToken(_ index: SlotIndex) -> UInt32 {
    statuses[index.position].raiseUpdateToken()
    return statuses[index.position].updateToken
  }

  // MARK: Helpers

  private mutating func amend(_ index: SlotIndex, _ change: (inout FailedMemberDetails) -> Void) {
    // Take the value out and put it back: a dictionary whose values are changed in place allocates for each change.
    var details = failureDetails[index] ?? FailedMemberDetails(incarnation: record(index).incarnation)
    change(&details)
    failureDetails[index] = details
    revision += 1
  }

  /// - Parameter isLiving: whether the member is living, so that its record counts in the fingerprints.
  private mutating func replace(_ newer: MemberRecord, at index: SlotIndex, isLiving: Bool) {
    revision += 1
    let older = record(index)
    let isRenamed = !newer.hasName(of: older)
    if isRenamed, status(index) != .left { names.remove(index, hash: older.nameHash) }
    if isLiving { withdraw(older) }
    records[index.position] = newer
    if isLiving {
      contribute(newer)
      coordination.replace(older, by: newer, at: index)
    }
    if isRenamed, status(index) != .left { enterName(index) }
    highestSeniority = max(highestSeniority, newer.seniority)
  }

  /// Returns a slot that a removed member has freed, or a new one.
  private mutating func vacantSlot() -> SlotIndex {
    if let reused = free.popLast() { return reused }
    let index = SlotIndex(records.count)
    Self.append(nil, to: &records)
    Self.append(.unused, to: &statuses)
    Self.append(-1, to: &livingPositions)
    return index
  }

  /// Appends to an array that grows by a sixteenth, because doubling would waste memory.
  private static func append<Element>(_ element: Element, to array: inout [Element]) {
    if array.count == array.capacity { array.reserveCapacity(array.count + array.count / 16 + 16) }
    array.append(element)
  }

  private mutating func enterHandle(_ index: SlotIndex) {
    if !handles.insert(index, hash: Self.hash(ofHandle: id(index).handle)) { rebuildHandles(for: occupiedCount) }
  }

  private mutating func rebuildHandles(for count: Int) {
    handles.reset(for: count)
    for position in records.indices {
      guard let record = records[position] else { continue }
      _ = handles.insert(SlotIndex(position), hash: Self.hash(ofHandle: record.id.handle))
    }
  }

  private mutating func enterName(_ index: SlotIndex) {
    if !names.insert(index, hash: record(index).nameHash) { rebuildNames(for: occupiedCount) }
  }

  private mutating func rebuildNames(for count: Int) {
    // The extra room makes this look-up grow at other moments than `handles`, so that one step seldom rebuilds both.
    names.reset(for: count * 17 / 16)
    for position in records.indices {
      guard let record = records[position], statuses[position].status != .left else { continue }
      _ = names.insert(SlotIndex(position), hash: record.nameHash)
    }
  }

  private mutating func enterLiving(_ index: SlotIndex) {
    livingPositions[index.position] = Int32(living.count)
    Self.append(index, to: &living)
    contribute(record(index))
    coordination.insert(record(index), at: index)
  }

  private mutating func leaveLiving(_ index: SlotIndex) {
    var position = livingPosition(index)
    // `living` begins with the members that were already probed in this round. To keep it so, move the member to the
    // end of that part first, and then to the end of `living`, where it is removed.
    if position < probedCount {
      probedCount -= 1
      swapLiving(position, probedCount)
      position = probedCount
    }
    swapLiving(position, living.count - 1)
    living.removeLast()
    livingPositions[index.position] = -1
    withdraw(record(index))
    coordination.remove(record(index), at: index)
  }

  private mutating func swapLiving(_ first: Int, _ second: Int) {
    guard first != second else { return }
    living.swapAt(first, second)
    livingPositions[living[first].position] = Int32(first)
    livingPositions[living[second].position] = Int32(second)
  }

  private mutating func contribute(_ record: MemberRecord) {
    fingerprint.insert(MemberListFingerprint.contribution(of: record))
    digest.insert(record)
  }

  private mutating func withdraw(_ record: MemberRecord) {
    fingerprint.remove(MemberListFingerprint.contribution(of: record))
    digest.remove(record)
  }
}

extension MemberTable {
  /// Returns the next member to probe, in random order (SWIM §4.3); nil when there is no member but `myself`. Each
  /// other member has one turn in a round, and then a new round begins.
  ///
  /// Each call makes one step of a Fisher-Yates shuffle in `living` itself, which costs no memory. A member that joins
  /// has its turn in the present round.
  mutating func nextInRound(besides myself: SlotIndex, random: inout PRNG) -> SlotIndex? {
    // `myself` may come up twice, at the end of one round and at the beginning of the next.
    for _ in 0..<3 where !living.isEmpty {
      if probedCount == living.count { probedCount = 0 }
      swapLiving(probedCount, probedCount + random.below(living.count - probedCount))
      probedCount += 1
      if living[probedCount - 1] != myself { return living[probedCount - 1] }
    }
    return nil
  }
}
