import ShoalCore
import ShoalStore
import Synchronization

/// The stores of a declared worker without placement. Servers make its calls, as they do for a client.
///
/// The worker holds no data, and sends nothing before its first call. It keeps to one server, so it needs one connection.
final class WorkerStores: HelpedProcess {
  let placements: PlacementView
  let partitionMapAge: PartitionMapCacheAge
  let failedCalls: RecentlyFailedPeers
  let directOwners = ReachableKeyOwners()
  let unreadableEntries = UnreadableEntries()
  let clusterClock: ClusterClock
  let clientSettings = ClientConfiguration()
  private let member: EngineDriver
  /// The number of writes that wait for their outcome.
  private let openWrites = Atomic(0)

  init(_ member: EngineDriver) {
    let runtime = member.runtime
    self.member = member
    placements = PlacementView(PlacementConfiguration()) { runtime.monotonic }
    partitionMapAge = PartitionMapCacheAge(clock: runtime.clock)
    failedCalls = RecentlyFailedPeers(runtime)
    clusterClock = ClusterClock(reporter: member.reporter, gate: member.gate)
  }

  var nodeID: NodeID { member.identity.id }
  var gate: MessageGate { member.gate }
  var reporter: Reporter { member.reporter }
  var messageLimit: Int { member.configuration.messaging.messageLimit }
  var otherMembers: [Member] { member.members(living: true).filter { $0.id != nodeID } }
  var stopReason: String { "\(member.identity.name) has stopped; ask another member" }

  func call(
    _ operation: StoreOperation, on key: String, partition: Int?, of store: String, timeout: Duration
  ) async throws(StoreError) -> StoreOutcome {
    let writes = operation.isChange ? 1 : 0
    openWrites.add(writes, ordering: .relaxed)
    defer { openWrites.subtract(writes, ordering: .relaxed) }
    return try await callHelper(operation, on: key, partition: partition, of: store, timeout: timeout)
  }

  func helper(besides unable: Set<NodeID>, preferring preferred: NodeID?, needsPlacement: Bool) throws(MessageError)
    -> Member?
  {
    guard !placements.isFinished else { throw .stopped }
    let servers = member.members(living: true).filter { $0.runsPlacement && !unable.contains($0.id) }
    guard !servers.isEmpty || mayFindServer else {
      throw MessageError(
        .noHandler, "no member has stores; set placement.storeMemoryLimit (--store-limit) at the servers")
    }
    let answering = servers.filter { !$0.isSilent && !$0.flags.contains(.leaving) }
    return failedCalls.pick(.hash("\(nodeID)"), from: answering, with: failedCalls.dice(by: gate)) ?? servers.first
  }

  /// Whether a member with placement may still appear: this worker does not know its cluster yet, or one has departed.
  private var mayFindServer: Bool {
    let knowsCluster = member.read { $0.phase == .admitted && !$0.isFetchingMembers }
    return !knowsCluster || member.members(living: false).contains(where: \.runsPlacement)
  }

  /// Returns when no write waits for its outcome, or after `limit`.
  func finishWrites(within limit: Duration) async {
    let end = clock.now + limit
    while openWrites.load(ordering: .relaxed) > 0, clock.now < end {
      guard (try? await clock.sleep(for: .milliseconds(10))) != nil else { return }
    }
  }
}
