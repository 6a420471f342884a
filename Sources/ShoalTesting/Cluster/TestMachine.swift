import Logging
public import Shoal
import Synchronization

/// Names a member of a `TestCluster`: by its number, from 0, by its name, such as `"node-2"`, or by its `Mesh`.
public protocol TestMember: Sendable {
  /// The member's name.
  var testMemberName: String { get }
}

extension Int: TestMember {
  public var testMemberName: String { "node-\(self)" }
}

extension String: TestMember {
  public var testMemberName: String { self }
}

extension Mesh: TestMember {
  public var testMemberName: String { myself.name }
}

/// One run of a member or client, from its start to its crash or leave.
final class TestProcess: Sendable {
  let name: String
  let disk: MemoryDisk
  let runtime: VirtualTimeRuntime
  /// Cancels each task of the application; nil once the process has ended.
  private let cancellations = Mutex<[@Sendable () -> Void]?>([])

  init(_ name: String, disk: MemoryDisk, seed: UInt64, on scheduler: VirtualTimeScheduler) {
    (self.name, self.disk) = (name, disk)
    runtime = VirtualTimeRuntime(scheduler, seed: seed, disk: disk)
  }

  var isAlive: Bool { cancellations.withLock { $0 != nil } }

  func logger(to timeline: TestClusterTimeline) -> Logger {
    Logger(label: "shoal") { _ in TimelineLogHandler(name: name, timeline: timeline) { self.isAlive } }
  }

  /// Starts a task of the application, which is cancelled when the process ends.
  func task<Value: Sendable>(_ body: @escaping @Sendable @concurrent () async throws -> Value) -> Task<Value, any Error>
  {
    let task = runtime.throwingTask(body)
    if cancellations.withLock({ $0?.append { task.cancel() } }) == nil { task.cancel() }
    return task
  }

  func pause() { runtime.loop.scheduler.pause(runtime.loop.process) }
  func resume() { runtime.loop.scheduler.resume(runtime.loop.process) }

  /// Cancels the application's tasks, and lets them run to their end.
  func end() {
    resume()
    for cancel in cancellations.withLock({ $0.take() }) ?? [] { cancel() }
  }
}

/// A host of a test cluster, with its latest process.
struct TestMachine: Sendable {
  let name: String
  let address: Endpoint
  /// The tags `region` and `zone` of the host, in a cluster with a topology.
  var tags: [String: String] = [:]
  /// What the next process finds on the disk.
  var disk = MemoryDisk()
  /// How far the wall clock of the host is ahead.
  var clockOffset = Duration.zero
  /// Changes the settings of the host's member, after the cluster's `configure`.
  var configure: @Sendable (inout MeshConfiguration) -> Void = { _ in }
  var process: TestProcess?
  /// Starts the latest process of a member, and returns it.
  var start: Task<Mesh, any Error>?
  /// The latest process of a member whose start has returned.
  var mesh: Mesh?
  var client: MeshClient?
  var isPaused = false
}
