// A member whose store entries are in Redis. KEY=VALUE writes, KEY= removes, and KEY reads.
//
//     redis-server --port 6390 --appendonly yes --appendfsync always
//     swift run RedisStorage 6390 notes.state color=blue
//     swift run RedisStorage 6390 notes.state color

import Foundation
import Shoal

@main struct Notes {
  static func main() async {
    let arguments = CommandLine.arguments
    guard arguments.count > 3, let port = Int(arguments[1]) else {
      print("arguments: REDIS_PORT STATE_FILE KEY[=[VALUE]] …")
      exit(64)
    }
    do {
      var configuration = MeshConfiguration(name: "notes", key: try ClusterKey.generate(), bind: "127.0.0.1:0")
      configuration.stateFile = arguments[2]
      configuration.placement = PlacementConfiguration()
      configuration.placement?.copies = 1
      configuration.placement?.storeMemoryLimit = 16 << 20
      configuration.entryStorage = RedisStorage(host: "127.0.0.1", port: port, member: configuration.name)
      let mesh = try await Mesh.start(configuration)
      let notes = mesh.store("notes", of: String.self)
      for argument in arguments[3...] {
        let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        switch parts.dropFirst().first {
        case nil: print(parts[0], "is", try await notes.get(parts[0])?.value ?? "not set")
        case "": _ = try await notes.remove(parts[0])
        case let value?: try await notes.set(parts[0], value)
        }
      }
      await mesh.shutdown()
    } catch {
      print("RedisStorage:", error)
      exit(1)
    }
  }
}
