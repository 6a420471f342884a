/// Tells members of other regions from near ones, with a round-trip estimate for each region.
extension EngineContext {
  /// Whether the living members are in several regions. If not, no member counts as far.
  var hasRegions: Bool { members.locations.regions.count > 1 && uses(.regions) }

  var myRegion: UInt32 { members.myLocation.region }

  /// The number of living members in this member's region, itself included.
  var homeCount: Int { hasRegions ? members.locations.count(inRegion: myRegion) : members.livingCount }

  /// The region of a member, if it is not this member's region.
  func farRegion(of index: SlotIndex) -> UInt32? {
    guard !members.locations.regions.isEmpty, uses(.regions) else { return nil }
    let region = members.region(index)
    return region == myRegion ? nil : region
  }

  func farRegion(of id: NodeID) -> UInt32? {
    guard !members.locations.regions.isEmpty, let index = members.find(id) else { return nil }
    return farRegion(of: index)
  }

  /// Draws another living member of this member's region, or of any region if there is none.
  mutating func randomNear() -> SlotIndex? {
    guard hasRegions, let near = members.randomLiving(inRegion: myRegion, &random) else {
      return members.randomLiving(&random)
    }
    return near
  }

  /// The name of a region that has living members; nil for the members without a tag `region`.
  func name(ofRegion region: UInt32) -> String? {
    let places = members.locations.places(in: TreeScope(region: region))
    return members.locations.member(0, in: places).flatMap { members.member($0).region }
  }

  // MARK: Round trips. In these functions, a region of nil is this member's own.

  func roundTrip(to region: UInt32?) -> RoundTripEstimate { region.map { farRegions[$0].roundTrip } ?? homeRoundTrip }

  /// How long to wait for an answer from a region before a request is sent again.
  func roundTripTimeout(to region: UInt32?) -> Nanoseconds {
    roundTrip(to: region).timeout(ceiling: region == nil ? settings.probeInterval / 2 : RoundTripEstimate.farCeiling)
  }

  func roundTripTimeout(toMember index: SlotIndex) -> Nanoseconds { roundTripTimeout(to: farRegion(of: index)) }

  /// How long to wait for an answer from the farthest region.
  var longestRoundTripTimeout: Nanoseconds {
    var longest = roundTripTimeout(to: nil)
    guard hasRegions else { return longest }
    for region in members.locations.regions where region.id != myRegion {
      longest = max(longest, roundTripTimeout(to: region.id))
    }
    return longest
  }

  mutating func sample(roundTrip time: Nanoseconds, to region: UInt32?) {
    if let region { farRegions[region].roundTrip.sample(time) } else { homeRoundTrip.sample(time) }
  }

  /// Records that a datagram to a region, or its answer, was lost.
  mutating func noteLoss(to region: UInt32?) {
    let now = now
    if let region { farRegions[region].roundTrip.noteLoss(at: now) } else { homeRoundTrip.noteLoss(at: now) }
  }
}
