/// The result of an `Election` at the member that has won it.
public struct Mandate: Sendable, Hashable {
  /// The number of the term. No two members may get the same epoch, and a later winner must get a higher one.
  public var epoch: UInt64
  /// The end of the member's lease, by `ComponentContext.now`; nil for no end. Afterwards the member gets no fencing
  /// tokens, even if its process was paused and the strategy has not run since.
  public var validUntil: Duration?

  /// Creates a mandate.
  public init(epoch: UInt64, validUntil: Duration? = nil) { (self.epoch, self.validUntil) = (epoch, validUntil) }
}

/// What a member asks of its `Election`.
public struct Candidacy: Sendable, Hashable {
  /// Whether the member would coordinate. False while it is not eligible, is drained or has stepped down. Its mandate
  /// is then ignored, and the strategy should elect another member.
  public let isWilling: Bool
  /// The lowest epoch that the member needs. It rises above the member's own epoch when it hears of a higher one, and
  /// after `Mesh.elect()`. A winner should then get a new epoch.
  public let lowestEpoch: UInt64
}

/// The members that have the coordinator's latest partition map on their disks.
package enum MapHolders: Equatable, Sendable {
  /// Votes do not depend on a map: there is no placement, or too few living voters have it to agree on a map.
  case unneeded
  /// Empty until the coordinator has found the map of the earlier terms, and has made its own.
  case only(Set<NodeID>)
}

/// What a component asks of the membership engine.
package enum ComponentRequest: Sendable {
  case probe(NodeID)
  /// Tests this member's own network against these witnesses; see `NetworkProof`.
  case proveNetwork([NodeID])
  case rejoin
  case coordinate(Mandate?)
  case summarize(PartitionMapSummary?)
  case noteMapHolders(MapHolders)
}
