#if Tools
package import Shoal

/// Partitions that move to other members: a part of the events `rebalancing` and `rebalancing ended`.
package struct RebalancingReport: Codable, Sendable, Hashable {
  /// A member whose change is the reason why partitions move.
  package struct Cause: Codable, Sendable, Hashable {
    package var name: String
    /// `joined`, `returned`, `left`, `died`, `silent` or `drained`.
    package var change: String

    package init(name: String, change: String) { (self.name, self.change) = (name, change) }
  }

  package var causes: [Cause]
  package var partitions: Int
  /// How long the partitions took to move; nil while they still move.
  package var seconds: Double?

  package init(_ rebalancing: PlacementMap.Rebalancing) {
    causes = rebalancing.causes.map { Cause(name: $0.name, change: $0.change.rawValue) }
    partitions = rebalancing.partitions
    seconds = rebalancing.duration.map { $0 / .seconds(1) }
  }
}
#endif
