import ShoalCore

/// What a member without placement knows about the partitions, for the health of its cluster.
enum PlacementHealthInputs: Sendable {
  /// The summary in the coordinator's record.
  case summary(PartitionMapSummary.Flags, coordinator: String)
  /// The coordinator runs without placement, although other members run it.
  case unfitCoordinator(String)
  /// All members with placement have departed.
  case departed([String])

  var findings: [ClusterHealth.Finding] {
    switch self {
    case .departed(let names):
      [
        .init(
          level: .degraded, cause: "No member with placement runs any more.", effect: "Stores are unavailable.",
          remedy: "Start \(ClusterHealthInputs.list(names)).")
      ]
    case .unfitCoordinator(let name):
      [
        .init(
          level: .degraded, cause: "The coordinator \(name) runs without placement.",
          effect: "Partitions are not assigned to members.",
          remedy: "Start each agent with --copies or --not-eligible.")
      ]
    case .summary(let flags, let coordinator):
      Self.texts.filter { flags.contains($0.flag) }.map {
        .init(
          level: $0.flag == .unavailable ? .failing : .degraded, cause: "Some partitions \($0.cause).",
          effect: $0.effect, remedy: "Run \"shoal status\" at \(coordinator).")
      }
    }
  }

  private static let texts: [(flag: PartitionMapSummary.Flags, cause: String, effect: String)] = [
    (.unavailable, "have too few live replicas", "Their keys can be neither read nor written."),
    (
      .restarted, "have restarted without an in-sync replica",
      "Entries may be lost. Deleted keys may be back, and actors may have lost their state."
    ),
    (.incomplete, "lack a replica", "Do not restart a member with placement now."),
  ]
}
