/// The other regions that do not answer this member, in the order in which they stopped.
struct UnreachableRegions {
  struct Cut {
    let region: UInt32
    /// Since when no member is known to have had an answer from the region.
    var since: Instant
    /// Whether members of a third region still get answers from the region.
    var isBypassed: Bool
    /// Whether a probe by this member has failed. Before that, the cut is only the report of a neighbour.
    var isConfirmed = false
    /// The helpers that got no answer from the region either; nil before a probe by this member has failed.
    var evidence: Evidence?
    /// Whether a neighbour has reported the cut.
    var isReported = false
    /// The member of a third region through which the region answered last.
    var helper: NodeID?
    /// When the region is probed next. Earlier timers do nothing.
    var nextProbe = Instant.zero

    var isWitnessed: Bool { isReported || evidence?.isWitnessed == true }
  }

  private(set) var entries: [Cut] = []
  /// A version number that rises when a region becomes unreachable or reachable, or its members change.
  private(set) var revision: UInt64 = 0
  /// Reports that are still to be sent: to the other members of this member's region, or to all members.
  var reports: [(report: RegionReachabilityReport, scope: TreeScope)] = []

  /// Notes that members may have come to an unreachable region, or gone from it.
  mutating func noteMembersChanged() { if !entries.isEmpty { revision += 1 } }

  subscript(region: UInt32) -> Cut? {
    get { entries.first { $0.region == region } }
    set {
      let place = entries.firstIndex { $0.region == region }
      if place.map({ entries[$0].isBypassed }) != newValue?.isBypassed { revision += 1 }
      switch (place, newValue) {
      case (let place?, let cut?): entries[place] = cut
      case (let place?, nil): entries.remove(at: place)
      case (nil, let cut?): entries.append(cut)
      case (nil, nil): break
      }
    }
  }

  /// Whether a region answers neither this member nor any helper.
  func isUnreachable(_ region: UInt32?) -> Bool { region.flatMap { self[$0] }?.isBypassed == false }

  /// Makes up for a stall of this process, during which it could not hear any region.
  mutating func excuse(_ stall: Nanoseconds, now: Instant) {
    for place in entries.indices { entries[place].since = min(now, entries[place].since + stall) }
  }

  mutating func removeAll() {
    if !entries.isEmpty { revision += 1 }
    entries.removeAll()
    reports.removeAll()
  }
}
