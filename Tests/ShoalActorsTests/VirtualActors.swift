import Shoal
import ShoalActors
import ShoalTesting
import MeshTestSupport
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
