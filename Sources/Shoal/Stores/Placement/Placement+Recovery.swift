import NIOCore
import ShoalCore
import ShoalStore

/// What an operator can do when entries of stores are lost, or wait for members that will not return.
extension Placement {
  /// Acknowledges that partitions have restarted without some of their entries. `Mesh.health` and the metric
  /// `shoal_partitions_restarted` report such partitions until then. Returns when the cluster has recorded the
  /// acknowledgement.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` when no coordinator has done so within 10 s.
  public func acknowledgeLosses() async throws(MeshError) {
    let version = map.version
    try await ask("recorded the acknowledgement") {
      $0.acknowledgeLosses(upTo: version, in: &$1)
    } until: {
      $0.unacknowledgedLosses.isEmpty || $0.acknowledged >= version
    }
  }

  /// Lets partitions that wait for absent members go on without them. **Writes that only these members have are lost.**
  /// If such a member returns later, it sets its entries aside. Returns when no partition waits any more.
  ///
  /// - Throws: `MeshError` with code `.operationRefused` when partitions still wait after 30 s.
  public func giveUpAbsentMembers() async throws(MeshError) {
    // A member that has just gone may answer reads for some seconds more, and its partitions restart only then.
    try await ask("restarted all partitions", within: .seconds(30)) {
      $0.giveUpAbsentMembers(in: &$1)
    } until: { [self] map in
      keyFacts?.lost == 0 && map.version.epoch >= coordinator?.epoch ?? .max
    }
  }

  private var coordinator: Reign? { driver.coordinator }

  /// Repeats a request to the coordinator until the partition map shows its effect.
  private func ask(
    _ effect: String, within limit: Duration = .seconds(10),
    _ request: @escaping @Sendable (inout PlacementComponent, inout ComponentContext) -> Void,
    until isDone: (PlacementMap) -> Bool
  ) async throws(MeshError) {
    guard isEnabled else {
      throw MeshError(.operationRefused, "\(driver.identity.name) runs without placement (--copies)")
    }
    guard coordinator != nil else {
      throw MeshError(.operationRefused, "there is no coordinator; run \"shoal status\"")
    }
    let clock = driver.runtime.clock
    let end = clock.now + limit
    while !isDone(map) {
      driver.eventLoop.execute { [driver] in _ = driver.withComponent(PlacementComponent.self, request) }
      guard clock.now < end, (try? await clock.sleep(for: .milliseconds(100))) != nil else {
        throw MeshError(
          .operationRefused, "no coordinator has \(effect); it needs a quorum, and must run Shoal 0.4 or later")
      }
    }
  }

  /// Paths of the files with entries that this member has set aside.
  package var setAsideFiles: [String] { stores?.setAsideFiles?.paths ?? [] }

  /// The path of this member's rollback file; nil if it has none.
  package var rollbackFile: String? { stores?.setAsideFiles.flatMap { $0.hasRollbackFile ? $0.rollbackPath : nil } }
}
