public import Shoal
import Synchronization

/// A cluster lock was lost while its task still worked; the task was cancelled.
public struct LockLostError: Error, CustomStringConvertible {
  /// The lock's name.
  public let name: String

  public var description: String {
    "the lock \(name) was lost: this process was paused for longer than the lease, or the store could not be reached"
  }
}

/// A distributed lock: one task in the whole cluster holds it at a time.
///
/// ```swift
/// configuration.coordination.quorum = .expectedSize(3)             // before the node starts, on all members
/// let lock = ClusterLock("nightly-report", on: mesh)
/// try await lock.withLock { token in try await writeReport(fencedBy: token) }
/// ```
/// The lock holder has an entry in a store, and renews the entry's TTL while it works. When the holder dies, the entry
/// expires, and another task can begin. When the holder cannot renew the entry, its task is cancelled a tenth of
/// `lease` before other tasks can begin.
///
/// The cluster needs a quorum. Without one, both sides of a network partition can hold the lock, and each member logs a
/// warning when it first takes a lock.
///
/// Tasks of one member get the lock in the order in which they ask. After each of these tasks, other members get their
/// turn first. The lock is not reentrant: a task that has it and asks for it again gets a `StoreError`.
///
/// A process that is paused for longer than `lease` loses the lock unnoticed. When it runs again, its task is
/// cancelled, but may act once more before that. Pass the fencing token to the resource that the lock protects, and
/// refuse lower tokens there.
///
/// A task that the holder has started does not share the lock, and waits like any other. If the holder awaits that
/// task, both wait for ever, so the task logs a warning after one lease.
public struct ClusterLock: Sendable {
  private let name: String
  private let lease: Duration
  private let entry: LockEntry
  private let queue: WaitQueue
  private let member: String
  private var clock: MeshClock { entry.clock }

  /// The locks under which each running body works.
  private static let held = Mutex<[TaskIdentity: Set<WaitQueue>]>([:])
  /// The locks that were held when the current task was started.
  @TaskLocal private static var inherited: Set<WaitQueue> = []

  /// Describes a lock, without taking it.
  ///
  /// - Parameters:
  ///   - name: tasks with equal names exclude each other; up to 512 bytes.
  ///   - mesh: a member of a cluster with stores and a quorum.
  ///   - lease: how long others wait after the holder has died. Default 10 s, at least 1 s.
  public init(_ name: String, on mesh: Mesh, lease: Duration = .seconds(10)) {
    self.name = name
    self.lease = max(.seconds(1), lease)
    entry = LockEntry(name, on: mesh)
    queue = WaitQueue(name, on: mesh)
    member = mesh.memberName
  }

  /// Waits for the lock, runs `body`, and releases the lock.
  ///
  /// When the calling task is cancelled, so is `body`, but the lock is kept until `body` ends.
  ///
  /// - Parameter body: the work to do. It gets a fencing token that is higher than those of all earlier lock holders,
  ///   and is cancelled when the lock is lost.
  /// - Returns: what `body` returns.
  /// - Throws: what `body` throws; `LockLostError`; `StoreError` where there are no stores or they are full, or the
  ///   node has stopped; `CancellationError`. While the store cannot be reached the call waits, and the log says so.
  public func withLock<Result: Sendable>(
    _ body: @Sendable @escaping (_ token: UInt64) async throws -> Result
  ) async throws -> Result {
    let outer = Self.held.withLock { $0[.current] } ?? []
    guard !outer.contains(queue) else {
      throw StoreError(
        .invalidInput, "this task holds the lock \(name) already, and would wait for itself; take it once")
    }
    let start = entry.meters.now
    let turn = try await waitForTurn()
    let holder = LockHolder.task(on: clock, of: member)
    let claim: Claim
    do {
      claim = Claim(try await entry.take(for: holder, lease: lease), clock: clock)
      try Task.checkCancellation()
    } catch {
      // The lock may have been taken although the answer was lost, so it is released.
      clock.runtime.task { await giveBack(from: holder, turn) }
      try Task.checkCancellation()
      entry.meters.note(.failed, of: .lock)
      throw error
    }
    entry.meters.note(.lock, since: start)
    let work = clock.runtime.throwingTask {
      Self.held.withLock { $0[.current] = outer.union([queue]) }
      defer { Self.held.withLock { $0[.current] = nil } }
      return try await Self.$inherited.withValue(Self.inherited.union([queue])) { try await body(claim.token) }
    }
    let keeper = clock.runtime.task {
      await keep(claim, for: holder)
      work.cancel()
    }
    let result = await withTaskCancellationHandler {
      await work.result
    } onCancel: {
      work.cancel()
    }
    keeper.cancel()
    let isLost = claim.rest <= .zero
    if isLost { entry.meters.note(.lost, of: .lock) }
    await giveBack(from: holder, turn)
    guard !isLost else { throw LockLostError(name: name) }
    return try result.get()
  }

  // MARK: Taking, keeping and releasing the lock

  /// Waits until the earlier tasks of this member have had the lock. The holder may wait for a task that it has started,
  /// so a long wait of such a task is logged.
  private func waitForTurn() async throws -> WaitQueue.Turn {
    guard Self.inherited.contains(queue) else { return try await queue.waitForTurn() }
    let warning = clock.runtime.throwingTask {
      try await clock.sleep(for: lease)
      entry.entries.bytes.complain(
        "a task started inside withLock waits for the same lock", key: name,
        reason: "this is a deadlock if the holder waits for the task")
    }
    defer { warning.cancel() }
    return try await queue.waitForTurn()
  }

  /// Renews the lock periodically. Returns when the lock is lost, because the store was out of reach for too long.
  private func keep(_ claim: Claim, for holder: LockHolder) async {
    while claim.rest > .zero {
      guard (try? await clock.sleep(for: min(lease / 4, claim.rest))) != nil else { return }
      // Does not wait for the answer of the store, since the lock may be lost before the answer comes.
      clock.runtime.task { await prolong(claim, for: holder) }
    }
  }

  private func prolong(_ claim: Claim, for holder: LockHolder) async {
    do throws(StoreError) {
      guard let end = try await entry.prolong(for: holder, by: lease) else { return claim.end() }
      claim.prolong(until: end)
    } catch {}  // The next attempt may succeed in time.
  }

  /// Releases the lock. If the store cannot be reached, this returns soon and goes on in the background.
  private func giveBack(from holder: LockHolder, _ turn: WaitQueue.Turn) async {
    let begun = clock.now
    let isDone = (try? await entry.remove(for: holder, within: .milliseconds(500))) != nil
    // Other members need time to hear that the lock is free, and to ask for it: about twice as long as it took to
    // release the lock.
    let pause = max(.milliseconds(5), (clock.now - begun) * 2)
    clock.runtime.task {
      try? await clock.sleep(for: pause)
      turn.end()
      if !isDone { _ = try? await entry.remove(for: holder, within: lease) }
    }
  }
}

/// The token of a lock that a task holds, and the time until which the task certainly holds the lock.
private final class Claim: Sendable {
  let token: UInt64
  private let clock: MeshClock
  private let limit: Mutex<MeshClock.Instant>

  init(_ hold: LockEntry.Hold, clock: MeshClock) {
    self.clock = clock
    token = hold.token
    limit = Mutex(hold.end)
  }

  /// Time left for which the lock certainly belongs to this holder.
  var rest: Duration { limit.withLock { $0 } - clock.now }

  /// Extends the time for which the task holds the lock. An older answer of the store that arrives late does not
  /// shorten it. An answer that arrives when the time is over changes nothing, because the task was cancelled then.
  func prolong(until limit: MeshClock.Instant) {
    self.limit.withLock { if $0 > clock.now { $0 = max($0, limit) } }
  }

  func end() { limit.withLock { $0 = clock.now } }
}
