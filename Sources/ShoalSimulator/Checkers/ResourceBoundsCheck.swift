package import ShoalCore

/// Bounds for the memory and the traffic of an engine, by the number of members that it knows.
package enum ResourceBoundsCheck {
  /// Maximum number of timers for each known member: a few for suspicions and relays. Timers are never cancelled, so a
  /// stale one may stand beside each valid one.
  package static let timersPerMember = 24
  /// Maximum number of timers that belong to no known member, such as those for attempts to find members.
  package static let timersOfItsOwn = 320
  /// Maximum number of queued updates for each known member. Only one is valid; stale ones are removed once there are
  /// as many of them as valid ones.
  package static let queuedPerMember = 4
  package static let queuedOfItsOwn = 128
  /// Maximum number of open streams of one node: as many as a mass join through one seed may need.
  package static let streams = 4_096
  package static let pendingPings = 256
  /// Maximum number of transfers of members' metadata to a node at one time.
  package static let metadataPulls = 8

  /// Checks that the timers, queues and tables of a node's protocol engine stay within their bounds.
  package static func check(_ footprint: Footprint, tombstoneLimit: Int) -> InvariantViolation? {
    let known = footprint.living + footprint.tombstones
    let bounds: [(what: String, size: Int, bound: Int)] = [
      ("timers", footprint.timers, timersOfItsOwn + timersPerMember * known + 2 * footprint.streams),
      ("pending pings", footprint.pendingPings, pendingPings),
      ("queued updates", footprint.queuedUpdates, queuedOfItsOwn + queuedPerMember * known),
      ("streams", footprint.streams, streams),
      ("suspicions", footprint.suspicions, known),
      ("wanted versions of metadata", footprint.metadataPulls, known),
      ("pulls of metadata", footprint.activeMetadataPulls, metadataPulls),
      // The count of tombstones may include members that have come back.
      ("tombstones", footprint.tombstones, tombstoneLimit),
    ]
    guard let broken = bounds.first(where: { $0.size > $0.bound }) else { return nil }
    return InvariantViolation(
      invariant: .withinBounds, sentence: "it holds \(broken.size) \(broken.what), over its bound of \(broken.bound)")
  }

  /// Packets that a node may send in a second, besides one answer to each packet received. They carry probes (also
  /// through other members, and with retries), gossip, and a goodbye or a broadcast that the node relays.
  package static let packetsOfItsOwn: UInt64 = 256
  /// Packets that a node may send for each member and second: four probes of a suspect, and the broadcasts of an
  /// accusation and its refutation, with retries.
  package static let packetsPerMember: UInt64 = 24
  /// Packets that a node may send for each member and second in clusters that probe more than once a second. They also
  /// check suspicions more often than other clusters.
  package static let packetsPerMemberInHaste: UInt64 = 36

  package static func check(
    sent: UInt64, received: UInt64, members: Int, seconds: UInt64, probeInterval: Duration = .seconds(1)
  ) -> InvariantViolation? {
    let perMember = probeInterval < .seconds(1) ? packetsPerMemberInHaste : packetsPerMember
    let bound = received + seconds * (packetsOfItsOwn + perMember * UInt64(members))
    guard sent > bound else { return nil }
    return InvariantViolation(
      invariant: .withinBudget,
      sentence: "it sent \(sent) packets in \(seconds) s after \(received) it got, over \(bound)")
  }
}
