/// Metrics about the partitions of the key space and their copies.
extension Placement {
  /// The metrics about partitions; empty when `MeshConfiguration.placement` is not set.
  var metrics: [MeshMetric] {
    guard isEnabled else { return [] }
    let (id, map) = (driver.identity.id, map)
    let facts = facts(living: Set(driver.members(living: true).map(\.id)))
    let limit = driver.configuration.placement?.storeMemoryLimit ?? 0
    let stores =
      limit == 0
      ? []
      : [
        MeshMetric(
          "store_bytes", .gauge, "Memory that entries of stores take up on this member, in bytes.", Double(board.usage)),
        MeshMetric("store_limit_bytes", .gauge, "Memory that they may take up, in bytes.", Double(limit)),
        MeshMetric(
          "store_set_aside_files", .gauge,
          "Files with entries that this member has set aside, until an operator removes them.",
          Double(facts.setAsideFiles)),
        MeshMetric(
          "partitions_restarted", .gauge,
          "Partitions of the whole cluster that have restarted and may have lost entries, until an operator acknowledges that.",
          Double(facts.restarted)),
      ]
    return stores + [
      MeshMetric(
        "partitions_owned", .gauge, "Partitions that this member owns.",
        Double(map.partitions.count { $0.owner == id })),
      MeshMetric(
        "partitions_held", .gauge, "Partitions that this member has, as their owner or as a copy.",
        Double(map.partitions.count { $0.holders.contains(id) })),
      MeshMetric(
        "partitions_incomplete", .gauge, "Partitions of the whole cluster that lack a copy on a living member.",
        Double(facts.lost + facts.incomplete)),
      MeshMetric(
        "partitions_lost", .gauge,
        "Partitions of the whole cluster that wait for absent replicas: their keys cannot be used.",
        Double(facts.lost)),
    ]
  }
}
