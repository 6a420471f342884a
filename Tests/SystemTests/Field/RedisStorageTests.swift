import Foundation
import Programs
import Testing

extension FieldTests {
  @Suite struct RedisStorageTests {
    @Test("entries in Redis outlast the member and a killed server, and a server that does not sync is refused")
    func example() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1")
        func startRedis(sync: String) async throws {
          let options = ["--port", "6390", "--dir", network.folder, "--appendonly", "yes", "--appendfsync", sync]
          try network.start(["redis-server"] + options, on: "n1", as: "redis")
          try await network.until("Redis is ready") { network.log(of: "redis").contains("Ready to accept") }
        }
        func killRedis() async throws {
          network.signal("redis", SIGKILL)
          _ = try await network.ending(of: "redis")
        }
        func notes(_ words: String..., status: StartedProgram.Ending = .success) async throws -> String {
          let command = [BuiltPrograms.path(of: "RedisStorage"), "6390", "\(network.folder)/state"]
          try network.start(command + words, on: "n1", as: "notes")
          try #require(try await network.ending(of: "notes") == status)
          return network.log(of: "notes")
        }
        let long = String(repeating: "ä\r\n$", count: 5_000)
        try await startRedis(sync: "always")
        _ = try await notes("color=red", "color=blue", "size=4", "long=\(long)", "size=")
        try await killRedis()
        #expect(try await notes("color", status: .status(1)).contains("cannot read the store file"))
        try await startRedis(sync: "everysec")
        #expect(try await notes("color", status: .status(1)).contains("start it with --appendfsync always"))
        try await killRedis()
        try await startRedis(sync: "always")
        #expect(try await notes("color", "size").contains("color is blue\nsize is not set"))
        #expect(try await notes("long").contains(long))
      }
    }
  }
}
