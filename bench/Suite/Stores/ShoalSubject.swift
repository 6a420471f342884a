#if Tools
import Foundation
import Logging
import Programs
import Shoal

/// Three agents of Shoal with a quorum, and this process as a member that keeps no entries itself.
struct ShoalSubject: StoreSubject {
  let servers: Servers
  let mesh: Mesh
  private let copies: Int
  private let confirmation: ByteStore.Confirmation

  /// Starts the agents and this process's member, and waits until all partitions have their copies.
  ///
  /// - Parameters:
  ///   - limit: how much each agent keeps, in MiB.
  ///   - servesGRPC: whether each agent serves gRPC, on the port after its own.
  static func start(
    in folder: URL, onDisk: Bool = false, count: Int = 3, limit: Int = 512, copies: Int = 3,
    confirmation: ByteStore.Confirmation = .allCopies, servesGRPC: Bool = false
  ) async throws -> ShoalSubject {
    let key = try ClusterKey.generate()
    let keyFile = folder.appendingPathComponent("key").path
    try Data(key.base64.utf8).write(to: URL(fileURLWithPath: keyFile))
    try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: keyFile)
    let servers = try await Servers.start(count, in: folder) { number, ports, path in
      [
        "XDG_STATE_HOME=\(path)", BuiltPrograms.path(of: "shoal"), "agent", "--name", "n\(number)", "--bind",
        "127.0.0.1:\(ports[number])", "--admin", "127.0.0.1:0", "--key-file", keyFile, "--copies", "\(copies)",
        "--store-limit",
        "\(limit)", "--expected-size", "\(count)", "--state", "\(path)/state", "--seed", "127.0.0.1:\(ports[0])",
      ] + (onDisk ? ["--store-file", "\(path)/entries"] : [])
        + (servesGRPC ? ["--grpc", "127.0.0.1:\(ports[number] + 1)"] : [])
    }
    var configuration = MeshConfiguration(
      name: "caller", key: key, bind: "127.0.0.1:0", seeds: servers.ports.map { "127.0.0.1:\($0)" })
    configuration.tags["weight"] = "0"
    configuration.coordination.quorum = .expectedSize(count)
    configuration.placement = PlacementConfiguration()
    configuration.placement?.copies = copies
    configuration.placement?.storeMemoryLimit = 1 << 20
    configuration.logger = Logger(label: "store") { _ in SwiftLogNoOpLogHandler() }
    let start = configuration
    let mesh = try await Servers.until { try await Mesh.start(start) }
    let subject = ShoalSubject(servers: servers, mesh: mesh, copies: copies, confirmation: confirmation)
    try await subject.waitForCopies()
    return subject
  }

  func waitForCopies() async throws {
    try await Servers.until {
      guard mesh.placement.map.partitions.allSatisfy({ $0.holders.count == copies && $0.moves.isEmpty }) else {
        throw Exchange.Broken(description: "replicas are missing; \(mesh.members.count - 1) agents are up")
      }
    }
  }

  func client() -> any StoreClient {
    var store = mesh.store("bench")
    store.confirmation = confirmation
    return Client(store: store)
  }

  func owner(of key: String) async throws -> StartedProgram {
    guard let id = mesh.placement.owner(of: key), let name = mesh.members.first(where: { $0.id == id })?.name,
      let number = Int(name.dropFirst())
    else { throw Exchange.Broken(description: "\(key) has no owner") }
    return servers.programs[number]
  }

  func keyOfLeader() throws -> String {
    guard let coordinator = mesh.coordinator?.coordinator,
      let key = StoreLoad.keys.first(where: { mesh.placement.owner(of: $0) == coordinator })
    else { throw Exchange.Broken(description: "no coordinator owns a key") }
    return key
  }

  func stop() async {
    await mesh.shutdown()
    servers.stop()
  }

  private struct Client: StoreClient {
    let store: ByteStore

    func set(_ key: String, to value: [UInt8]) async throws { try await store.set(key, value) }
    func get(_ key: String) async throws -> [UInt8]? { try await store.get(key)?.value }
  }
}
#endif
