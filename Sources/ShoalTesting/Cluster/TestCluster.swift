import Foundation
public import Shoal
import ShoalCore
import Synchronization

/// Runs real members in virtual time, on a network and on disks in memory.
///
/// ```swift
/// try await TestCluster.run(members: 5, seed: 7) { cluster in
///   try await cluster[0].store("orders", of: Order.self).set("7", order)
///   cluster.partition([0, 1], from: [2, 3, 4])
///   try await cluster.run(for: .seconds(30))
///   cluster.heal()
///   try await cluster.restart(2)
/// }
/// ```
/// All tasks of a cluster share one thread, and time jumps when all of them wait. So the same random seed gives the
/// same run, as long as the test and its service start tasks only by `task(_:)`, `task(on:_:)`, `async let` and task
/// groups, and take their time from `mesh.clock`. `docs/guides/TESTING.md` lists what falls outside of that.
public final class TestCluster: Sendable {
  /// The reason why a test cluster has failed its test.
  public struct Failure: Error, Sendable, CustomStringConvertible {
    public let description: String
  }

  struct State {
    var machines: [TestMachine] = []
    /// The name of each process that was ever started, by the scheduler's number.
    var processNames: [Int: String] = [:]
    var random: PRNG
    /// The first misuse of the cluster, or error of a service. It fails the test.
    var failure: (any Error)?
    /// How long the test may still wait, besides the time that it lets pass on purpose.
    var deadline: MeshClock.Instant
  }

  /// The random seed, which determines all random choices.
  public let seed: UInt64
  let network: MemoryNetwork
  let key: ClusterKey
  let history: TestClusterTimeline
  let state: Mutex<State>
  let scheduler = VirtualTimeScheduler()
  let configure: @Sendable (inout MeshConfiguration) -> Void
  let service: (@Sendable (Mesh) async throws -> Void)?
  /// Runs the test itself. It is never paused.
  let test: TestProcess
  private let start: MeshClock.Instant

  /// Most log lines in the report of a failure.
  private static let reportedLogs = 150

  private init(
    seed: UInt64, topology: Topology?, timeLimit: Duration,
    configure: @escaping @Sendable (inout MeshConfiguration) -> Void,
    service: (@Sendable (Mesh) async throws -> Void)?
  ) throws {
    var random = PRNG(seed: seed)
    (self.seed, self.configure, self.service) = (seed, configure, service)
    key = try ClusterKey(bytes: (0..<32).map { _ in UInt8(truncatingIfNeeded: random.next()) })
    network = MemoryNetwork(seed: random.next(), topology: topology)
    history = TestClusterTimeline(scheduler)
    test = TestProcess("test", disk: MemoryDisk(), seed: random.next(), on: scheduler)
    start = test.runtime.clock.now
    state = Mutex(State(random: random, deadline: start + timeLimit))
  }

  /// Starts members, runs a test with them, and stops them.
  ///
  /// The members are named `node-0`, `node-1` and so on. They have stores in 16 partitions, a state file and entries on
  /// disk. The test begins when they have settled, or after 30 s if their settings keep them from settling.
  ///
  /// When the test throws, the random seed and the timeline are printed to standard error.
  ///
  /// - Parameters:
  ///   - members: the number of members, 1 to 1,000.
  ///   - topology: the regions and zones of the members, and the latencies between them. Default nil: one data centre.
  ///   - seed: the random seed, which determines all random choices: identities, delays, losses and random faults.
  ///   - timeLimit: how much virtual time the test may spend waiting. The time in `run(for:)`, `wait`, `settle`
  ///     and `injectFaults` does not count.
  ///   - configure: changes the settings of a member before each of its starts. Leave the name as it is. If it binds
  ///     another host, as in production, the member keeps the addresses and seed nodes of the test.
  ///   - service: runs on a member after each of its starts, and is cancelled when the member ends. An error that it
  ///     throws while the member runs fails the test.
  ///   - body: the test.
  /// - Returns: what `body` returns.
  /// - Throws: what `body` or `service` throws; `Failure` after the time limit, when a task spins, and when the test
  ///   has named a member that does not exist.
  @discardableResult
  public static func run<Value: Sendable>(
    members: Int, topology: Topology? = nil, seed: UInt64 = 1, timeLimit: Duration = .seconds(600),
    configure: @escaping @Sendable (inout MeshConfiguration) -> Void = { _ in },
    service: (@Sendable (Mesh) async throws -> Void)? = nil,
    test body: @escaping @Sendable (TestCluster) async throws -> Value
  ) async throws -> Value {
    guard (1...memberLimit).contains(members) else {
      throw Failure(description: "members is \(members), but must be 1 to \(memberLimit)")
    }
    let cluster = try TestCluster(
      seed: seed, topology: topology, timeLimit: timeLimit, configure: configure, service: service)
    let work = cluster.test.runtime.task {
      await cluster.supervise(timeLimit: timeLimit) {
        for _ in 0..<members { try await cluster.addMember() }
        _ = try await cluster.poll(for: .seconds(30)) { cluster.isSettled }
        return try await body(cluster)
      }
    }
    let result = await withTaskCancellationHandler {
      await cluster.outcome(of: work)
    } onCancel: {
      work.cancel()
    }
    if case .failure(let error) = result, !Task.isCancelled { cluster.report(error) }
    return try result.get()
  }

  static let memberLimit = 1_000

  // MARK: Members and time

  /// The latest process of a member, which may have stopped. An unknown member fails the test.
  public subscript(member: some TestMember) -> Mesh {
    if let mesh = machine(member)?.mesh { return mesh }
    fail("\(member.testMemberName) is a client, not a member")
    // The test has failed already. Another member stands in, so that it can end without a crash.
    guard let first = state.withLock({ $0.machines.first?.mesh }) else { preconditionFailure("a cluster has a member") }
    return first
  }

  /// The members that run, in the order of their numbers. Paused members are among them.
  public var members: [Mesh] { state.withLock(\.machines).compactMap(\.mesh).filter { $0.phase != .stopped } }

  /// The running members of a region.
  public func members(in region: String) -> [Mesh] { members.filter { $0.myself.region == region } }

  /// The virtual clock, for the test itself. Unlike the clock of a member, it is never paused.
  public var clock: MeshClock { test.runtime.clock }
  /// The virtual time since the first member was started.
  public var elapsed: Duration { clock.now - start }
  /// All faults and the latest 10,000 log lines, each with its virtual time in seconds.
  public var timeline: [String] { history.lines() }
  /// Whether all work has stayed on the cluster's thread, so that the random seed reproduces this run.
  public var isRepeatable: Bool { scheduler.strayCount == 0 }

  /// Whether the cluster has converged: all running members see each other and no others, follow one coordinator
  /// unless their coordination is off, and have all replicas in place.
  public var isSettled: Bool {
    let members = members
    let following = members.filter(\.configuration.coordination.isEnabled)
    return members.allSatisfy { mesh in
      mesh.phase == .admitted && mesh.fingerprint == members[0].fingerprint && mesh.members.count == members.count
        && !mesh.myself.record.condition.hasBlankVote
        && (!mesh.placement.isEnabled
          || mesh.placement.isComplete && mesh.placement.map.version == members[0].placement.map.version)
    } && following.allSatisfy { $0.coordinator == following[0].coordinator }
      && (following.contains(where: \.isCoordinator) || following.isEmpty && !members.isEmpty)
  }

  /// Lets virtual time pass.
  public func run(for duration: Duration) async throws {
    extendTimeLimit(by: duration)
    try await clock.sleep(for: duration)
    try throwFailure()
  }

  /// Lets virtual time pass until a condition holds. It is checked every 10 ms.
  ///
  /// - Throws: `Failure` when the condition does not hold within `limit`.
  public func wait(
    within limit: Duration = .seconds(60), file: StaticString = #fileID, line: UInt = #line,
    until condition: () async throws -> Bool
  ) async throws {
    guard try await poll(for: limit, condition) else {
      throw Failure(description: "\(file):\(line): the condition did not hold within \(limit)")
    }
  }

  /// Lets virtual time pass until `isSettled` is true. Right after a fault, it still is: no member has noticed yet.
  ///
  /// - Throws: `Failure` when that takes longer than `limit`.
  public func settle(within limit: Duration = .seconds(120), file: StaticString = #fileID, line: UInt = #line)
    async throws
  {
    guard try await poll(for: limit, { isSettled }) else {
      let views = members.map { mesh in
        "\(mesh.myself.name) sees \(mesh.members.count) members and coordinator \(mesh.coordinator?.name ?? "none")"
          + (mesh.placement.isEnabled && !mesh.placement.isComplete ? ", with replicas missing" : "")
      }
      throw Failure(
        description: "\(file):\(line): the cluster did not settle within \(limit): \(views.joined(separator: "; "))")
    }
  }

  private func poll(for limit: Duration, _ condition: () async throws -> Bool) async throws -> Bool {
    let end = clock.now + limit
    while try await !condition() {
      try throwFailure()
      guard clock.now < end else { return false }
      try await run(for: .milliseconds(10))
    }
    return true
  }

  // MARK: Failing the test

  /// Returns a member's or client's machine. An unknown name fails the test.
  func machine(_ member: some TestMember) -> TestMachine? {
    let machines = state.withLock(\.machines)
    if let machine = machines.first(where: { $0.name == member.testMemberName }) { return machine }
    fail("the cluster has no \"\(member.testMemberName)\"; it has \(machines.map(\.name).joined(separator: ", "))")
    return nil
  }

  func fail(_ text: String) { fail(Failure(description: text)) }

  func fail(_ error: any Error) {
    let isFirst = state.withLock { state in
      defer { state.failure = state.failure ?? error }
      return state.failure == nil
    }
    if isFirst { history.note(fault: "the test fails: \(error)") }
  }

  func throwFailure() throws { if let failure = state.withLock(\.failure) { throw failure } }

  func extendTimeLimit(by duration: Duration) { state.withLock { $0.deadline = $0.deadline + max(.zero, duration) } }

  /// Waits for the end of the test, or until a task spins. Then the test is abandoned, because it cannot end.
  private func outcome<Value: Sendable>(of work: Task<Result<Value, any Error>, Never>) async -> Result<
    Value, any Error
  > {
    let (outcomes, outcome) = AsyncStream.makeStream(of: Result<Value, any Error>.self)
    let watch = Task.detached { [self] in
      guard let (process, reason) = await scheduler.spins.first(where: { _ in true }) else { return }
      let name = state.withLock { $0.processNames[process] } ?? "the test"
      outcome.yield(.failure(Failure(description: "a task of \(name) \(reason)")))
    }
    defer { watch.cancel() }
    Task.detached { outcome.yield(await work.value) }
    // A cancelled test still waits until its members have stopped.
    return await Task.detached { await outcomes.first { _ in true } }.value ?? .failure(CancellationError())
  }

  /// Runs the test until it ends or its time is over, and then stops all processes and virtual time.
  private func supervise<Value: Sendable>(
    timeLimit: Duration, _ body: @escaping @Sendable () async throws -> Value
  ) async -> Result<Value, any Error> {
    let (ending, end) = AsyncStream.makeStream(of: Result<Value, any Error>.self)
    _ = test.task {
      do { end.yield(.success(try await body())) } catch { end.yield(.failure(error)) }
    }
    _ = test.task { [self] in
      while case let deadline = state.withLock(\.deadline), clock.now < deadline {
        try await clock.sleep(until: deadline)
      }
      let paused = state.withLock(\.machines).filter(\.isPaused).map { "; \($0.name) is paused, so calls to it wait" }
      let text = "the test has waited for \(timeLimit) of virtual time, its timeLimit"
      end.yield(.failure(Failure(description: text + paused.joined())))
    }
    let result = await ending.first { _ in true } ?? .failure(CancellationError())
    let failure = state.withLock(\.failure)
    test.end()
    await test.runtime.task { await self.stopAll() }.value
    scheduler.end()
    return failure.map { .failure($0) } ?? result
  }

  private func report(_ error: any Error) {
    let strays =
      isRepeatable
      ? []
      : [
        "The seed may not repeat this run: work came from another thread. Replace Task { } by cluster.task { }, and Task.sleep by mesh.clock.sleep."
      ]
    let lines =
      history.lines(logLimit: Self.reportedLogs) + ["TestCluster failed with seed: \(seed): \(error)"] + strays
    FileHandle.standardError.write(Data((lines.joined(separator: "\n") + "\n").utf8))
  }
}
