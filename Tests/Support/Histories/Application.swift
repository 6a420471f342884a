import Shoal
import ShoalRecipes
import ShoalStore
import ShoalTesting
import Synchronization

/// What each member does from its start to its end: it writes, takes a lock, and compares its health with its calls.
struct Application: Sendable {
  static let store = "s"
  /// How long calls may fail while health is better than `failing`. An owner that is cut off keeps its keys for 15 s.
  private static let healthPatience = Duration.seconds(20)

  let machine: Int
  let mesh: Mesh
  let cluster: TestCluster
  let ledger: Ledger
  /// Returns since when store calls have failed for this member; nil while they work.
  let failingSince: @Sendable () -> Duration?

  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { try? await watchHealth() }
      guard mesh.placement.isEnabled else { return }
      group.addTask { try? await write() }
      group.addTask { try? await lock() }
    }
  }

  /// Writes a new key twice a second, to each partition in turn.
  private func write() async throws {
    var store = mesh.store(Self.store, of: Int.self)
    store.bytes.timeout = .seconds(1)
    var partition = 0
    while mesh.phase != .stopped {
      let (key, start) = (newKey(in: partition), cluster.elapsed)
      let isAcknowledged = (try? await store.set(key, 1)) != nil
      let hasJoined = mesh.clusterUID != nil
      ledger.state.withLock { state in
        if isAcknowledged { state.acknowledged.append(key) }
        guard state.meshes[machine] === mesh, let before = state.writes[machine]?[partition] else { return }
        if hasJoined, !Task.isCancelled { state.joined.insert(machine) }
        state.writes[machine]?[partition] =
          isAcknowledged
          ? .init(succeededAt: start)
          : .init(succeededAt: before.succeededAt, failingSince: before.failingSince ?? cluster.elapsed)
      }
      partition = (partition + 1) % Ledger.partitions
      try await mesh.clock.sleep(for: .milliseconds(500))
    }
  }

  private func newKey(in partition: Int) -> String {
    let map = mesh.placement.map
    return ledger.state.withLock { state in
      repeat { state.nextKey += 1 } while map.partition(of: "\(state.nextKey)", inStore: Self.store) != partition
      return "\(state.nextKey)"
    }
  }

  private func lock() async throws {
    while mesh.phase != .stopped {
      try? await ClusterLock("l", on: mesh).withLock { _ in
        ledger.state.withLock { state in
          if let other = state.lockHolders.min(), state.sharedLock == nil {
            state.sharedLock = "machines \(other) and \(machine) at \(cluster.elapsed)"
          }
          state.lockHolders.insert(machine)
          state.wasLockTaken = true
        }
        defer { ledger.state.withLock { _ = $0.lockHolders.remove(machine) } }
        try await mesh.clock.sleep(for: .seconds(4))
      }
      try await mesh.clock.sleep(for: .seconds(1))
    }
  }

  private func watchHealth() async throws {
    var reportedAt = cluster.elapsed
    while mesh.phase != .stopped {
      let before = cluster.elapsed
      try await mesh.clock.sleep(for: .seconds(2))
      // A member that was paused has had no time to notice anything.
      if cluster.elapsed > before + .seconds(3) { reportedAt = cluster.elapsed }
      guard let since = failingSince() else {
        reportedAt = cluster.elapsed
        continue
      }
      let health = await mesh.askedHealth()
      if health.level == .failing { reportedAt = cluster.elapsed }
      guard cluster.elapsed > max(since, reportedAt) + Self.healthPatience else { continue }
      return ledger.note(Breach(.health, "calls fail since \(since), and \(mesh.myself.name) says: \(health.summary)"))
    }
  }
}
