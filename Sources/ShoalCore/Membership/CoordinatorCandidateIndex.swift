/// The part of the member table on which the choice of a coordinator depends: the living members that may coordinate,
/// those that say that they do, and the epochs of their terms. It is updated with each change of the table.
///
/// ```
/// a record changes ─▶ fingerprint   members compare it, to see whether they choose among the same candidates
///                  ─▶ newcomers     new candidates, to be compared with the chosen one
///                  ─▶ claimants     members that already coordinate, one of which is followed
/// ```
struct CoordinatorCandidateIndex {
  /// The fingerprint of the living members that may coordinate.
  private(set) var fingerprint = MemberListFingerprint()
  /// The living members whose records say that they coordinate, in the order in which this member learned of it.
  private(set) var claimants: [SlotIndex] = []
  /// Members that have become candidates for coordinator since the engine last chose one. If `isCrowd` is set, the
  /// engine compares all members instead.
  private(set) var newcomers: [SlotIndex] = []
  private(set) var isCrowd = false
  /// The highest epoch of a coordinator that was ever seen here.
  private(set) var highestEpoch: UInt64 = 0
  /// How many coordinators' epochs were refused as implausible since `takeRefusedEpochs()` was last called.
  private var refusedEpochs: UInt64 = 0
  /// Hashes of the settings for choosing a coordinator, each with the number of candidates that have these settings.
  /// Usually all candidates have the same.
  private var rules: [(hash: UInt64, count: Int)] = []
  /// A hash of the settings that most candidates have for choosing a coordinator; in a tie, the lower hash. Only
  /// members with these settings coordinate. So in a rolling restart, new settings take effect all at once. With a
  /// quorum, members whose settings differ from those of most voters are no candidates.
  private(set) var ruling: UInt64 = 0
  /// Rises with every change that matters to the choice of a coordinator.
  private(set) var version: UInt64 = 0

  /// The highest epoch that is always accepted. Epochs are taken from the wall clock in
  /// milliseconds, and 2^43 is the year 2248.
  ///
  /// So a coordinator whose clock is years ahead is still followed, and later epochs are counted from there. Epochs far
  /// above this limit come from no clock, and are refused.
  static let clockLimit: UInt64 = 1 << 43

  /// Capacity of `newcomers`. With more candidates, all members are compared. A page of the member list must fit, or a
  /// joiner would compare all members again for each page.
  private static let newcomerLimit = 1_024
  /// The memory of `newcomers` is freed after use if it has room for more members than this.
  private static let keptCapacity = 64

  init() {}

  var hasCandidates: Bool { !rules.isEmpty }

  /// Restores the highest epoch of a coordinator that this member knew before its restart.
  mutating func remember(epoch: UInt64) { highestEpoch = max(highestEpoch, epoch) }

  /// Whether a coordinator's epoch is plausible. A number far above all known epochs must be a mistake.
  func accepts(epoch: UInt64) -> Bool {
    IncarnationJumpLimit.isAcceptable(from: max(highestEpoch, Self.clockLimit), to: epoch)
  }

  /// Records a coordinator's epoch that another member knows. An implausible one is refused and counted.
  mutating func note(epoch: UInt64) {
    guard epoch > highestEpoch else { return }
    guard accepts(epoch: epoch) else {
      refusedEpochs += 1
      version += 1
      return
    }
    highestEpoch = epoch
    version += 1
  }

  mutating func insert(_ record: MemberRecord, at index: SlotIndex) {
    if CoordinatorCandidate.isEligible(record) {
      add(record)
      enter(index)
    }
    // The version also rises for a member that may not coordinate, because it may vote for coordinators.
    version += 1
    if let claim = record.reign { take(claim, at: index) }
  }

  mutating func remove(_ record: MemberRecord, at index: SlotIndex) {
    if CoordinatorCandidate.isEligible(record) { withdraw(record) }
    version += 1
    if record.reign != nil { withdrawClaim(at: index) }
  }

  /// Updates the data for choosing a coordinator, after a living member has sent a newer record. Most records change
  /// nothing in this data.
  mutating func replace(_ older: MemberRecord, by newer: MemberRecord, at index: SlotIndex) {
    let before =
      CoordinatorCandidate.isEligible(older) ? MemberListFingerprint.coordinationContribution(of: older) : nil
    let after = CoordinatorCandidate.isEligible(newer) ? MemberListFingerprint.coordinationContribution(of: newer) : nil
    if before != after {
      if before != nil { withdraw(older) }
      if after != nil { add(newer) }
      if before == nil { enter(index) }
      // The chosen coordinator may no longer come first, so compare all members.
      if before != nil, after != nil { isCrowd = true }
      version += 1
    }
    // A voter that drains, leaves or moves may hand over its vote.
    if older.isRetiring != newer.isRetiring || older.location != newer.location { version += 1 }
    let claim = newer.reign
    guard claim != older.reign else { return }
    if older.reign != nil { withdrawClaim(at: index) }
    if let claim { take(claim, at: index) }
  }

  /// Records that a dead member has left for good, so that its vote in the quorum can go to another member.
  mutating func noteDeparture() { version += 1 }

  /// Returns how many coordinators' epochs were refused as implausible since the last call of this function.
  mutating func takeRefusedEpochs() -> UInt64 {
    defer { refusedEpochs = 0 }
    return refusedEpochs
  }

  /// Empties the list of new candidates for coordinator, after the engine has compared them.
  mutating func forgetNewcomers() {
    newcomers.removeAll(keepingCapacity: newcomers.capacity <= Self.keptCapacity)
    isCrowd = false
  }

  private mutating func add(_ candidate: MemberRecord) {
    fingerprint.insert(MemberListFingerprint.coordinationContribution(of: candidate))
    count(candidate.rules, 1)
  }

  private mutating func withdraw(_ candidate: MemberRecord) {
    fingerprint.remove(MemberListFingerprint.coordinationContribution(of: candidate))
    count(candidate.rules, -1)
  }

  private mutating func count(_ hash: UInt64, _ change: Int) {
    if let position = rules.firstIndex(where: { $0.hash == hash }) {
      rules[position].count += change
      if rules[position].count == 0 { rules.remove(at: position) }
    } else {
      rules.append((hash, change))
    }
    let before = ruling
    ruling = rules.max { ($0.count, $1.hash) < ($1.count, $0.hash) }?.hash ?? 0
    if ruling != before { isCrowd = true }
  }

  private mutating func enter(_ index: SlotIndex) {
    if newcomers.count < Self.newcomerLimit { newcomers.append(index) } else { isCrowd = true }
  }

  /// Adds a member that says that it coordinates. Ignores it if its epoch is implausible.
  private mutating func take(_ claim: TermClaim, at index: SlotIndex) {
    note(epoch: claim.epoch)
    guard claim.epoch <= highestEpoch else { return }
    claimants.append(index)
    version += 1
  }

  private mutating func withdrawClaim(at index: SlotIndex) {
    guard let place = claimants.firstIndex(of: index) else { return }
    claimants.remove(at: place)
    version += 1
  }
}
