/// Divides the receivers of a broadcast tree into branches, and chooses the first receiver (the head) of each.
///
/// ```
/// origin ──▶ one member of each other region ──▶ …        so an update enters each region once,
///        ──▶ one member of each other zone here ──▶ …     and each zone once
///        ──▶ four parts of its own zone's ring ──▶ …
/// ```
/// Without locations, or beside members of releases that ignore them, there is only one ring, of all members.
extension Dissemination {
  /// The most branches for the regions, or zones, on one side of this member's own. Further ones share a branch.
  private static let branchLimit = 4

  /// Sends updates to the head of each branch. That member forwards the updates to the others in its branch.
  mutating func forward(
    _ parcel: BufferID, to range: RingRange, of scope: TreeScope?, in context: inout EngineContext
  ) {
    // A member that has missed the cluster's first tags knows no zones.
    guard let scope, !context.members.locations.zones.isEmpty else {
      return forward(parcel, to: range, ofZone: nil, in: &context)
    }
    let zones = context.members.locations.places(in: scope)
    guard range == TreeScope.allMembers else {
      if zones.count == 1 { forward(parcel, to: range, ofZone: zones.lowerBound, in: &context) }
      return
    }
    let region = context.members.locations.places(in: TreeScope(region: context.myRegion)).clamped(
      to: zones)
    let own = context.members.locations.places(in: TreeScope(zone: context.members.myLocation)).clamped(
      to: region)
    branch(parcel, to: zones.lowerBound..<region.lowerBound, byRegion: true, in: &context)
    branch(parcel, to: region.upperBound..<zones.upperBound, byRegion: true, in: &context)
    branch(parcel, to: region.lowerBound..<own.lowerBound, byRegion: false, in: &context)
    branch(parcel, to: own.upperBound..<region.upperBound, byRegion: false, in: &context)
    guard let zone = own.first else { return }
    let position = RingRange.position(of: context.members.me.id)
    forward(parcel, to: RingRange(from: position, to: position), ofZone: zone, in: &context)
  }

  /// Sends updates to one member of each region, or of each zone, among the zones at these places in `LocationIndex`.
  private mutating func branch(
    _ parcel: BufferID, to zones: Range<Int>, byRegion: Bool, in context: inout EngineContext
  ) {
    let locations = context.members.locations
    func scope(at place: Int) -> TreeScope {
      let location = locations.zones[place].location
      return byRegion ? TreeScope(region: location.region) : TreeScope(zone: location)
    }
    var groups = zones.count { $0 == zones.lowerBound || scope(at: $0) != scope(at: $0 - 1) }
    var start = zones.lowerBound
    for branchesLeft in stride(from: min(groups, Self.branchLimit), to: 0, by: -1) {
      var end = start
      for _ in 0..<groups / branchesLeft {
        end = min(zones.upperBound, locations.places(in: scope(at: end)).upperBound)
      }
      groups -= groups / branchesLeft
      let members = locations.count(in: start..<end)
      if let head = pickHead(among: members, besides: nil, in: &context, { locations.member($0, in: start..<end) }) {
        let part = TreeForward(
          head: context.members.id(head), range: TreeScope.allMembers,
          scope: TreeScope(first: scope(at: start).first, last: scope(at: end - 1).last), members: members,
          parcel: parcel)
        begin(part, to: head, in: &context)
      }
      start = end
    }
  }

  /// Cuts a range of a hash ring into parts, and sends updates to one member of each.
  ///
  /// - Parameter zone: the place in `LocationIndex` of the zone whose ring is meant; nil for the ring of all members.
  private mutating func forward(
    _ parcel: BufferID, to range: RingRange, ofZone zone: Int?, in context: inout EngineContext
  ) {
    let ring = context.members.settledRing(ofZone: zone)
    let scope = zone.map { TreeScope(zone: context.members.locations.zones[$0].location) }
    let stretch = ring.stretch(range, in: context.members.table)
    let own = ring.offset(of: context.members.me.id, in: stretch, of: context.members.table)
    let parts = RingBroadcastTree.cut(range, count: stretch.count, own: own) {
      RingRange.position(of: context.members.id(ring.member($0, of: stretch)))
    }
    for part in parts {
      let head = pickHead(among: part.places.count, besides: nil, in: &context) {
        ring.member(part.places.lowerBound + $0, of: stretch)
      }
      guard let head else { continue }
      let forward = TreeForward(
        head: context.members.id(head), range: part.range, scope: scope, members: part.places.count, parcel: parcel)
      begin(forward, to: head, in: &context)
    }
  }

  /// Chooses another head for a branch whose head is silent or gone.
  func nextHead(for forward: TreeForward, in context: inout EngineContext) -> SlotIndex? {
    let zones = forward.scope.map(context.members.locations.places(in:))
    if let zones, forward.range == TreeScope.allMembers || zones.count != 1 {
      let locations = context.members.locations
      return pickHead(among: locations.count(in: zones), besides: forward.head, in: &context) {
        locations.member($0, in: zones)
      }
    }
    let ring = context.members.settledRing(ofZone: zones?.lowerBound)
    let stretch = ring.stretch(forward.range, in: context.members.table)
    return pickHead(among: stretch.count, besides: forward.head, in: &context) { ring.member($0, of: stretch) }
  }

  /// Chooses a random member of a branch as its head. Prefers members that are not suspected and have been known for a
  /// moment.
  ///
  /// - Parameter member: returns the member at an offset below `count`.
  private func pickHead(
    among count: Int, besides last: NodeID?, in context: inout EngineContext,
    _ member: (Int) -> SlotIndex?
  ) -> SlotIndex? {
    guard count > 0 else { return nil }
    let start = context.random.below(count)
    var pick: SlotIndex?
    for step in 0..<min(count, RingBroadcastTree.headCandidates) {
      guard let candidate = member((start + step) % count), count == 1 || context.members.id(candidate) != last,
        candidate != context.members.myIndex
      else { continue }
      if context.members.isSettled(candidate, at: context.now) { return candidate }
      pick = pick ?? candidate
    }
    return pick
  }
}
