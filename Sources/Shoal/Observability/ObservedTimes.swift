import ShoalCore

/// Statistics of one member: how suspicions have ended, how late timers were, and how long it had no coordinator.
struct ObservedTimes {
  struct Totals: Sendable, BitwiseCopyable {
    var died: UInt64 = 0
    var refuted: UInt64 = 0
    var verdictSeconds = 0.0
    var timers: UInt64 = 0
    var lagSeconds = 0.0
    /// The total of the times without a coordinator that have ended.
    fileprivate var vacancySeconds = 0.0
    /// Since when this member has followed no coordinator; nil while it follows one, and before it has joined.
    fileprivate var vacantSince: Instant?

    func secondsWithoutCoordinator(until now: Instant) -> Double {
      vacancySeconds + (vacantSince.map { Double(now.since($0)) / 1e9 } ?? 0)
    }
  }

  private(set) var totals = Totals()
  /// The time at which each suspicion began. Entries are only looked up, never iterated.
  private var suspectedAt: [NodeID: Instant] = [:]
  private var hasCoordinator = false

  mutating func observe(_ event: EngineEvent, at now: Instant) {
    switch event {
    case .suspected(let member): suspectedAt[member.id] = suspectedAt[member.id] ?? now
    case .died(let member):
      totals.died += 1
      if let since = suspectedAt.removeValue(forKey: member.id) {
        totals.verdictSeconds += Double(now.since(since)) / 1e9
      }
    case .recovered(let member): if suspectedAt.removeValue(forKey: member.id) != nil { totals.refuted += 1 }
    case .left(let member), .reaped(let member): suspectedAt[member.id] = nil
    case .admitted: noteCoordinator(exists: hasCoordinator, at: now)
    case .coordinatorChanged(let term): noteCoordinator(exists: term != nil, at: now)
    case .joined, .updated, .metadataChanged, .joinFailed, .isolated, .isolationEnded, .stopped: break
    }
  }

  private mutating func noteCoordinator(exists: Bool, at now: Instant) {
    totals.vacancySeconds = totals.secondsWithoutCoordinator(until: now)
    (hasCoordinator, totals.vacantSince) = (exists, exists ? nil : now)
  }

  mutating func noteTimer(lag: Nanoseconds) {
    totals.timers += 1
    totals.lagSeconds += Double(lag) / 1e9
  }
}
