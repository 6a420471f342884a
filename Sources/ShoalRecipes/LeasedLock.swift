package import Shoal

/// A cluster lock for a program outside of the cluster, which asks any member for it, and renews it by itself.
///
/// The member that is asked remembers nothing: the token is enough to renew or release the lock at any other member. A
/// program that vanishes loses the lock when its lease ends. `ClusterLock` of the same name is the same lock.
///
/// The cluster needs a quorum. Without one, both sides of a network partition can hold the lock.
package struct LeasedLock: Sendable {
  /// What a program is told when it gets or keeps the lock.
  package struct Grant: Sendable {
    /// The holder's fencing token: a number that is higher than those of all holders before. It does not change when
    /// the lock is renewed.
    package let token: UInt64
    /// How long the program may work if it does not renew the lock. A tenth of the lease later, others can take the
    /// lock.
    package let timeLeft: Duration

    fileprivate init(_ token: UInt64, until end: MeshClock.Instant, by clock: MeshClock) {
      self.token = token
      timeLeft = max(.zero, end - clock.now)
    }
  }

  private let entry: LockEntry
  private let queue: WaitQueue
  private let member: String
  private var clock: MeshClock { entry.clock }

  package init(_ name: String, on mesh: Mesh) {
    entry = LockEntry(name, on: mesh)
    queue = WaitQueue(name, on: mesh)
    member = mesh.memberName
  }

  /// Takes the lock, or waits until it is free. When the calling task is cancelled, the lock is not kept.
  ///
  /// Callers that wait at one member get the lock in the order in which they asked. A caller that times out in the
  /// queue still tries once, so that it can tell a held lock from a store that cannot be reached.
  ///
  /// - Parameters:
  ///   - wait: longest wait for other holders. Zero: tries once, without queueing.
  ///   - description: what operators see of the holder; without control characters.
  /// - Returns: nil when others had the lock all the time.
  /// - Throws: `StoreError` when the store could not be reached or is full; `CancellationError`.
  package func take(for lease: Duration, waiting wait: Duration, as description: String? = nil) async throws -> Grant? {
    let (start, end) = (entry.meters.now, clock.now + wait)
    let turn = wait > .zero ? try await queue.waitForTurn(atMost: (wait, clock)) : nil
    defer { turn?.end() }
    let holder = LockHolder.client(on: clock, from: LockOrigin(member: member, description: description))
    let work = clock.runtime.throwingTask { try await entry.take(for: holder, lease: lease) }
    let limit = clock.runtime.task { if (try? await clock.sleep(until: end)) != nil { work.cancel() } }
    defer { limit.cancel() }
    let result = await withTaskCancellationHandler {
      await work.result
    } onCancel: {
      work.cancel()
    }
    if !Task.isCancelled, case .success(let hold) = result {
      entry.meters.note(.lock, since: start)
      return Grant(hold.token, until: hold.end, by: clock)
    }
    // The lock may have been taken although the answer was lost, so it is released.
    clock.runtime.task { _ = try? await entry.remove(for: holder, within: lease) }
    try Task.checkCancellation()
    if case .failure(let error as StoreError) = result {
      entry.meters.note(.failed, of: .lock)
      throw error
    }
    entry.meters.note(.held, of: .lock)
    return nil
  }

  /// Renews the lock: the holder's lease begins anew.
  ///
  /// - Returns: nil when the holder has lost the lock.
  package func prolong(_ token: UInt64, by lease: Duration) async throws(StoreError) -> Grant? {
    let end = try await entry.prolong(for: .client(with: token), by: lease)
    if end == nil { entry.meters.note(.lost, of: .lock) }
    return end.map { Grant(token, until: $0, by: clock) }
  }

  /// Releases the lock.
  ///
  /// - Returns: whether the holder had it until now.
  package func release(_ token: UInt64) async throws(StoreError) -> Bool {
    guard try await entry.remove(for: .client(with: token)) else { return false }
    clock.runtime.task { try? await entry.removeNote(of: token) }
    return true
  }
}
