#if Tools
import Shoal
import ShoalRecipes
import Synchronization

/// Cluster locks, for programs in any language.
///
/// The agent keeps nothing about a lock. A client that knows the token can go on at any agent of the cluster.
package final class LockAPIService: Sendable {
  /// Lease of a lock when the client names none.
  private static let standardLease = Duration.seconds(10)
  /// Shortest and longest lease of a lock, in seconds. Others are refused.
  package static let leases = 1...86_400
  /// Bytes that are kept of a holder's description.
  private static let holderLimit = 200

  private let mesh: Mesh
  /// Whether a holder was told that the cluster has no quorum. Only the first is told, so that cron sends one mail.
  private let hasWarned = Atomic(false)

  init(mesh: Mesh) { self.mesh = mesh }

  /// Takes a lock, or waits until it is free. When the calling task is cancelled, the lock is not kept.
  ///
  /// - Parameter holder: what operators see of the client. It is cut to `holderLimit`.
  /// - Throws: `AdminFailure` when others had the lock all the time; `StoreError`; `CancellationError`.
  package func take(_ name: String, for lease: Duration?, waiting wait: Duration, as holder: String? = nil) async throws
    -> LockReport
  {
    let holder = holder.map { TerminalText.line(TerminalText.beginning(of: Array($0.utf8), limit: Self.holderLimit)) }
    guard let grant = try await lock(name).take(for: lease ?? Self.standardLease, waiting: wait, as: holder) else {
      throw AdminFailure(.locked, "The lock \(name) is held by another client.")
    }
    var report = LockReport(grant)
    // A cluster of one member cannot be partitioned.
    if mesh.store("locks").lacksQuorum, !hasWarned.load(ordering: .relaxed), mesh.members.count > 1,
      !hasWarned.exchange(true, ordering: .relaxed)
    {
      report.warning =
        "This cluster has no quorum, so both sides of a network partition can hold a lock. "
        + "Start all agents with --expected-size or --voter."
    }
    return report
  }

  /// Renews a lock: the holder's lease starts again.
  ///
  /// - Throws: `AdminFailure` when the holder has lost the lock; `StoreError`.
  package func prolong(_ name: String, _ token: UInt64, by lease: Duration?) async throws -> LockReport {
    guard let grant = try await lock(name).prolong(token, by: lease ?? Self.standardLease) else {
      throw lost(name, token)
    }
    return LockReport(grant)
  }

  /// Releases a lock.
  ///
  /// - Throws: `AdminFailure` when the holder has lost the lock before; `StoreError`.
  package func release(_ name: String, _ token: UInt64) async throws {
    guard try await lock(name).release(token) else { throw lost(name, token) }
  }

  func list() async throws -> LockListReport {
    try mesh.requireJoined()
    return LockListReport(locks: try await LockStatus.all(on: mesh).map(HeldLockReport.init))
  }

  /// - Throws: `AdminFailure` when the lock is free; `StoreError`.
  func status(of name: String) async throws -> HeldLockReport {
    try mesh.requireJoined()
    guard let lock = try await LockStatus.named(name, on: mesh) else {
      throw AdminFailure(.notFound, "The lock \(name) is free.")
    }
    return HeldLockReport(lock)
  }

  private func lock(_ name: String) throws(AdminFailure) -> LeasedLock {
    try mesh.requireJoined()
    return LeasedLock(name, on: mesh)
  }

  private func lost(_ name: String, _ token: UInt64) -> AdminFailure {
    AdminFailure(
      .refused,
      "The client with fencing token \(token) no longer holds the lock \(name); others may have acquired it since."
    )
  }
}
#endif
