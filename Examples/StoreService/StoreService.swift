#if Tools
import Foundation
import ServiceLifecycle
import Shoal
import ShoalAdmin

/// A complete service: ten server processes keep a replicated store, and each serves a live page. A client writes in
/// three modes while servers are added and killed, and prints throughput, median latency and losses.
///
///     make example ARGS=StoreService
@main
struct StoreService {
  static func main() async throws {
    let arguments = Array(CommandLine.arguments.dropFirst())
    guard arguments.first == "serve" else { return try await LoadTest().run() }
    try await serve(name: arguments[1], seeds: Array(arguments.dropFirst(2)))
  }
}

/// Asks a server whether it sees this many servers, and every key has all its replicas.
struct IsSettled: Codable { var servers: Int }

/// Runs one server until it gets SIGTERM. Prints its address, and the address of its page.
func serve(name: String, seeds: [String]) async throws {
  // Ends this process together with the process that started it: standard input closes then, even after a kill.
  FileHandle.standardInput.readabilityHandler = { if $0.availableData.isEmpty { exit(0) } }
  let key = try ClusterKey(base64: ProcessInfo.processInfo.environment["SHOAL_KEY"] ?? "")
  var configuration = MeshConfiguration(name: name, key: key, bind: "127.0.0.1:0", seeds: seeds)
  configuration.coordination.quorum = .voters(["server-1", "server-2", "server-3"])
  configuration.placement = PlacementConfiguration()
  configuration.placement?.copies = 3
  configuration.placement?.storeMemoryLimit = 256 << 20
  configuration.logger.logLevel = .error
  configuration.handlers.onRequest(IsSettled.self) { question, message in
    guard let mesh = message.mesh else { return false }
    return mesh.members.count == question.servers && mesh.placement.isComplete
  }

  let mesh = try await Mesh.start(configuration)
  let admin = try await AdminServer.start(for: mesh, on: "127.0.0.1:0")
  try FileHandle.standardOutput.write(contentsOf: Data("\(mesh.endpoint) http://\(admin.endpoint)/".utf8))
  try await ServiceGroup(services: [mesh, admin], gracefulShutdownSignals: [.sigterm], logger: configuration.logger)
    .run()
}
#endif
