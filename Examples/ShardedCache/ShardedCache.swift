#if Tools
import Foundation
import Hummingbird
import ServiceLifecycle
import Shoal
import Synchronization

/// A cache behind Hummingbird, sharded among three servers. A client reads from each key's owner over HTTP, and no call
/// fails while the servers are restarted in turn.
///
///     make example ARGS=ShardedCache
@main
struct ShardedCache {
  static func main() async throws {
    let arguments = Array(CommandLine.arguments.dropFirst())
    guard arguments.first == "serve", arguments.count == 3 else { return try await RollingDeploy().play() }
    // Ends this process together with the process that started it: standard input closes then, even after a kill.
    FileHandle.standardInput.readabilityHandler = { if $0.availableData.isEmpty { exit(0) } }
    try await serve(try configuration(arguments[1], seeds: [arguments[2]]))
  }
}

let cacheTags = ["role": "cache"]

/// Runs one server until it gets SIGTERM.
func serve(_ configuration: MeshConfiguration) async throws {
  let mesh = try await Mesh.start(configuration)
  let shard = Shard(mesh: mesh)
  let router = Router()
  router.get("ready") { _, _ -> HTTPResponse.Status in mesh.isReady ? .ok : .serviceUnavailable }
  router.get("items/{key}") { _, context in try await shard.value(of: context.parameters.require("key")) }
  let server = Application(
    router: router, configuration: .init(address: .hostname("127.0.0.1", port: 0)),
    onServerRunning: { channel in
      // The tags put this member into the pool, so they are set only once the port is open.
      let service = "127.0.0.1:\(channel.localAddress?.port ?? 0)"
      _ = try? await mesh.updateTags { $0 = cacheTags.merging(["service": service]) { $1 } }
    }, logger: configuration.logger)
  // Services stop in reverse order: callers hear of the leave, then the server closes, and then the member leaves.
  try await ServiceGroup(
    services: [mesh, shard, server, mesh.leaveAnnouncement()], gracefulShutdownSignals: [.sigterm, .sigint],
    logger: configuration.logger
  ).run()
}

/// The entries of one server. It answers for any key, because callers learn of a new owner at different moments.
final class Shard: Service {
  private let mesh: Mesh
  private let entries = Mutex<[String: String]>([:])

  init(mesh: Mesh) { self.mesh = mesh }

  func value(of key: String) async throws -> String {
    if let value = entries.withLock({ $0[key] }) { return "hit \(value)" }
    try await Task.sleep(for: .milliseconds(20))  // stands for a query of the database
    entries.withLock { $0[key] = key.uppercased() }
    return "miss \(key.uppercased())"
  }

  /// Drops the entries that another server owns now.
  func run() async {
    for await pool in mesh.pools(tagged: cacheTags) {
      entries.withLock { $0 = $0.filter { pool.owner(of: $0.key)?.id == mesh.id } }
    }
  }
}

func configuration(_ name: String, seeds: [String]) throws -> MeshConfiguration {
  let key = try ClusterKey(base64: ProcessInfo.processInfo.environment["SHOAL_KEY"] ?? "")
  var configuration = MeshConfiguration(name: name, key: key, bind: "127.0.0.1:0", seeds: seeds)
  configuration.logger.logLevel = .error
  return configuration
}
#else
@main
struct ShardedCache {
  static func main() { print("ShardedCache needs Hummingbird. Run it with: swift run --traits Tools ShardedCache") }
}
#endif
