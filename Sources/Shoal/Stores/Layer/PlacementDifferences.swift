import ShoalCore
import ShoalStore

extension ClusterHealthInputs {
  /// Reports the members whose settings of placement differ from the coordinator's, and the workers that have placement.
  mutating func addPlacementDifferences(among living: [Member], term: Reign?) {
    layers.workersWithReplicas = living.filter { $0.quorumRole == .worker && $0.placementWeight > 0 }.map(\.name)
    let coordinator = living.first { $0.id == term?.coordinator }
    guard let applied = coordinator?.record.placementSettings.map(SharedPlacementSettings.init(raw:)) else { return }
    var names: [String: [String]] = [:]
    for member in living {
      let settings = member.record.placementSettings.map(SharedPlacementSettings.init(raw:))
      for setting in settings?.differences(from: applied) ?? [] { names[setting, default: []].append(member.name) }
    }
    layers.findings += names.sorted { $0.key < $1.key }.map { setting, names in
      ClusterHealth.Finding(
        level: .degraded, cause: "The setting \(setting) of \(Self.list(names.sorted())) differs from the cluster's.",
        effect: "Keys are placed by the settings of the coordinator, \(coordinator?.name ?? "").",
        remedy: Self.settingsRemedy)
    }
  }
}
