public import ShoalCore

/// The coordinator, which members derive from their view without a vote. `docs/guides/COORDINATION.md` lists the guarantees.
extension Mesh {
  /// The coordinator (leader) that this member follows, with its term (`Reign`). Nil while this member knows of none,
  /// and after it has stopped.
  ///
  /// During a handover, this is the previous term for up to two seconds. `isCoordinator` tells whether this member may
  /// act as coordinator.
  public var coordinator: Reign? { driver.coordinator }

  /// Whether this member considers itself the coordinator (leader). With a quorum, no other member coordinates at this
  /// moment. Without one, another member may coordinate on the other side of a network partition (split brain). Work
  /// that takes effect later needs a `fencingToken()`, checked where it takes effect.
  public var isCoordinator: Bool { !hasStopped && coordinates }

  /// The state of this member in leader election, such as standing by or coordinating.
  public var coordinationState: CoordinationState {
    let now = driver.runtime.monotonic
    return hasStopped
      ? .inactive
      : driver.read { $0.isEndingTerm && $0.isCoordinator(at: now) ? .following : $0.coordinationState(at: now) }
  }

  /// The lease that the voters of the quorum grant this member, while it coordinates or tries to. Nil otherwise, and
  /// without a quorum.
  public var lease: LeaseState? {
    let now = driver.runtime.monotonic
    return hasStopped ? nil : driver.read { $0.leaseState(at: now) }
  }

  /// The votes (seats) of the quorum, each with the voter that holds it, as this member knows them. Empty without a
  /// quorum, and until the first members have become voters.
  public var seats: [Seat] { hasStopped ? [] : driver.read { $0.namedVoters } }

  private var coordinates: Bool {
    let now = driver.runtime.monotonic
    return driver.read { $0.isCoordinator(at: now) && !$0.isEndingTerm }
  }

  /// The latest coordinator terms (reigns) that this member has followed, oldest first; at most 64.
  public var reignHistory: [PastReign] { driver.read { $0.reignHistory } }

  /// The rule by which members elect the coordinator. A member with another setting learns it from its cluster.
  public var coordinatorPolicy: CoordinatorPolicy { driver.read { $0.policy } }

  /// The members whose votes a coordinator needs. A member with another setting, or none, learns the quorum from its
  /// cluster.
  public var quorum: Quorum { driver.read { $0.quorum } }

  private var hasStopped: Bool { phase == .stopped }
}
