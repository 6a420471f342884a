/// All members that this member knows, itself included. Only this type changes the member table and what depends on it.
///
/// Changes go through `EngineContext`, which reports each one to the other parts of the engine.
struct Members: ~Copyable {
  private(set) var table = MemberTable()
  /// The latest version of this member's own record. The member table has it too, once this member has joined.
  private(set) var me: MemberRecord
  /// The index of this member in the table; nil until it has joined.
  private(set) var myIndex: SlotIndex?
  /// The hash ring of all living members; nil until it is needed, and while the rings of the zones take its place.
  private(set) var ring: MemberRing?
  /// The living members by region and zone.
  private(set) var locations = LocationIndex()
  /// The region and the zone of this member.
  private(set) var myLocation: MemberLocation
  /// The dead and left members, in the order in which they died or left.
  private(set) var burials = Fifo<Tombstone>()
  var droppedTombstones = DroppedTombstones()
  /// The members that were admitted a moment ago.
  private(set) var newcomers = RecentJoiners()
  /// When the view last changed.
  private(set) var lastChange: Instant

  init(me: MemberRecord, now: Instant) {
    self.me = me
    myLocation = me.location
    lastChange = now
  }

  // MARK: This member's own record

  /// Changes the record with which this process asks to join.
  mutating func draft(_ record: MemberRecord) {
    me = record
    myLocation = record.location
  }

  /// Adds this process as a member. `granted` is its record, as the member that let it join has written it.
  mutating func enter(as granted: MemberRecord, now: Now) -> SlotIndex {
    let index = table.insert(granted, now: now)
    enterRings(index)
    begin(at: index, now: now)
    return index
  }

  /// Takes over the member table of an existing cluster, in which this member is at `index`. Only simulations do this.
  mutating func adopt(
    _ table: consuming MemberTable, _ ring: MemberRing?, _ locations: LocationIndex, at index: SlotIndex,
    now: Now
  ) {
    self.table = table
    self.ring = ring
    self.locations = locations
    begin(at: index, now: now)
  }

  private mutating func begin(at index: SlotIndex, now: Now) {
    draft(record(index))
    myIndex = index
    lastChange = now.monotonic
  }

  /// Replaces this member's own record by a newer version, also in the table.
  mutating func publish(_ newer: MemberRecord, now: Now) {
    draft(newer)
    if let myIndex { adopt(newer, at: myIndex, now: now) }
  }

  // MARK: Other members

  /// Makes room for this number of members.
  mutating func reserve(_ count: Int) { table.reserve(count) }

  /// Adds a process that was unknown. Its status is alive.
  mutating func insert(_ record: MemberRecord, now: Now) -> SlotIndex {
    let index = table.insert(record, now: now)
    enterRings(index)
    droppedTombstones.remove(record)
    lastChange = now.monotonic
    return index
  }

  /// Stores a newer record of a known process, which is then alive.
  mutating func adopt(_ record: MemberRecord, at index: SlotIndex, now: Now) {
    let wasLiving = status(index).isLiving
    let older = table.record(index)
    table.adopt(record, at: index, now: now)
    if wasLiving { locations.update(index, from: older, in: table) } else { enterRings(index) }
    lastChange = now.monotonic
  }

  /// Stores a newer record of a member. An accusation has already named the version of this record, so the member's
  /// status stays.
  mutating func complete(_ record: MemberRecord, at index: SlotIndex, now: Now) {
    let older = table.record(index)
    table.complete(record, at: index)
    locations.update(index, from: older, in: table)
    lastChange = now.monotonic
  }

  /// Records an accusation. Returns whether it changes the view: the member was considered dead, or the accusation
  /// names a newer version of its record.
  mutating func suspect(_ index: SlotIndex, incarnation: UInt64, evidence: Evidence, now: Now)
    -> Bool
  {
    let wasLiving = status(index).isLiving
    let altersView = !wasLiving || self.incarnation(index) != incarnation
    table.setStatus(.suspect, at: index, incarnation: incarnation, now: now)
    table.setEvidence(evidence, at: index)
    table.setSuspectedAt(now.wallMilliseconds, at: index)
    // The accusation names a newer version of the member's record than the death did, so the member had come back.
    if !wasLiving { enterRings(index) }
    if altersView { lastChange = now.monotonic }
    return altersView
  }

  /// Records more evidence that an accused member is dead.
  mutating func support(_ index: SlotIndex, evidence: Evidence) { table.setEvidence(evidence, at: index) }

  /// Records a death, with its evidence and whether this member declared it.
  mutating func die(
    _ index: SlotIndex, incarnation: UInt64, evidence: Evidence, isDecidedHere: Bool, now: Now
  ) {
    if isDecidedHere, status(index) == .alive { table.setSuspectedAt(now.wallMilliseconds, at: index) }
    table.setEvidence(evidence, at: index)
    table.setDecidedHere(isDecidedHere, at: index)
    end(index, as: .dead, reason: nil, incarnation: incarnation, now: now)
  }

  /// Records that a member has left.
  mutating func leave(_ index: SlotIndex, for reason: LeaveReason, now: Now) {
    end(index, as: .left, reason: reason, incarnation: index == myIndex ? me.incarnation : incarnation(index), now: now)
  }

  private mutating func end(
    _ index: SlotIndex, as status: MemberStatus, reason: LeaveReason?, incarnation: UInt64,
    now: Now
  ) {
    if self.status(index).isLiving {
      ring?.remove(index, in: table)
      locations.remove(index, as: record(index), in: table)
    }
    table.setStatus(status, at: index, incarnation: incarnation, now: now)
    table.setLeaveReason(reason, at: index)
    lastChange = now.monotonic
  }

  private mutating func enterRings(_ index: SlotIndex) {
    ring?.insert(index)
    locations.insert(index, in: table)
  }

  mutating func noteSuperseded(_ id: NodeID) { table.noteSuperseded(id) }

  // MARK: Tombstones

  /// Adds a member that has just died or left to the tombstones.
  mutating func bury(_ index: SlotIndex, now: Instant) {
    table.setBuriedAt(now, at: index)
    burials.append(Tombstone(index: index, buriedAt: now))
  }

  /// Removes the oldest tombstone, and returns its member. Returns nil if the member has come back since, or has died
  /// again and has a newer tombstone.
  mutating func popBurial() -> SlotIndex? {
    guard let burial = burials.popFirst(), burial.index != myIndex, isBuried(burial) else { return nil }
    return burial.index
  }

  /// Draws a tombstone at random, and returns it if its member is still dead.
  func randomDead(_ random: inout PRNG) -> Tombstone? {
    guard !burials.isEmpty else { return nil }
    let burial = burials[random.below(burials.count)]
    return isBuried(burial) && status(burial.index) == .dead ? burial : nil
  }

  private func isBuried(_ burial: Tombstone) -> Bool {
    isOccupied(burial.index) && !status(burial.index).isLiving && table.buriedAt(burial.index) == burial.buriedAt
  }

  mutating func forget(_ index: SlotIndex) { table.reap(index) }

  // MARK: Newcomers

  mutating func noteNewcomer(_ index: SlotIndex, delay: Nanoseconds, now: Instant) {
    newcomers.note(index, at: now, delay: delay)
  }

  mutating func expireNewcomers(now: Instant) { newcomers.expire(at: now) }

  /// Whether a member is alive and joined long enough ago to know the other members.
  func isSettled(_ index: SlotIndex, at now: Instant) -> Bool {
    status(index) == .alive && !newcomers.contains(index, at: now)
  }

  // MARK: Using the hash ring

  /// Returns a hash ring into which all new members are merged.
  ///
  /// - Parameter zone: the place in `locations` of the zone whose ring is meant; nil for the ring of all members.
  mutating func settledRing(ofZone zone: Int?) -> MemberRing {
    if let zone = zone ?? (locations.zones.count == 1 ? 0 : nil) {
      // Trees that follow zones do not need the ring of all members.
      ring = nil
      locations.settle(zone: zone, in: table)
      return locations.zones[zone].ring
    }
    var all = ring.take() ?? MemberRing(table.living)
    all.settle(in: table)
    ring = all
    return all
  }

  mutating func nextInRound(_ random: inout PRNG) -> SlotIndex? {
    myIndex.flatMap { table.nextInRound(besides: $0, random: &random) }
  }

  mutating func nextUpdateToken(_ index: SlotIndex) -> UInt32 { table.nextUpdateToken(index) }

  // MARK: Coordination

  mutating func note(epoch: UInt64) { table.coordination.note(epoch: epoch) }
  mutating func remember(epoch: UInt64) { table.coordination.remember(epoch: epoch) }
  mutating func forgetCandidates() { table.coordination.forgetNewcomers() }
  mutating func takeRefusedEpochs() -> UInt64 { table.coordination.takeRefusedEpochs() }
}

/// The tombstone of a member that is dead or has left, until the member is forgotten.
struct Tombstone: BitwiseCopyable {
  let index: SlotIndex
  let buriedAt: Instant
}
