/// What this member has measured of each other region: the round trip to it, and when it last answered.
struct RemoteRegions {
  struct Entry {
    var roundTrip = RoundTripEstimate(isFar: true)
    /// When a member of the region last answered this one, which shows that both directions work.
    var lastAnswer = Instant.zero
    /// Until when all regions are known to have been told that the region is silent.
    var isToldUntil = Instant.zero
  }

  // The order of a dictionary differs from run to run, so no result may depend on it.
  private var entries: [UInt32: Entry] = [:]

  subscript(region: UInt32) -> Entry {
    get { entries[region] ?? Entry() }
    set { entries[region] = newValue }
  }

  /// Drops the regions that have no living member, once there are many of them.
  mutating func prune(keeping locations: LocationIndex) {
    guard entries.count > 2 * locations.regions.count + 16 else { return }
    entries = entries.filter { locations.count(inRegion: $0.key) > 0 }
  }
}
