import Logging
import NIOCore
import NIOPosix
import Shoal
import ShoalActors
import ShoalTesting
import Synchronization
import Testing

/// A test that gets a cluster, and the actor system of each member that it began with.
typealias ActorTest = @Sendable (TestCluster, [MeshActorSystem]) async throws -> Void

/// Runs a test in virtual time, with members that have actor systems, quick timings and no disk.
///
/// - Parameters:
///   - idleTime: how long actors run without a call.
///   - quorum: the members whose consent a coordinator needs.
///   - host: lets a member run actors.
func withActors(
  _ count: Int, idleTime: Duration = .seconds(60), quorum: Quorum = .none,
  host: @escaping @Sendable (MeshActorSystem) -> Void = { _ in }, test: @escaping ActorTest
) async throws {
  @Sendable func configure(_ configuration: inout MeshConfiguration) {
    configuration.settings = .local
    configuration.coordination.quorum = quorum
    configuration.stateFile = nil
  }
  try await TestCluster.run(members: count, configure: configure) { cluster in
    let systems = try cluster.members.map { try MeshActorSystem($0, idleTime: idleTime) }
    systems.forEach(host)
    try await cluster.waitUntilAllOwnKeys()
    try await test(cluster, systems)
    #expect(cluster.isRepeatable)
  }
}

extension TestCluster {
  /// Waits until the cluster has settled on a map in which each member owns keys.
  func waitUntilAllOwnKeys() async throws {
    try await wait {
      isSettled && members.allSatisfy { node in node.placement.map.partitions.contains { $0.owner == node.id } }
    }
  }

  /// A key that a member owns.
  func key(at place: Int) throws -> String { try self[place].ownKey() }
}

extension Mesh {
  /// A key that this member owns.
  func ownKey() throws -> String {
    try #require((0..<10_000).lazy.map { "key-\($0)" }.first { placement.isOwner(of: $0) })
  }
}

/// Members with actor systems on 127.0.0.1, for tests of races between threads, which virtual time hides.
struct ActorHarness {
  let key: ClusterKey
  private(set) var nodes: [Mesh] = []
  private(set) var systems: [MeshActorSystem] = []

  /// Starts members one after the other, all through the first.
  static func start(_ count: Int, host: (MeshActorSystem) -> Void) async throws -> ActorHarness {
    var harness = ActorHarness(key: try ClusterKey.generate())
    for _ in 0..<count { try await harness.add(host: host) }
    #expect(await harness.isComplete())
    return harness
  }

  /// Starts one more member.
  mutating func add(host: (MeshActorSystem) -> Void) async throws {
    var configuration = MeshConfiguration(
      name: "node-\(nodes.count)", key: key, bind: "127.0.0.1:0", seeds: nodes.prefix(1).map(\.endpoint.description),
      preset: .local)
    configuration.membership.joinRetryInterval = .milliseconds(50)
    configuration.placement = PlacementConfiguration()
    configuration.placement?.storeMemoryLimit = 1 << 26
    configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let mesh = try await Mesh.start(configuration)
    let system = try MeshActorSystem(mesh)
    host(system)
    nodes.append(mesh)
    systems.append(system)
  }

  /// Waits until all members have the same map, in which each of them owns keys.
  func isComplete() async -> Bool {
    await waits { [nodes] in
      let map = nodes[0].placement.map
      return nodes.allSatisfy { node in
        node.placement.isComplete && node.placement.map.version == map.version
          && map.partitions.contains { $0.owner == node.id }
      }
    }
  }

  /// Waits until the first member knows this number of members, and a complete map of their keys.
  func isWhole(with count: Int) async -> Bool {
    await waits { [node = nodes[0]] in node.members.count == count && node.placement.isComplete }
  }

  func shutdown() async {
    for node in nodes { await node.shutdown() }
  }
}

/// Repeats a check until it succeeds, for about a minute.
func waits(until condition: @Sendable () async throws -> Bool) async rethrows -> Bool {
  let loop = MultiThreadedEventLoopGroup.singleton.next()
  for _ in 0..<12_000 {
    if try await condition() { return true }
    try? await loop.scheduleTask(in: .milliseconds(5)) {}.futureResult.get()
  }
  return try await condition()
}

/// A value that actors and tests share.
final class Shared<Value: Sendable>: Sendable {
  private let state: Mutex<Value>

  init(_ value: Value) { state = Mutex(value) }

  var value: Value { state.withLock { $0 } }

  @discardableResult
  func change<Result: Sendable>(_ body: (inout Value) -> Result) -> Result { state.withLock { body(&$0) } }
}
