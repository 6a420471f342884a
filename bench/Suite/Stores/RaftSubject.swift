#if Tools
import Foundation
import Programs
import Shoal

/// Three processes of the example `Registers`, which keep a Raft log on disk. Each caller has its own connection, which
/// leads to the leader until a call fails.
struct RaftSubject: StoreSubject {
  private let servers: Servers
  private let leader: Int

  static func start(in folder: URL) async throws -> RaftSubject {
    let program = BuiltPrograms.path(of: "Registers")
    guard FileManager.default.isExecutableFile(atPath: program) else {
      throw Exchange.Broken(description: "\(program) is missing; build it with make build")
    }
    try Data(ClusterKey.generate().base64.utf8).write(to: folder.appendingPathComponent("cluster.key"))
    let servers = try await Servers.start(3, in: folder) { number, ports, _ in
      ["-C", folder.path, program, "\(number)"] + ports.indices.map { "\($0)=127.0.0.1:\(ports[$0])" }
    }
    let client = RegistersClient(servers.ports, first: 0)
    try await Servers.until { try await client.set("ready", to: [1]) }
    guard let leader = Int(try await client.ask("leader")) else {
      throw Exchange.Broken(description: "the Raft group has no leader")
    }
    return RaftSubject(servers: servers, leader: leader)
  }

  func client() -> any StoreClient { RegistersClient(servers.ports, first: leader) }
  func owner(of key: String) -> StartedProgram { servers.programs[leader] }
  func stop() { servers.stop() }
}

private struct RegistersClient: StoreClient {
  private let members: AnyMember

  init(_ ports: [Int], first: Int) { members = AnyMember(ports.map { $0 + 1 }, first: first) { $0.lineEnd() } }

  func set(_ key: String, to value: [UInt8]) async throws {
    _ = try await ask("set \(key) \(Data(value).base64EncodedString())")
  }

  func get(_ key: String) async throws -> [UInt8]? { Data(base64Encoded: try await ask("get \(key)")).map(Array.init) }

  /// Returns the last word of the answer.
  func ask(_ line: String) async throws -> String {
    try await members.ask(line + "\n") { answer in
      answer.starts(with: "ok ".utf8) ? answer.dropLast().split(separator: 32).last.map { Array($0).text() } : nil
    }
  }
}
#endif
