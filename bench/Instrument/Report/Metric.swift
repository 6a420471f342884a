#if Bench
/// A figure that commands measure, by the name that tables, JSON and `--expect` use.
package struct Metric: Sendable, Hashable {
  package let name: String
  /// SI unit; `1` for counts and shares.
  package let unit: String

  package init(_ name: String, _ unit: String) {
    self.name = name
    self.unit = unit
  }

  /// Time from a crash until a living member first suspects the crashed one, even if it has not told others yet.
  package static let firstSuspect = Metric("first_suspect", "s")
  /// Time from a crash until a living member first declares the crashed one dead.
  package static let firstDead = Metric("first_dead", "s")
  /// Time from a crash until every living member has declared the crashed one dead.
  package static let deadEverywhere = Metric("dead_everywhere", "s")
  /// Healthy members that another member declared dead, counted once for each incarnation.
  package static let falseDeaths = Metric("false_deaths", "1")
  package static let falseDeathsPerNodeHour = Metric("false_deaths_per_node_hour", "1/h")
  /// Healthy members that other healthy members declared dead, for each member and hour.
  package static let falseDeathsAtHealthyPerNodeHour = Metric("false_deaths_at_healthy_per_node_hour", "1/h")

  /// Time from the coordinator's crash until another member coordinates.
  package static let timeToNextReign = Metric("time_to_next_reign", "s")
  /// Time from the coordinator's crash until every living member follows the next one.
  package static let timeToOneCoordinator = Metric("time_to_one_coordinator", "s")
  /// Time that coordination adds to failure detection: from the moment when the last member has declared the crashed
  /// coordinator dead until every living member follows the next one.
  package static let takeover = Metric("takeover", "s")
  /// Total time in which several living members coordinated at once.
  package static let overlap = Metric("overlap", "s")
  /// The share of the time in which a member coordinated and most living members followed it.
  package static let coordinatorShare = Metric("coordinator_share", "1")

  /// Time from a member's goodbye until every other member has heard the goodbye.
  package static let leftEverywhere = Metric("left_everywhere", "s")

  /// Time from publication until 50, 99 and 100 % of the other members know an update.
  package static let t50 = Metric("t50", "s")
  package static let t99 = Metric("t99", "s")
  package static let t100 = Metric("t100", "s")
  /// Copies of an update in datagrams and frames, for each member that had to learn it. At least 1.
  package static let transmissionsPerMember = Metric("transmissions_per_member", "1")
  /// Bytes that an update costs each member, beyond the traffic at rest.
  package static let bytesPerMember = Metric("bytes_per_member", "B")

  /// Datagrams that a member sends in a second.
  package static let packetsPerNodeSecond = Metric("packets_per_node_second", "1/s")
  /// Bytes that a member sends in a second, in encrypted datagrams and TCP segments with their headers.
  package static let bytesPerNodeSecond = Metric("bytes_per_node_second", "B/s")
  /// The share of all bytes that go from one region to another.
  package static let crossRegionShare = Metric("cross_region_share", "1")
  /// The share of all bytes that go from one zone to another, also in another region.
  package static let crossZoneShare = Metric("cross_zone_share", "1")
  /// Bytes that a member sends in a second to its own zone, and to other zones, on average.
  package static let withinZoneTraffic = Metric("within_zone_traffic", "B/s")
  package static let crossZoneTraffic = Metric("cross_zone_traffic", "B/s")

  /// Time from the last start, or from the end of a fault, until every member has the same correct view.
  package static let timeToOneView = Metric("time_to_one_view", "s")
  package static let seedBytes = Metric("seed_bytes", "B")
  /// Connections that all members have dialled until they converged, for each member that joined.
  package static let connectionsPerJoiner = Metric("connections_per_joiner", "1")
  package static let datagramsPerJoiner = Metric("datagrams_per_joiner", "1")
  /// Comparisons of member lists (anti-entropy) that members have begun until they converged, for each joiner.
  package static let repairsPerJoiner = Metric("repairs_per_joiner", "1")
  /// How often a member has received the record of each other member, on average. About 1 at best.
  package static let copiesPerRecord = Metric("copies_per_record", "1")
  /// Bytes that a member with new metadata sends until all members have the metadata.
  package static let ownerBytes = Metric("owner_bytes", "B")
  package static let totalBytes = Metric("total_bytes", "B")

  /// Members that every healthy member considers dead in the end.
  package static let removed = Metric("removed", "1")
  /// Time from a fault until all members under it stay unavailable or dead for every healthy member; at most the
  /// duration of the fault.
  package static let timeToUnavailable = Metric("time_to_unavailable", "s")
  /// Healthy members that took themselves for unavailable at any time.
  package static let wronglyUnavailable = Metric("wrongly_unavailable", "1")
  /// Members that should have stayed, but that a healthy member declared dead at any time.
  package static let wronglyRemoved = Metric("wrongly_removed", "1")
  /// How many members a healthy member saw come, go or come back.
  package static let viewChanges = Metric("view_changes", "1")
  /// Share of the members under a fault that no other member declared dead.
  package static let survived = Metric("survived", "1")

  /// Total time in which no reachable member was followed as coordinator by most reachable members.
  package static let noCoordinator = Metric("no_coordinator", "s")
  /// Total time in which most reachable members listed an unreachable member as living, or a reachable one as dead.
  package static let wrongViews = Metric("wrong_views", "s")
  /// Members that most other members held dead at one time, rightly or not.
  package static let deaths = Metric("deaths", "1")
  /// How often most members turned to another coordinator.
  package static let failovers = Metric("failovers", "1")
  /// Bytes that the busiest member has sent from a scenario's event to its end.
  static let busiestBytes = Metric("busiest_bytes", "B")
  /// Bytes that a member has sent in a second from a scenario's event to its end, on average.
  package static let meanTraffic = Metric("mean_traffic", "B/s")

  /// CPU time of all real members while they were measured, user and system.
  package static let cpuSeconds = Metric("cpu_seconds", "s")
  package static let cpuSecondsPerNodeSecond = Metric("cpu_seconds_per_node_second", "1")
  /// Resident memory that each real member has added to the process. Measured in the first run.
  package static let rssBytesPerNode = Metric("rss_bytes_per_node", "B")
  /// Calls of malloc and its like, of all real members, for each member and second.
  package static let allocationsPerNodeSecond = Metric("allocations_per_node_second", "1/s")
  /// The share of probe periods in which a real member noticed that its own process was stalled. In each period, a
  /// member probes (checks) one other member.
  package static let guardedShare = Metric("guarded_share", "1")
  /// The share of the machine's CPU time that other programs took.
  package static let othersCPUShare = Metric("others_cpu_share", "1")

  /// The metrics for which a higher value is better. For all others, a lower one is.
  static let betterWhenHigher = [coordinatorShare, removed, survived]

  /// The metrics of real members that every scenario measures.
  static let ofRealNodes = [
    cpuSeconds, cpuSecondsPerNodeSecond, rssBytesPerNode, allocationsPerNodeSecond, guardedShare, othersCPUShare,
  ]
}
#endif
