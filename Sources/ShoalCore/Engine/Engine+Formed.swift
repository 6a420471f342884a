/// The member list of a large cluster, made at once instead of by joins, for simulations. Engines that adopt it share
/// its memory until each changes its own copy.
package struct PrebuiltMemberList: ~Copyable {
  let table: MemberTable
  /// The order of probes for each region.
  let rings: [ProbeRing]
  let hashRing: MemberRing
  let locations: LocationIndex

  /// - Parameters:
  ///   - records: the records of all members of the simulated cluster. O(N log N).
  ///   - features: those of the members, which decide whether they probe their own region or all members.
  package init(_ records: [MemberRecord], features: Features = .all, now: Now) {
    var table = MemberTable()
    var rings: [ProbeRing] = []
    var locations = LocationIndex()
    var hashRing = MemberRing()
    for record in records {
      let index = table.insert(record, now: now)
      let region = features.contains(.regions) ? record.location.region : nil
      let place = rings.firstIndex { $0.region == region } ?? rings.count
      if place == rings.count { rings.append(ProbeRing(region: region)) }
      rings[place].note(index, due: now.monotonic, in: table)
      locations.insert(index, in: table)
      hashRing.insert(index)
    }
    for place in rings.indices {
      while rings[place].changeCount > 0 { rings[place].settle(now: now.monotonic, in: table) }
    }
    for place in locations.zones.indices { locations.settle(zone: place, in: table) }
    hashRing.settle(in: table)
    self.table = table
    self.rings = rings
    self.locations = locations
    self.hashRing = hashRing
  }
}

extension Engine {
  /// Adds members as if a page of the member list had brought them, for tests of large clusters.
  package mutating func add(_ records: [MemberRecord], now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    for record in records { _ = merge(.alive(record), from: UpdateOrigin(source: .page)) }
  }

  /// Enters a cluster that has formed already, as if this member had joined and heard of all others. For simulations of
  /// large clusters, where real joins would take longer than the simulated run.
  ///
  /// Sends nothing, and publishes events about this member alone. Does nothing after `join`, or when `view` lacks this
  /// member. O(N), to find the coordinator.
  ///
  /// - Parameter addresses: the seeds that are searched for when they are no longer members.
  package mutating func adopt(
    _ view: borrowing PrebuiltMemberList, seeds addresses: [SeedAddress], now: Now,
    into outbox: inout Outbox
  ) {
    guard context.phase == .idle, let index = view.table.find(context.members.me.id) else { return }
    begin(at: now, &outbox)
    defer { end(&outbox) }
    seeds.begin(through: addresses)
    context.members.adopt(MemberTable(sharing: view.table), view.hashRing, view.locations, at: index, now: context.time)
    if let ring = view.rings.first(where: { $0.region == detector.ring.region }) { detector.adopt(ring) }
    begin(at: index)
    context.outbox.events.append(.admitted(myself, founded: false))
    endRoundIfOver()
  }
}
