/// A coordinator's term: the period in which one member is the coordinator (leader). Of two terms, the later one has
/// the higher epoch.
public struct Reign: Sendable, Hashable {
  /// Number of the term, which rises with each new coordinator. It is above every epoch that the coordinator knew, and
  /// at least the milliseconds since 1970 when it took over.
  public let epoch: UInt64
  /// The member that coordinates.
  public let coordinator: NodeID
  /// The coordinator's name.
  public let name: String
  /// Reason why the coordinator took over.
  public let reason: ReignReason

  package init(epoch: UInt64, coordinator: NodeID, name: String, reason: ReignReason) {
    self.epoch = epoch
    self.coordinator = coordinator
    self.name = name
    self.reason = reason
  }
}

extension Reign {
  /// The highest epoch that a coordinator takes from its clock.
  package static let highestClockEpoch = CoordinatorCandidateIndex.clockLimit
}
