import PlayedFaults
import Shoal
import ShoalRecipes
import Synchronization
import Testing

/// `ClusterLock` over real nodes.
@Suite(.timeLimit(.minutes(5))) struct LockTests {
  /// The present and the former holders of a lock.
  private final class Holders: Sendable {
    private let state = Mutex<(now: Int, most: Int, tokens: [UInt64], names: [Int])>((0, 0, [], []))

    var most: Int { state.withLock { $0.most } }
    var tokens: [UInt64] { state.withLock { $0.tokens } }
    /// The names of the holders, in the order in which they had the lock.
    var names: [Int] { state.withLock { $0.names } }

    func enter(_ token: UInt64, as name: Int = 0) {
      state.withLock { state in
        state.now += 1
        state.most = max(state.most, state.now)
        state.tokens.append(token)
        state.names.append(name)
      }
    }

    func leave() { state.withLock { $0.now -= 1 } }
  }

  @Test("one task of all members has the lock at a time, each with a higher token, also when a holder has died")
  func lock() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let holders = Holders()
    let dying = ClusterLock("job", on: nodes[2], lease: .seconds(1))
    let (held, isHeld) = AsyncStream.makeStream(of: UInt64.self)
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    let lost = Task {
      try await dying.withLock { token in
        isHeld.yield(token)
        // Waits until the task is cancelled.
        for await _ in work {}
      }
    }
    let first = await held.first { _ in true }
    await nodes[2].shutdown()
    await #expect(throws: LockLostError.self) { try await lost.value }
    let late = await #expect(throws: StoreError.self) { try await dying.withLock { _ in } }
    #expect(late?.code == .stopped)
    worker.finish()
    try await withThrowingTaskGroup { group in
      for number in 0..<10 {
        group.addTask {
          try await ClusterLock("job", on: nodes[number % 2], lease: .seconds(30)).withLock { token in
            holders.enter(token)
            await Task.yield()
            holders.leave()
          }
        }
      }
      try await group.waitForAll()
    }
    let tokens = holders.tokens
    #expect(holders.most == 1)
    #expect(tokens.count == 10 && tokens == tokens.sorted() && Set(tokens).count == 10)
    #expect(tokens[0] > first ?? .max)
    await MeshHarness.shutdown(Array(nodes[..<2]))
  }

  @Test("a task that is cancelled while it has the lock keeps it until it ends, and returns what it has done")
  func cancelledHolder() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let (begun, begin) = AsyncStream.makeStream(of: Void.self)
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    let task = Task {
      try await ClusterLock("job", on: nodes[0]).withLock { _ in
        begin.yield()
        for await _ in work {}
        return Task.isCancelled
      }
    }
    _ = await begun.first { true }
    task.cancel()
    #expect(try await task.value)
    worker.finish()
    await MeshHarness.shutdown(nodes)
  }

  @Test("a task that is cancelled before it has the lock does not run its work, and others get the lock")
  func cancelledBefore() async throws {
    let nodes = try await MeshHarness.storeCluster(1)
    let lock = ClusterLock("job", on: nodes[0])
    let task = Task {
      unsafe withUnsafeCurrentTask { unsafe $0?.cancel() }
      try await lock.withLock { _ in _ = Issue.record("the work runs") }
    }
    await #expect(throws: CancellationError.self) { try await task.value }
    try await lock.withLock { _ in }
    await MeshHarness.shutdown(nodes)
  }

  @Test("a task that is cancelled while it waits for the lock gives up, and those behind it get the lock")
  func cancelledWaiter() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let lock = ClusterLock("job", on: nodes[0])
    let (begun, begin) = AsyncStream.makeStream(of: Void.self)
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    let holder = Task {
      try await lock.withLock { _ in
        begin.yield()
        for await _ in work {}
      }
    }
    _ = await begun.first { true }
    let impatient = [lock, ClusterLock("job", on: nodes[1])].map { lock in Task { try await lock.withLock { _ in } } }
    let patient = Task { try await lock.withLock { _ in true } }
    for task in impatient {
      task.cancel()
      await #expect(throws: CancellationError.self) { try await task.value }
    }
    worker.finish()
    try await holder.value
    #expect(try await patient.value)
    await MeshHarness.shutdown(nodes)
  }

  /// A change returns when all copies have it. A member that stands still delays it until that member counts as dead, which takes longer than the
  /// lease.
  @Test("tasks whose answers come after the end of their lease have the lock one after the other")
  func lateAnswer() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let holders = Holders()
    try await nodes[2].standStill(.process)
    let start = ContinuousClock.now
    try await withThrowingTaskGroup { group in
      for number in 0..<2 {
        group.addTask {
          // Leases run on real time. The second task asks when the first task's lease is over. Each task holds the lock long enough for an overlap to
          // show.
          _ = await nodes[number].waitsFor { ContinuousClock.now >= start + .milliseconds(1_200 * number) }
          try await ClusterLock("job", on: nodes[number], lease: .seconds(1)).withLock { token in
            holders.enter(token)
            defer { holders.leave() }
            let entry = ContinuousClock.now
            _ = await nodes[number].waitsFor { ContinuousClock.now >= entry + .milliseconds(500) }
          }
        }
      }
      try await group.waitForAll()
    }
    #expect(holders.most == 1 && holders.tokens.count == 2)
    await MeshHarness.shutdown(nodes)
  }

  @Test("the task of a member that is cut off ends before another one begins")
  func cutOff() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3) {
      $0.coordination.quorum = .voters(["node-0", "node-1", "node-2"])
    }
    let holders = Holders()
    let (begun, begin) = AsyncStream.makeStream(of: Void.self)
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    defer { worker.finish() }
    let lost = Task {
      try await ClusterLock("job", on: nodes[2], lease: .seconds(4)).withLock { token in
        holders.enter(token)
        defer { holders.leave() }
        begin.yield()
        // Waits until the task is cancelled.
        for await _ in work {}
      }
    }
    _ = await begun.first { true }
    for node in nodes[..<2] { try await node.cutLinks(to: [nodes[2].endpoint]) }
    try await nodes[2].cutLinks(to: Set(nodes[..<2].map(\.endpoint)))
    try await ClusterLock("job", on: nodes[0]).withLock { token in
      holders.enter(token)
      holders.leave()
    }
    #expect(holders.most == 1)
    await #expect(throws: LockLostError.self) { try await lost.value }
    await MeshHarness.shutdown(nodes)
  }

  @Test("a task that was cancelled since its lock was nearly over is told so, also when the store answers after all")
  func lateRenewal() async throws {
    let nodes = try await MeshHarness.storeCluster(2) {
      $0.placement?.partitions = 1
      $0.detection.toleratedFreeze = .seconds(30)
      $0.detection.toleratedPause = .seconds(30)
    }
    let owner = try #require(nodes.first { $0.placement.isOwner(of: "") })
    let holder = try #require(nodes.first { $0.id != owner.id })
    let (work, worker) = AsyncStream.makeStream(of: Void.self)
    defer { worker.finish() }
    await #expect(throws: LockLostError.self) {
      try await ClusterLock("job", on: holder, lease: .seconds(4)).withLock { token in
        try await owner.standStill(.process)
        // Waits until the task is cancelled.
        for await _ in work {}
        try await owner.goOn()
        // Attempts to prolong the lock arrive only now. Their answers come before those of these calls.
        while try await holder.store("locks").get("job")?.version == token {}
        for _ in 0..<10 { _ = try await holder.store("locks").get("job") }
        try Task.checkCancellation()
      }
    }
    await MeshHarness.shutdown(nodes)
  }

  @Test("a lock waits quietly for an entry that cannot be read, as from a member with another serializer")
  func unreadableHolder() async throws {
    let log = LogLines()
    let nodes = try await MeshHarness.storeCluster(1) { $0.logger = log.logger }
    try await nodes[0].store("locks").set("job", [0xFF], expiresAfter: .seconds(2))
    let begun = ContinuousClock.now
    try await ClusterLock("job", on: nodes[0]).withLock { _ in }
    #expect(ContinuousClock.now - begun >= .seconds(1))
    // The owner logs keys that get more than 1,000 calls a second.
    #expect(log.count(with: "locks/job") == 0)
    await MeshHarness.shutdown(nodes)
  }

  @Test("a member that uses a lock again and again lets others have it in between")
  func fairness() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let holders = Holders()
    try await withThrowingTaskGroup { group in
      for (name, node) in nodes.enumerated() {
        group.addTask {
          for _ in 0..<40 {
            try await ClusterLock("job", on: node).withLock { holders.enter($0, as: name) }
          }
        }
      }
      try await group.waitForAll()
    }
    // By then, all three members must have had the lock.
    #expect(Set(holders.names[20..<40]).count == 3)
    await MeshHarness.shutdown(nodes)
  }

  @Test("a lock throws where the members have no more room")
  func full() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3) { $0.placement?.storeMemoryLimit = 100_000 }
    let fill = nodes[0].store("fill")
    var error: StoreError?
    for number in 0..<10_000 where error == nil {
      do throws(StoreError) { try await fill.set("\(number)", []) } catch let refusal { error = refusal }
    }
    #expect(error?.code == .full)
    let refusal = await #expect(throws: StoreError.self) {
      try await ClusterLock("job", on: nodes[0]).withLock { _ in }
    }
    #expect(refusal?.code == .full)
    await MeshHarness.shutdown(nodes)
  }

  @Test("a task returns soon after its work, also when the lock cannot be given back")
  func storeIsAway() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let end = try await ClusterLock("job", on: nodes[0]).withLock { _ in
      for node in nodes[1...] { try await node.standStill(.process) }
      return ContinuousClock.now
    }
    #expect(ContinuousClock.now - end < .seconds(5))
    await MeshHarness.shutdown(nodes)
  }

  @Test("waiting for the end of an entry ends when it is removed, when its life is over, and with the waiting task")
  func waitingForAbsence() async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3)
    let store = nodes[1].store("things", of: Int.self)
    try await store.waitUntilAbsent("a")
    try await store.set("a", 1)
    try await store.set("ab", 1)
    let removal = Task { try await store.waitUntilAbsent("a") }
    try await store.remove("a")
    try await removal.value
    try await store.set("a", 1, expiresAfter: .milliseconds(100))
    try await store.waitUntilAbsent("a")
    let cancelled = Task { try await store.waitUntilAbsent("ab") }
    cancelled.cancel()
    try await cancelled.value
    #expect(try await store.get("ab") != nil)
    await MeshHarness.shutdown(nodes)
  }
}
