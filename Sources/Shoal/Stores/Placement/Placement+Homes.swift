import ShoalCore
import ShoalStore

/// Finds problems with the homes of stores: regions with too few members, and settings that the cluster does not follow.
extension Placement {
  func homeFindings(among living: [Member]) -> [ClusterHealth.Finding] {
    let map = map
    guard let configuration = stores?.configuration, map.version.epoch > 0 else { return [] }
    let name = driver.identity.name
    var findings: [ClusterHealth.Finding] = []
    for home in Set(map.groups(sharedHome: configuration.home).compactMap(\.home)).sorted(by: { "\($0)" < "\($1)" }) {
      let count = living.count { $0.placementWeight > 0 && $0.region == home.region }
      guard count < (home.isBound ? map.copies : 1) else { continue }
      let stopsWrites = home.isBound && configuration.hasStores && count < min(2, map.copies)
      let regions = Set(living.filter { !$0.lacksPlacement }.compactMap(\.region)).sorted().prefix(8).joined(
        separator: ", ")
      findings.append(
        ClusterHealth.Finding(
          level: stopsWrites ? .failing : .degraded,
          cause:
            "The region \(home.region) is the home region of some keys, but has only \(count) \(count == 1 ? "member" : "members") for them.",
          effect: !home.isBound
            ? "Other regions own them." : stopsWrites ? "They cannot be written." : "They are under-replicated.",
          remedy: "Start servers with the tag region=\(home.region), or correct the home; the servers' regions are: "
            + "\(regions.isEmpty ? "none" : regions)."))
    }
    if !map.homes.hasRules(of: StoreHomeRegions(configuration)) {
      findings.append(
        ClusterHealth.Finding(
          level: .degraded,
          cause: "\(name) has different store homes (regions of stores) than its cluster was created with.",
          effect:
            "The cluster's setting applies, and \(name) rejects requests for stores that only its own setting pins to a region.",
          remedy: "Set --store-home to the homes that \"shoal placement\" prints."))
    }
    guard case .bound(let region) = configuration.home, findings.isEmpty, map.partitions.allSatisfy(\.moves.isEmpty)
    else { return findings }
    let outside = Set(living.filter { $0.region != region }.map(\.id))
    let strays = map.partitions[..<map.sharedCount].count { !outside.isDisjoint(with: $0.holders) }
    guard strays > 0 else { return [] }
    return [
      ClusterHealth.Finding(
        level: .degraded,
        cause: "\(name) pins keys to the region \(region), but \(strays) partitions have replicas elsewhere.",
        effect: "The coordinator's setting applies.", remedy: "Give all members the same --shared-home.")
    ]
  }
}
