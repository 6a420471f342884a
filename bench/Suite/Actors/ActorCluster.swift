#if Tools
import Foundation
import Logging
import NIOCore
import Shoal
import ShoalActors
import Synchronization

/// Three real members on 127.0.0.1 that host actors, each on an event loop of its own.
struct ActorCluster {
  static let size = 3

  let meshes: [Mesh]
  let systems: [MeshActorSystem]

  /// Starts the members, and waits until each of them owns keys.
  static func start(on group: any EventLoopGroup, idleTime: Duration) async throws -> ActorCluster {
    let key = try ClusterKey.generate()
    var (meshes, systems): ([Mesh], [MeshActorSystem]) = ([], [])
    for number in 0..<size {
      var configuration = MeshConfiguration(
        name: "node-\(number)", key: key, bind: "127.0.0.1:0", seeds: meshes.prefix(1).map(\.endpoint.description))
      configuration.placement = PlacementConfiguration()
      configuration.placement?.storeMemoryLimit = 1 << 30
      configuration.logger = Logger(label: "shoal-bench") { _ in SwiftLogNoOpLogHandler() }
      let mesh = try await Mesh.start(configuration, on: group.next())
      mesh.handlers.onRequest { $0.bytes }
      let system = try MeshActorSystem(mesh, idleTime: idleTime)
      system.host(Tally.self) { _, actors in Tally(actorSystem: actors) }
      system.host(Keeper.self) { _, actors in Keeper(actorSystem: actors) }
      meshes.append(mesh)
      systems.append(system)
    }
    let cluster = ActorCluster(meshes: meshes, systems: systems)
    while !cluster.isComplete { try await Task.sleep(for: .milliseconds(5)) }
    return cluster
  }

  /// Whether all members have the same map of keys, in which each of them owns some.
  private var isComplete: Bool {
    let map = meshes[0].placement.map
    return meshes.allSatisfy { mesh in
      mesh.placement.isComplete && mesh.placement.map.version == map.version
        && map.partitions.contains { $0.owner == mesh.id }
    }
  }

  /// Returns the first member's reference to an actor that runs on the member with this number.
  func actor<Act: DistributedActor>(_ type: Act.Type, at number: Int) throws -> Act
  where Act.ActorSystem == MeshActorSystem {
    let key = (0...).lazy.map { "key-\($0)" }.first { [meshes] in meshes[number].placement.isOwner(of: $0) }
    return try systems[0].actor(type, key ?? "")
  }

  func shutdown() async { for mesh in meshes { await mesh.shutdown() } }
}

/// Adds numbers, as `Tally` does, but is no distributed actor.
actor PlainTally {
  private var sum = 0

  func add(_ number: Int) -> Int {
    sum += number
    return sum
  }
}

distributed actor Tally {
  typealias ActorSystem = MeshActorSystem
  private var sum = 0

  distributed func add(_ number: Int) -> Int {
    sum += number
    return sum
  }

  distributed func echo(_ text: String) -> String { text }
}

/// Keeps a number in a store.
distributed actor Keeper {
  typealias ActorSystem = MeshActorSystem
  private let visits = Persisted("visits", default: 0)

  /// The number of instances in this process.
  static let living = Living()

  init(actorSystem: MeshActorSystem) {
    self.actorSystem = actorSystem
    Self.living.change(by: 1)
  }

  deinit { Self.living.change(by: -1) }

  distributed func visit() async throws { try await visits.update { $0 += 1 } }
  distributed var number: Int { visits.value }

  final class Living: Sendable {
    private let count = Atomic<Int>(0)
    var value: Int { count.load(ordering: .relaxed) }
    func change(by number: Int) { count.wrappingAdd(number, ordering: .relaxed) }
  }
}
#endif
