/// The admitting member's side of a join. `Joiner` is the other side.
///
/// ```
/// hello ─▶ checking ─▶ checked ─▶ next cohort ─▶ admitted, with the members that have the list for it
///             │                       │ a living member has the name
///             ▼ silent                ▼
///          refused ◀── it answers ── contested ── it is silent ─▶ admitted
/// ```
/// One member admits all processes that ask it, so these cannot miss each other. It stays cheap for that member, because
/// most joiners download the member list from others (`ListSources`). Applicants that are checked at about the same time
/// form a cohort, which is announced as one: by datagrams, or in a mass join by a `Feed`.
struct Admitter {
  /// How long the first applicant of a cohort waits for others.
  private static let gatherTime = Nanoseconds.milliseconds(3)
  /// Shortest time between two cohorts that are announced by datagrams.
  private static let cohortInterval = Nanoseconds.milliseconds(100)
  /// In a feed, cohorts follow each other after this time for each member, because every member handles every cohort.
  private static let feedIntervalPerMember = Nanoseconds.milliseconds(1) / 8
  private static let feedIntervals = Nanoseconds.milliseconds(10)...Nanoseconds.milliseconds(250)
  /// Longest extra wait between two cohorts on an overloaded machine.
  private static let longestExtraTime = Nanoseconds.seconds(1)

  // For look-ups only, never iterated: the order of a dictionary differs from run to run. The limit on streams bounds
  // both tables.
  var applicants: [StreamID: Applicant] = [:]
  private var streamsByHandle: [UInt64: StreamID] = [:]
  /// The checked applicants, in the order of their checks. Some may have gone since.
  private var checked: [StreamID] = []
  private var isArmed = false
  private var nextCohort = Instant.zero
  var sources = ListSources()

  /// The applicant whose NodeID begins with `handle`.
  func applicant(handle: UInt64) -> Applicant? {
    streamsByHandle.isEmpty ? nil : streamsByHandle[handle].flatMap { applicants[$0] }
  }

  /// Begins to check an applicant's address. Refuses the applicant if it was evicted.
  mutating func add(_ applicant: Applicant, in context: inout Context) {
    let (id, peer) = (applicant.stream, applicant.record.id)
    let isEvicted =
      context.members.find(peer).map { context.members.table.leaveReason($0) == .evicted }
      ?? context.members.table.isEvicted(peer)
    guard !isEvicted else { return context.refuse(id, .evicted) }
    context.streams[id] = .applying(peer: peer)
    applicants[id] = applicant
    streamsByHandle[peer.handle] = id
    beginCheck(of: applicant, in: &context)
  }

  /// Forgets an applicant that was answered, or whose stream has ended.
  mutating func remove(_ id: StreamID) {
    guard let handle = applicants.removeValue(forKey: id)?.record.id.handle else { return }
    if streamsByHandle[handle] == id { streamsByHandle[handle] = nil }
    if applicants.isEmpty { (applicants, streamsByHandle) = ([:], [:]) }
  }

  // MARK: Cohorts

  /// Adds an applicant whose address is checked to the next cohort.
  mutating func enqueue(_ id: StreamID, hasAnswered: Bool, in context: inout Context) {
    applicants[id]?.step = .checked(hasAnswered: hasAnswered)
    checked.append(id)
    armCohort(in: &context)
  }

  private mutating func armCohort(in context: inout Context) {
    guard !exchange(&isArmed, with: true) else { return }
    context.timers.set(.cohort, at: max(context.now + Self.gatherTime, nextCohort))
  }

  /// The checked applicants that are still connected.
  var waiting: [Applicant] { checked.compactMap { applicants[$0] } }

  /// Removes and returns the next cohort, and plans the one after it.
  ///
  /// - Parameter byteLimit: how many bytes of records can be announced now. Further applicants wait.
  mutating func takeCohort(isFed: Bool, byteLimit: Int, in context: inout Context) -> [Applicant] {
    var bytes = 0
    let waiting = waiting
    let cohort = waiting.prefix { applicant in
      defer { bytes += applicant.record.updateBytes }
      return bytes == 0 || bytes + applicant.record.updateBytes <= byteLimit
    }
    checked = waiting.dropFirst(cohort.count).map(\.stream)
    isArmed = false
    nextCohort = context.now + Self.interval(isFed: isFed, members: context.members.livingCount + cohort.count, context)
    if !checked.isEmpty { armCohort(in: &context) }
    return Array(cohort)
  }

  private static func interval(isFed: Bool, members: Int, _ context: borrowing Context) -> Nanoseconds {
    guard context.uses(.batchedAnnouncements) else { return 0 }
    let extra = min(context.patience, longestExtraTime)
    guard !isFed else {
      return extra
        + min(feedIntervals.upperBound, max(feedIntervals.lowerBound, UInt64(members) * feedIntervalPerMember))
    }
    let isMassJoin = context.members.newcomers.inRow >= Newcomers.burst && context.areNewcomersArriving
    return extra + max(cohortInterval, isMassJoin ? Newcomers.busyGatherTime(members: members) : 0)
  }
}
