/// The admitting member's side of a join. `Joiner` is the other side.
///
/// ```
/// hello ─▶ queued ─▶ checking ─▶ checked ─▶ next cohort ─▶ admitted, with sources of the member list
///                       │                       │ a living member has the name
///                       ▼ silent                ▼
///                    refused ◀── it answers ── contested ── it is silent ─▶ admitted
/// ```
/// One member admits all processes that ask it, so these cannot miss each other. It stays cheap for that member, because
/// most joiners download the member list from others (`ListSources`). Candidates that are checked at about the same time
/// form a cohort, which is announced as one: by datagrams, or in a mass join by a `MemberRecordFeedTree`.
struct JoinAcceptor {
  /// At most 128 checks begin in 5 ms. The datagrams of more checks would overflow the socket's receive buffer.
  private static let checksPerRound = 128
  private static let checkRoundTime = Nanoseconds.milliseconds(5)
  /// How long the first candidate of a cohort waits for others.
  private static let gatherTime = Nanoseconds.milliseconds(3)
  /// In a mass join, a cohort waits this long for each of its candidates, again and again while it keeps growing.
  private static let growthTimePerCandidate = Nanoseconds.milliseconds(1) / 10
  /// A cohort stops growing after this time or at this size, before its streams time out or reach their limit.
  private static let longestGrowth = Nanoseconds.seconds(3)
  private static let largestGrowingCohort = 4_000
  /// Shortest time between two cohorts that are announced by datagrams.
  private static let cohortInterval = Nanoseconds.milliseconds(100)
  /// In a feed, cohorts follow each other after this time for each member, because every member handles every cohort.
  private static let feedIntervalPerMember = Nanoseconds.milliseconds(1) / 8
  /// Longest extra wait between two cohorts on an overloaded machine.
  private static let longestExtraTime = Nanoseconds.seconds(1)

  // For look-ups only, never iterated: the order of a dictionary differs from run to run. The limit on streams bounds
  // both tables.
  var candidates: [StreamID: JoinCandidate] = [:]
  private var streamsByHandle: [UInt64: StreamID] = [:]
  /// The candidates whose checks have not begun.
  private var unchecked = Fifo<StreamID>()
  /// How many more checks may begin in this round; nil while no round is under way.
  private var checksLeft: Int?
  /// The checked candidates, in the order of their checks. Some may have gone since.
  private var checked: [StreamID] = []
  private var isArmed = false
  /// When the present cohort began to grow, and its size at the last look.
  private var growth: (since: Instant, size: Int)?
  private var nextCohort = Instant.zero
  var sources = ListSources()

  /// The candidate whose NodeID begins with `handle`.
  func candidate(handle: UInt64) -> JoinCandidate? {
    streamsByHandle.isEmpty ? nil : streamsByHandle[handle].flatMap { candidates[$0] }
  }

  /// Queues a candidate for the check of its address. Refuses the candidate if it was evicted.
  mutating func add(_ candidate: JoinCandidate, in context: inout EngineContext) {
    let (id, peer) = (candidate.stream, candidate.record.id)
    let isEvicted =
      context.members.find(peer).map { context.members.table.leaveReason($0) == .evicted }
      ?? context.members.table.isEvicted(peer)
    guard !isEvicted else { return context.refuse(id, .evicted) }
    context.streams[id] = .applying(peer: peer)
    context.streams.noteProgress(on: id)
    candidates[id] = candidate
    streamsByHandle[peer.handle] = id
    unchecked.append(id)
    if checksLeft == nil { beginRoundOfChecks(in: &context) } else { beginChecks(in: &context) }
  }

  /// Begins further checks, after the answers to the previous ones have had time to arrive.
  mutating func beginRoundOfChecks(in context: inout EngineContext) {
    checksLeft = unchecked.isEmpty ? nil : context.uses(.batchedAnnouncements) ? Self.checksPerRound : .max
    guard checksLeft != nil else { return unchecked = Fifo() }
    context.timers.set(.checkRound, at: context.now + Self.checkRoundTime)
    beginChecks(in: &context)
  }

  private mutating func beginChecks(in context: inout EngineContext) {
    while let left = checksLeft, left > 0, let id = unchecked.popFirst() {
      guard candidates[id] != nil else { continue }
      checksLeft = left - 1
      beginCheck(on: id, in: &context)
    }
  }

  /// Forgets a candidate that was answered, or whose stream has ended.
  mutating func remove(_ id: StreamID) {
    guard let handle = candidates.removeValue(forKey: id)?.record.id.handle else { return }
    if streamsByHandle[handle] == id { streamsByHandle[handle] = nil }
    if candidates.isEmpty { (candidates, streamsByHandle) = ([:], [:]) }
  }

  // MARK: Cohorts

  /// Adds a candidate whose address is checked to the next cohort.
  ///
  /// - Parameter hasAnswered: false if only an open port was found at the candidate's address.
  mutating func enqueue(_ id: StreamID, hasAnswered: Bool, in context: inout EngineContext) {
    guard let record = candidates[id]?.record else { return }
    if hasAnswered { candidates[id]?.predecessors = context.others(atAddressOf: record).map { context.members.id($0) } }
    candidates[id]?.step = .checked
    checked.append(id)
    armCohort(in: &context)
  }

  private mutating func armCohort(in context: inout EngineContext) {
    guard !exchange(&isArmed, with: true) else { return }
    context.timers.set(.cohort, at: max(context.now + Self.gatherTime, nextCohort))
  }

  /// Returns whether the cohort that is due waits for more candidates, and then sets its timer again. It waits while it
  /// has grown by a sixteenth since the last look, or as many are being checked. Every member pays for each cohort, so a
  /// mass join should need few of them.
  mutating func prolongGathering(in context: inout EngineContext) -> Bool {
    let (size, last) = (checked.count, growth ?? (since: context.now, size: 0))
    let arrivals = size - last.size + max(0, candidates.count - size)
    guard context.uses(.batchedAnnouncements), candidates.count >= RecentJoiners.burst,
      size < Self.largestGrowingCohort,
      context.now < last.since + Self.longestGrowth, 16 * arrivals >= size
    else {
      growth = nil
      return false
    }
    growth = (last.since, size)
    let wait = Self.bounded(UInt64(candidates.count) * Self.growthTimePerCandidate)
    context.timers.set(.cohort, at: context.now + wait)
    return true
  }

  /// The checked candidates that are still connected.
  var waiting: [JoinCandidate] { checked.compactMap { candidates[$0] } }

  /// Removes and returns the next cohort, and plans the one after it.
  ///
  /// - Parameter byteLimit: how many bytes of records can be announced now. Further candidates wait.
  mutating func takeCohort(isFed: Bool, byteLimit: Int, in context: inout EngineContext) -> [JoinCandidate] {
    var bytes = 0
    let waiting = waiting
    let cohort = waiting.prefix { candidate in
      defer { bytes += candidate.record.updateBytes }
      return bytes == 0 || bytes + candidate.record.updateBytes <= byteLimit
    }
    checked = waiting.dropFirst(cohort.count).map(\.stream)
    isArmed = false
    nextCohort = context.now + Self.interval(isFed: isFed, members: context.members.livingCount + cohort.count, context)
    if !checked.isEmpty { armCohort(in: &context) }
    return Array(cohort)
  }

  private static func interval(isFed: Bool, members: Int, _ context: borrowing EngineContext) -> Nanoseconds {
    guard context.uses(.batchedAnnouncements) else { return 0 }
    let extra = min(context.patience, longestExtraTime)
    guard !isFed else { return extra + bounded(UInt64(members) * feedIntervalPerMember) }
    let isMassJoin = context.members.newcomers.inRow >= RecentJoiners.burst && context.areNewcomersArriving
    return extra + max(cohortInterval, isMassJoin ? RecentJoiners.busyGatherTime(members: members) : 0)
  }

  private static func bounded(_ wait: Nanoseconds) -> Nanoseconds {
    min(.milliseconds(250), max(.milliseconds(10), wait))
  }
}
