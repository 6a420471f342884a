import ShoalCore

/// Statistics of one member: how suspicions have ended, and how late timers were.
struct ObservedTimes {
  struct Totals: Sendable, BitwiseCopyable {
    var died: UInt64 = 0
    var refuted: UInt64 = 0
    var verdictSeconds = 0.0
    var timers: UInt64 = 0
    var lagSeconds = 0.0
  }

  private(set) var totals = Totals()
  /// The time at which each suspicion began. Entries are only looked up, never iterated.
  private var suspectedAt: [NodeID: Instant] = [:]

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
    case .joined, .updated, .metadataChanged, .admitted, .joinFailed, .isolated, .isolationEnded, .coordinatorChanged,
      .stopped:
      break
    }
  }

  mutating func noteTimer(lag: Nanoseconds) {
    totals.timers += 1
    totals.lagSeconds += Double(lag) / 1e9
  }
}
