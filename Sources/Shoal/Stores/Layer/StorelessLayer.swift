import ShoalCore
import ShoalStore
import Synchronization

/// Stands in for the stores at a member without placement: reports on those of other members. A declared
/// worker passes its calls on to them, and any other member refuses calls.
final class StorelessLayer: StoreDriverProvider {
  let member: EngineDriver
  /// Nil unless the member is a declared worker.
  let worker: WorkerStores?
  private let idle = Mutex<(stores: StoreDriver?, isStopped: Bool)>((nil, false))

  init(_ member: EngineDriver) {
    self.member = member
    worker = member.configuration.coordination.role == .worker ? WorkerStores(member) : nil
  }

  /// A driver without partitions, which refuses all calls. It is created when a program or a client first asks for a
  /// store or the partition map.
  var stores: StoreDriver {
    idle.withLock { idle in
      if let stores = idle.stores { return stores }
      let settings = PlacementConfiguration()
      let view = PlacementView(settings) { [runtime = member.runtime] in runtime.monotonic }
      let stores = StoreDriver(settings, placements: view, setAsideFiles: nil, on: member)
      if idle.isStopped { stores.stop() }
      idle.stores = stores
      return stores
    }
  }

  func serve(_ request: ClientRequest) -> Bool {
    [ClientRequest.store, ClientRequest.placement].contains(request.item.message.name) && stores.serve(request)
  }

  func answer(_ question: PeerQuestion) async -> [UInt8]? {
    if case .writeBack = question { PeerQuestion.encoded(PeerOutcome()) } else { nil }
  }

  func report(to health: inout ClusterHealthInputs) {
    let living = member.members(living: true)
    if let facts = facts(among: living) {
      health.layers.findings += facts.findings
    } else if let other = living.first(where: \.runsPlacement) {
      health.layers.caveat =
        "\(health.name) runs without placement, and does not know the state of keys; ask \(other.name)."
    }
    health.addPlacementDifferences(among: living, term: member.coordinator)
  }

  private func facts(among living: [Member]) -> PlacementHealthInputs? {
    if case let former = formerMembersWithPlacement, !former.isEmpty { return .departed(former) }
    guard let leader = member.coordinator.flatMap({ member.member($0.coordinator) }) else { return nil }
    if leader.lacksPlacement { return living.contains(where: \.runsPlacement) ? .unfitCoordinator(leader.name) : nil }
    return leader.partitions.map { .summary($0.flags, coordinator: leader.name) }
  }

  /// The names of the departed members with placement, if no living member runs it.
  private var formerMembersWithPlacement: [String] {
    let former = member.members(living: false).filter { $0.runsPlacement && $0.leaveReason != .evicted }
    guard !former.isEmpty, case let living = member.members(living: true), living.allSatisfy(\.lacksPlacement) else {
      return []
    }
    return Set(former.map(\.name)).subtracting(living.map(\.name)).sorted()
  }

  var restartRisks: [NodeID: String] {
    member.members(living: true).filter(\.runsPlacement).reduce(into: [:]) { $0[$1.id] = Placement.unknownPartitions }
  }

  var rolloutRisk: String? { formerMembersWithPlacement.isEmpty ? nil : "no member with placement runs any more" }

  var keepsEntries: Bool { member.members(living: true).contains(where: \.runsPlacement) }

  func leave(_ phase: LeavePhase, within limit: Duration) async {
    if phase == .finishWrites { await worker?.finishWrites(within: limit) }
  }

  func stop() {
    worker?.placements.finish()
    idle.withLock { idle in
      idle.isStopped = true
      return idle.stores
    }?.stop()
  }
}
