#if Tools
package import Shoal

/// `GET /v1/health`: whether the cluster is healthy, as the reporting member sees it.
package struct HealthReport: Codable, Sendable, Hashable {
  package struct Finding: Codable, Sendable, Hashable {
    package var level: String
    package var cause: String
    package var effect: String
    package var remedy: String
  }

  /// The cluster's health: `well` (healthy), `degraded` or `failing`.
  package var level: String
  /// The state of the cluster in one line, for operators.
  package var summary: String
  /// The problems, worst first; empty when the cluster is healthy.
  package var findings: [Finding]
  /// One pool for each value of the tag `role`; absent without that tag, and before 0.7.
  package var pools: [RolePool]?

  /// The level for people, who read `healthy` where JSON has `well`.
  package var levelTitle: String { level == "well" ? "healthy" : level }

  package init(_ health: ClusterHealth, pools: [RolePool] = []) {
    self.pools = pools.isEmpty ? nil : pools
    (level, summary) = (health.level.name, health.summary)
    findings = health.findings.map {
      Finding(level: $0.level.name, cause: $0.cause, effect: $0.effect, remedy: $0.remedy)
    }
  }
}
#endif
