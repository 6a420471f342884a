/// This member's own suspicion of another one, apart from the status that is gossiped.
///
/// ```
/// accuser      ├─ private: probes again and again ──────┤ public ─── probe ┤ dead
///              0                                  W(c) − 1 s           W(c)
/// witnesses                                             ├─────────── probe ┤ dead
/// all others                                            ├──────────────────┼── 1.5 s ─ probe ┤ dead
/// ```
///
/// W(c) is the length of the `SuspicionWindow`, which ends with a final probe. A private suspicion is not announced
/// yet, and ends with an ack. A public one must be refuted by its subject. Without a private phase, a suspicion is
/// public from the start.
struct Suspicion {
  enum Role: BitwiseCopyable, Equatable {
    case accuser
    /// This member is a witness: it has pinged the suspect for the accuser, and got no answer either. `rank` tells
    /// several witnesses apart, so that they make their last probes one after the other.
    case witness(rank: Int)
    case bystander
  }

  let subject: NodeID
  let incarnation: UInt64
  let role: Role
  /// When this member began to suspect the other one.
  let startedAt: Instant
  let window: SuspicionWindow
  /// The timeout that a custom policy has set in place of the window.
  var customTimeout: Nanoseconds?
  /// Extra wait before a member that has not probed the suspect itself declares it dead. The accuser and its witnesses
  /// decide first, and have 0 here.
  let patience: Nanoseconds
  /// The accuser, the members that confirm its suspicion, and the ways in which the suspect was probed.
  var evidence: Evidence
  /// Whether the cluster was told of the suspicion, so that the suspect can refute it.
  var isPublic: Bool
  /// The time by which stalls of this process have postponed the suspect's death; at most `toleratedFreeze` in all.
  var shift: Nanoseconds = 0
  /// The earliest time for the next probe of the suspected member.
  var nextLook: Instant
  var lookInterval: Nanoseconds
  /// The number of final probes of the suspect that failed without an answer of any helper.
  var inconclusiveTries = 0
  /// When the latest timer of this suspicion is due. Earlier timers do nothing.
  var scheduledAt: Instant = .zero
  /// When this member may try again to tell the cluster of the suspicion. Set after it was not allowed to do so.
  var blockedUntil: Instant = .zero

  init(
    subject: NodeID, incarnation: UInt64, role: Role, window: SuspicionWindow, patience: Nanoseconds = 0,
    evidence: Evidence, isPublic: Bool, firstLook: Nanoseconds, now: Instant
  ) {
    self.subject = subject
    self.incarnation = incarnation
    self.role = role
    self.window = window
    self.patience = patience
    self.evidence = evidence
    self.isPublic = isPublic
    startedAt = now
    nextLook = now + firstLook
    lookInterval = firstLook
  }

  /// The number of other members that confirm the accuser's suspicion, because they got no answer either.
  var confirmations: Int { evidence.witnessList.count }

  /// When the suspected member is declared dead, unless the suspicion is refuted or cleared before.
  var deadline: Instant { startedAt + timeout + patience + shift }

  var timeout: Nanoseconds { customTimeout ?? window.duration(confirmations: confirmations) }

  /// Adds the accuser and the witnesses of another accusation against this suspect. Returns false when they add nothing
  /// new.
  mutating func confirm(by other: Evidence) -> Bool {
    let before = evidence
    evidence.merge(other)
    return evidence != before
  }

  /// Postpones the suspect's death after a stall of this process, by at most `limit` in all.
  mutating func excuse(_ stall: Nanoseconds, limit: Nanoseconds) {
    shift = min(limit, shift + min(stall, limit))
  }
}

/// The members that this member suspects, with at most one suspicion for each.
struct SuspicionTable {
  // The position in `entries` of each suspicion. Never iterated. Suspicions themselves are not kept here, because a
  // dictionary whose values are changed in place allocates for each change.
  private var places: [NodeID: Int] = [:]
  /// The suspicions in the order in which they began; nil where one has ended.
  private var entries: [Suspicion?] = []

  /// A version number that rises when a suspicion begins or ends.
  private(set) var revision: UInt64 = 0

  /// Gaps of ended suspicions in `entries` are closed when there are more gaps than suspicions, by more than this
  /// number.
  private static let sweepLimit = 16

  var count: Int { places.count }

  /// The suspected members, in the order in which the suspicions began.
  var subjects: [NodeID] { entries.compactMap { $0?.subject } }

  subscript(subject: NodeID) -> Suspicion? {
    get { places[subject].flatMap { entries[$0] } }
    set {
      switch (places[subject], newValue) {
      case (let place?, let suspicion?): entries[place] = suspicion
      case (nil, let suspicion?):
        revision += 1
        places[subject] = entries.count
        entries.append(suspicion)
      case (let place?, nil):
        revision += 1
        places[subject] = nil
        entries[place] = nil
        if entries.count > 2 * places.count + Self.sweepLimit { sweep() }
      case (nil, nil): break
      }
    }
  }

  /// Closes the gaps in `entries`. On average this costs about two steps for each suspicion that has ended.
  private mutating func sweep() {
    var next = 0
    for place in entries.indices {
      guard let suspicion = entries[place] else { continue }
      entries.swapAt(next, place)
      places[suspicion.subject] = next
      next += 1
    }
    entries.removeLast(entries.count - next)
  }

  mutating func removeAll() {
    revision += 1
    places.removeAll()
    entries.removeAll()
  }
}
