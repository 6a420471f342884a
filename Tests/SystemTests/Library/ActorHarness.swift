import Logging
import Shoal
import ShoalActors
import TestSupport
import Testing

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
