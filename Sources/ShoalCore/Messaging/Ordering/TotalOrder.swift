/// One member's part in total order: all members get all publications in one order. It is a state machine inside the
/// broadcaster.
///
/// **Intuition.** The coordinator decides the order. The difficulty is the change to the next coordinator, which must
/// not contradict the previous one.
///
/// **Mechanism.** The coordinator gives each publication the next number and sends it to all members. Every member
/// keeps publications until all others have them. A new coordinator asks all members which publications they have, and
/// fetches missing ones from the member that has the most of the latest order. It passes these on under its own epoch
/// and the old numbers, and only then gives new numbers.
///
/// **Edge cases.** A member loses its place in the order when it has other publications than the rest, or lacks some
/// that no member keeps any more. Its application is told, and the member continues where the order is now. A
/// publication that is sent again is recognised by its publisher's number.
///
/// - **Perform**: `publish`, `withdraw`, `subscribe`, `takeNext`. **Receive**: `follow`, `membersKnown`, `memberCame`,
///   `memberGone`, `received`, `arrived`. **Advance** at `nextDeadline`. `takeEffects` after each.
struct TotalOrder {
  let identity: NodeID
  let settings: TotalOrderSettings
  var effects: [TotalOrderAction] = []

  /// Coordinator whose totally ordered publications this member accepts now; nil for none. Those of other coordinators
  /// are ignored.
  private(set) var followed: SequencerTerm?
  private var highest: SequencerTerm?
  /// Coordinators that have numbered the publications in `log`. Empty while this member takes part in no total order.
  var history = SequencerTermHistory()
  var log = TotalOrderLog()
  /// This member has got all totally ordered publications from this number on.
  var begin: UInt64 = 1
  /// Number, in the total order, of the last publication that this member's application has got.
  var delivered: UInt64 = 0
  /// All members have the publications up to this number, as far as this member knows. So it need not keep them for
  /// others.
  var stable: UInt64 = 0
  /// Highest number that the coordinator is known to have given to a publication. This member asks for those that it
  /// lacks.
  var knownTop: UInt64 = 0
  /// Number of the last publication that earlier coordinators have put in order. This member first gets all
  /// publications up to that number, because its own waiting ones may be among them. Then it submits the rest.
  var inherited: UInt64 = 0
  /// Publications, by number, that wait here because a publication with a lower number is missing.
  var early: [UInt64: TotalOrderPublication] = [:]
  var earlyCost = 0
  var submissions: Submissions
  /// Whether publishing pauses until the next tick of the timer, because the sequencer had no room or was out of reach.
  var isPaused = false
  /// Ticks of the timer since one of this member's waiting publications last got its place in the order.
  var idleTicks = 0
  var isSubscribed = false
  /// This member's state as coordinator; nil while it does not coordinate.
  var sequencer: Sequencer?
  /// Whether this coordinator may number publications now. It may not after its lease has run out, because there may be
  /// a successor.
  var mayGivePlaces = true

  /// How long this member waits after a new publication before it tells the sequencer which ones have arrived.
  var heldDelay = TotalOrderSettings.shortestHeldDelay
  var heldDue: Instant?
  var tickDue: Instant?

  init(identity: NodeID, settings: TotalOrderSettings) {
    self.identity = identity
    self.settings = settings
    submissions = Submissions(limit: settings.submissionLimit)
  }

  var nextDeadline: Instant? {
    guard let heldDue, let tickDue else { return heldDue ?? tickDue }
    return min(heldDue, tickDue)
  }

  /// Bytes of all ordered publications that this member keeps.
  var cost: Int { log.cost + earlyCost + (sequencer?.waitingCost ?? 0) }

  /// Whether this member takes part in the total order of publications under the present coordinator.
  var isInstalled: Bool { followed != nil && history.last == followed }
  /// False after a change of coordinator, until this member continues in the total order under the new one. Always true
  /// for members that never took part.
  var isInPlace: Bool { history.isEmpty || isInstalled }
  var hasRoom: Bool { log.cost <= settings.limit }
  /// Whether this member needs total order: it publishes or subscribes to a totally ordered topic, or has taken part
  /// before.
  private var isConcerned: Bool { !history.isEmpty || !submissions.isEmpty || isSubscribed }

  // MARK: Following the coordinator

  /// From now on, accepts totally ordered publications from another coordinator only, or from none.
  mutating func follow(_ reign: SequencerTerm?, now: Instant) {
    guard reign != followed else { return }
    // Epochs only rise, so a coordinator with a lower epoch is outdated.
    followed = reign.flatMap { reign in highest.map { reign >= $0 } ?? true ? reign : nil }
    highest = followed ?? highest
    sequencer = followed?.sequencer == identity ? followed.map(Sequencer.init) : nil
    early = [:]
    earlyCost = 0
    knownTop = log.top
    submissions.rewind()
    isPaused = false
    attend()
    arm(now: now)
  }

  mutating func subscribe(_ isSubscribed: Bool, now: Instant) {
    let isNew = isSubscribed && !self.isSubscribed
    self.isSubscribed = isSubscribed
    guard isNew, !isInstalled else { return }
    attend()
    arm(now: now)
  }

  /// Whether this member has to ask the coordinator (sequencer) to include it in the total order.
  func attends() -> Bool { followed != nil && isConcerned && !isInstalled }

  mutating func attend() {
    if attends() { tellSequencer(.attend) }
  }

  mutating func tellSequencer(_ message: TotalOrderMessage) {
    guard let followed else { return }
    effects.append(.tell(message, epoch: followed.epoch, to: followed.sequencer))
  }

  mutating func takeEffects() -> [TotalOrderAction] {
    guard !effects.isEmpty else { return [] }
    defer { effects = [] }
    return effects
  }

  // MARK: Delivering publications to the application

  /// Takes the next publication for the application, and the coordinator under which it is delivered; nil while there
  /// is none.
  mutating func takeNext() -> (entry: TotalOrderPublication, reign: SequencerTerm)? {
    // A new sequencer delivers nothing while it fetches publications. It delivers them later, under its own epoch.
    guard sequencer?.isFetching != true, let reign = history.last, let entry = log[delivered + 1] else { return nil }
    delivered += 1
    trim()
    return (entry, reign)
  }

  mutating func trim() { log.trim(upTo: min(stable, delivered)) }

  // MARK: Repeating requests and reports

  /// Starts the timer that repeats requests, if any of them may still be unanswered.
  mutating func arm(now: Instant) {
    if tickDue == nil, hasUnfinished { tickDue = now + TotalOrderSettings.tick }
  }

  private var hasUnfinished: Bool {
    guard followed != nil else { return false }
    if attends() || (isInstalled && log.top < knownTop) || !submissions.isEmpty { return true }
    guard let sequencer else { return false }
    switch sequencer.phase {
    case .idle: return false
    case .awaitingMembers, .collecting, .fetching: return true
    case .open:
      return sequencer.stable < log.top || sequencer.stableTold < sequencer.stable || !sequencer.waiting.isEmpty
        || sequencer.hasLeftBehind
    }
  }

  mutating func advance(to now: Instant) {
    if let due = heldDue, due <= now {
      heldDue = nil
      tellHeld()
    }
    if let due = tickDue, due <= now {
      tickDue = nil
      tickMember(now: now)
      tickSequencer(now: now)
    }
    arm(now: now)
  }
}

/// Action that `TotalOrder` wants the broadcaster to carry out.
enum TotalOrderAction {
  case tell(TotalOrderMessage, epoch: UInt64, to: NodeID)
  /// Send a numbered publication to these members.
  case spread(TotalOrderPublication, epoch: UInt64, stable: UInt64, to: [NodeID])
  /// Find out which members are living, and pass them to `membersKnown`.
  case askForMembers
  /// Tell the application that this member has lost its place in the total order. The application has got all
  /// publications up to `number`.
  case broken(epoch: UInt64, number: UInt64)
  case settled(Submissions.Settled)
}

/// Settings for totally ordered publications, from the configuration.
struct TotalOrderSettings {
  /// Memory limit in bytes, for each of three: publications that a member keeps, that wait at a sequencer, and that
  /// arrived early. The first two may exceed it by one publication.
  let limit: Int
  /// Limit for this member's own publications that have no place in the total order yet, in bytes. Beyond it, further
  /// publications are refused.
  let submissionLimit: Int

  /// Interval at which missing publications are asked for, and unanswered messages are repeated.
  static let tick = Nanoseconds.milliseconds(250)
  /// Number of ticks of the timer after which publications without a place in the order are sent to the sequencer
  /// again.
  static let idleTicks = 20
  static let shortestHeldDelay = Nanoseconds.milliseconds(2)
  static let longestHeldDelay = Nanoseconds.seconds(1)
  /// Before a member reports which publications it has, it waits for this time, once for each member of the cluster. So
  /// a sequencer of up to 1,000 members gets at most 1,000 reports per second.
  static let heldDelayPerMember = Nanoseconds.milliseconds(1)
  /// Bytes of publications that are sent at once to a member that lacks them. A larger publication is sent alone.
  static let batchBytes = 262_144

  init(_ configuration: MessagingConfiguration) {
    limit = configuration.orderLimit
    submissionLimit = configuration.outboxLimit
  }

  static func heldDelay(members: UInt64) -> Nanoseconds {
    min(longestHeldDelay, max(shortestHeldDelay, min(members, 1_000) * heldDelayPerMember))
  }
}
