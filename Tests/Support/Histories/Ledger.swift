import Shoal
import Synchronization

/// A promise that Shoal has broken in a history.
package struct Breach: Error, Sendable, CustomStringConvertible {
  package enum Promise: String, CaseIterable, Sendable {
    case durability = "one lost disk loses no acknowledged write"
    case reportedLoss = "any loss is reported"
    case noFalseAlarm = "no loss or outage is reported without cause"
    case oneCoordinator = "no two members coordinate at once"
    case oneLockHolder = "no two members hold one lock at once"
    case service = "a connected majority of the servers serves"
    case health = "health is failing where store calls keep failing"
    case safeRestart = "a restart that is called safe does not stop the stores"
    case margin = "the cluster survives the failure that it claims to tolerate"
    case poolNotEmpty = "a pool is not empty while its services work, unless it was drained or its hold has ended"
    case poolBehindFirewall = "a load balancer that is cut off keeps its backends"
    case rightBackends = "a settled pool has the healthy members, and none that is drained, evicted or long gone"
    case ownedShards = "each shard has one owner"
    case poolHealth = "health is degraded exactly when a pool has no healthy member"
    case lastBackend = "only the restart of the last healthy backend is unsafe"
    case playable = "the history can be played"
  }

  package let promise: Promise
  package let detail: String

  init(_ promise: Promise, _ detail: String) { (self.promise, self.detail) = (promise, detail) }

  package var description: String { "broken: \(promise.rawValue): \(detail)" }
}

/// What the applications of all members have seen in one history. Machines are known by their numbers in the `Site`.
final class Ledger: Sendable {
  /// The outcomes of one member's writes to one partition.
  struct Writes {
    /// When the latest acknowledged write began.
    var succeededAt: Duration?
    /// When the first write began that has failed since then.
    var failingSince: Duration?
  }

  struct State {
    /// The latest process of each machine whose start has returned.
    var meshes: [Int: Mesh] = [:]
    var writes: [Int: [Writes]] = [:]
    /// The servers whose present disks have the cluster's UID.
    var joined: Set<Int> = []
    var acknowledged: [String] = []
    var nextKey = 0
    var lockHolders: Set<Int> = []
    var wasLockTaken = false
    /// The first time that two members held the lock. A lost partition can cause that, so it is judged at the end.
    var sharedLock: String?
    var breach: Breach?
  }

  static let partitions = 4

  let state = Mutex(State())

  /// The member of a machine, unless it has stopped.
  func mesh(_ machine: Int) -> Mesh? {
    state.withLock { $0.meshes[machine] }.flatMap { $0.phase == .stopped ? nil : $0 }
  }

  func note(_ breach: Breach) { state.withLock { $0.breach = $0.breach ?? breach } }

  /// Whether each partition has acknowledged a write that a machine began at this time or later.
  func hasWritten(_ machine: Int, since time: Duration) -> Bool {
    state.withLock { $0.writes[machine]?.allSatisfy { $0.succeededAt.map { $0 >= time } ?? false } ?? false }
  }

  /// Since when all writes of a machine to some partition have failed; nil if each partition took its latest write.
  func failingSince(_ machine: Int) -> Duration? {
    state.withLock { $0.writes[machine]?.compactMap(\.failingSince).min() }
  }

  /// Forgets the outcomes and the lock of a process that begins, ends or pauses. No lock can stop a paused holder.
  func reset(_ machine: Int) {
    state.withLock { state in
      state.writes[machine] = Array(repeating: Writes(), count: Self.partitions)
      state.lockHolders.remove(machine)
    }
  }
}
