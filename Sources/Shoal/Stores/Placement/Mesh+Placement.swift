package import ShoalCore
package import ShoalStore

extension Mesh {
  /// Tells which members own and replicate the application's keys; see `MeshConfiguration.placement`.
  public var placement: Placement { Placement(source: storeSource) }

  /// The layer of this member that `StoreLayerSettings` has made.
  private var storeSource: any StoreDriverProvider {
    for layer in layers.configured {
      if let stores = layer as? StoreDriver { return stores }
      if let storeless = layer as? StorelessLayer { return storeless }
    }
    preconditionFailure("every configuration has store settings")
  }

  var stores: StoreDriver { storeSource.stores }

  /// The way in which this member's calls reach the stores.
  var storeAccess: any StoreAccessProvider {
    if let worker = (storeSource as? StorelessLayer)?.worker { worker } else { stores }
  }

  /// What a living member has not handed over yet, as this member sees it.
  package func handover(of member: Member) -> PendingPartitionHandover {
    placement.handover(of: member, hasVote: driver.read { $0.hasVoteToHandOver(member.name) })
  }

  /// The cluster's health, including partitions that this member cannot see because it runs without placement.
  package func askedHealth() async -> ClusterHealth {
    guard case .told(let keys) = await askForPartitions() else { return health }
    var facts = membershipFacts
    facts.add(keys)
    facts.addPlacementDifferences(among: members, term: coordinator)
    for layer in layers.all where !(layer is StorelessLayer) { layer.report(to: &facts) }
    return ClusterHealth(facts)
  }

  /// What a member without placement has found out about the partitions.
  package enum AskedPartitions {
    case told(PartitionFacts)
    /// No asked member has answered.
    case unanswered
  }

  /// Asks up to two members with placement about the partitions; nil if this member knows them, or there are none.
  package func askForPartitions() async -> AskedPartitions? {
    let others = placement.isEnabled ? [] : members.filter(\.runsPlacement)
    for member in (others.filter(\.isAvailable) + others.filter { !$0.isAvailable }).prefix(2) {
      if let keys: PartitionFacts = await ask(.partitions, of: member) { return .told(keys) }
    }
    return others.isEmpty ? nil : .unanswered
  }
}
