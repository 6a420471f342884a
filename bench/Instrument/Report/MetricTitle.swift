#if Bench
/// What the names of metrics mean, for people. JSON and `--expect` use the names.
package enum MetricTitle {
  /// The title of a metric, or its name where there is none.
  package static func of(_ name: String) -> String {
    titles[name] ?? ofSuite(name) ?? name
  }

  /// Adds a column of meanings to a table whose rows begin with the names of metrics.
  static func explain(_ rows: [[String]]) -> [[String]] {
    [rows[0] + ["meaning"]] + rows.dropFirst().map { $0 + [of($0[0]) == $0[0] ? "" : of($0[0])] }
  }

  /// The name of a program that Shoal is compared with.
  static func rival(_ name: String) -> String { ["tls": "SwiftNIO with TLS", "grpc": "gRPC Swift"][name] ?? name }

  /// The name of a figure, such as `p50`, in prose.
  static func figure(_ name: String) -> String { name == "p50" ? "median" : name }

  static let titles: [String: String] = Dictionary(
    uniqueKeysWithValues: [
      (Metric.firstSuspect, "time to the first suspicion"),
      (.firstDead, "time until the first member declares it dead"),
      (.deadEverywhere, "time until all members declare it dead"),
      (.falseDeaths, "healthy members declared dead"),
      (.falseDeathsAtHealthyPerNodeHour, "false deaths among healthy members, per member"),
      (.timeToNextReign, "time until a new coordinator is elected"),
      (.timeToOneCoordinator, "failover time: until all members follow the next coordinator"),
      (.overlap, "time with several coordinators"),
      (.takeover, "failover time after the death is known"),
      (.coordinatorShare, "share of time with a coordinator"),
      (.leftEverywhere, "time until all members know"),
      (.t50, "time to reach half of the members"),
      (.t99, "time to reach 99 % of the members"),
      (.t100, "time to reach all members"),
      (.bytesPerMember, "bytes that an update costs each member"),
      (.ownerBytes, "bytes sent by the owner of the metadata"),
      (.falseDeathsPerNodeHour, "false deaths per member"),
      (.transmissionsPerMember, "transmissions per member"),
      (.packetsPerNodeSecond, "packets sent per member"),
      (.bytesPerNodeSecond, "bytes sent per member"),
      (.crossRegionShare, "share of bytes between regions"),
      (.crossZoneShare, "share of bytes between zones"),
      (.withinZoneTraffic, "traffic that a member sends within its zone"),
      (.crossZoneTraffic, "traffic that a member sends to other zones"),
      (.timeToOneView, "time to converge"),
      (.meanTraffic, "mean traffic that a member sends"),
      (.busiestBytes, "bytes sent by the busiest member"),
      (.seedBytes, "bytes sent by the seed node"),
      (.connectionsPerJoiner, "connections per joiner"),
      (.datagramsPerJoiner, "datagrams per joiner"),
      (.repairsPerJoiner, "anti-entropy exchanges per joiner"),
      (.copiesPerRecord, "copies of each record that a member receives"),
      (.totalBytes, "bytes sent by all members"),
      (.removed, "faulty members removed"),
      (.wronglyRemoved, "healthy members removed"),
      (.timeToUnavailable, "time until all members avoid the faulty ones"),
      (.wronglyUnavailable, "healthy members that drained themselves"),
      (.viewChanges, "view changes"),
      (.survived, "share of affected members that are never declared dead"),
      (.noCoordinator, "time without an acting coordinator"),
      (.wrongViews, "time in which most member lists are wrong"),
      (.deaths, "members that most others declared dead"),
      (.failovers, "changes of the coordinator"),
      (.cpuSeconds, "CPU time of all members"),
      (.cpuSecondsPerNodeSecond, "CPU cores used per member"),
      (.rssBytesPerNode, "memory per member"),
      (.allocationsPerNodeSecond, "allocations per member"),
      (.guardedShare, "share of probe periods with late timers"),
      (.othersCPUShare, "CPU share of other programs"),
    ].map { ($0.0.name, $0.1) })

}
#endif
