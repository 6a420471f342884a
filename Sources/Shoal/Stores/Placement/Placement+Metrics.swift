/// Metrics about the partitions of the key space and their copies.
extension Placement {
  /// The metrics about partitions.
  var metrics: [MeshMetric] {
    let (id, map) = (driver.identity.id, map)
    let facts = facts(living: Set(driver.members(living: true).map(\.id)))
    let limit = stores?.configuration.storeMemoryLimit ?? 0
    let ofStores =
      limit == 0
      ? []
      : [
        MeshMetric(
          "store_bytes", .gauge, "Memory used by store entries on this member, in bytes.", Double(board.usage)),
        MeshMetric(
          "store_limit_bytes", .gauge, "Memory limit for store entries on this member, in bytes.", Double(limit)),
        MeshMetric(
          "store_set_aside_files", .gauge,
          "Files where this member saved store entries that the partition owner lacked. An operator must remove them.",
          Double(facts.setAsideFiles)),
        MeshMetric(
          "partitions_restarted", .gauge,
          "Partitions in the cluster that restarted with possible data loss, which no operator has acknowledged yet.",
          Double(facts.restarted)),
      ]
    return ofStores + [
      MeshMetric(
        "partitions_owned", .gauge, "Partitions that this member owns.",
        Double(map.partitions.count { $0.owner == id })),
      MeshMetric(
        "partitions_held", .gauge, "Partitions that this member holds, as owner or replica.",
        Double(map.partitions.count { $0.holders.contains(id) })),
      MeshMetric(
        "partitions_incomplete", .gauge, "Under-replicated partitions in the cluster.",
        Double(facts.lost + facts.incomplete)),
      MeshMetric(
        "partitions_lost", .gauge,
        "Partitions in the cluster that wait for absent replicas; their keys are unavailable.",
        Double(facts.lost)),
    ]
  }
}
