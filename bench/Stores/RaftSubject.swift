import Foundation
import Programs
import Shoal

/// Three processes of the example `Registers`, which keep a Raft log on disk. As with etcd, each caller has its own
/// connection to a random member.
struct RaftSubject: StoreSubject {
  private let servers: Servers

  static func start(in folder: URL) async throws -> RaftSubject {
    let program = BuiltPrograms.path(of: "Registers")
    guard FileManager.default.isExecutableFile(atPath: program) else {
      throw Exchange.Broken(description: "\(program) is missing; build it with make build")
    }
    try Data(ClusterKey.generate().base64.utf8).write(to: folder.appendingPathComponent("cluster.key"))
    let servers = try await Servers.start(3, in: folder) { number, ports, _ in
      ["-C", folder.path, program, "\(number)"] + ports.indices.map { "\($0)=127.0.0.1:\(ports[$0])" }
    }
    let client = RegistersClient(servers.ports)
    try await Servers.until { try await client.set("ready", to: [1]) }
    return RaftSubject(servers: servers)
  }

  func client() -> any StoreClient { RegistersClient(servers.ports) }

  func owner(of key: String) async throws -> StartedProgram {
    guard let number = Int(try await RegistersClient(servers.ports).ask("leader")) else {
      throw Exchange.Broken(description: "the Raft group has no leader")
    }
    return servers.programs[number]
  }

  func stop() { servers.stop() }
}

private struct RegistersClient: StoreClient {
  private let members: AnyMember

  init(_ ports: [Int]) { members = AnyMember(ports.map { $0 + 1 }) { $0.lineEnd() } }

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
