#if Tools
import Foundation
import Programs

/// etcd: three members. Its Go client measures speed over gRPC, and the tests of faults use the JSON gateway.
struct EtcdSubject: StoreSubject {
  let servers: Servers
  let leader: Int

  static func start(in folder: URL) async throws -> EtcdSubject {
    let servers = try await Servers.start(3, in: folder) { number, ports, path in
      let peers = ports.indices.map { "n\($0)=http://127.0.0.1:\(ports[$0] + 1)" }.joined(separator: ",")
      let (client, peer) = ("http://127.0.0.1:\(ports[number])", "http://127.0.0.1:\(ports[number] + 1)")
      return [
        "etcd", "--name", "n\(number)", "--data-dir", path, "--listen-client-urls", client, "--advertise-client-urls",
        client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", peers,
      ]
    }
    let client = EtcdClient(servers.ports)
    try await Servers.until { try await client.set("ready", to: [1]) }
    return EtcdSubject(servers: servers, leader: try await leader(among: servers.ports))
  }

  func client() -> any StoreClient { EtcdClient(servers.ports, first: leader) }
  func owner(of key: String) -> StartedProgram { servers.programs[leader] }

  func generate(_ load: StoreLoad) async throws -> StoreLoad.Result? {
    try await load.runInGo("etcd", port: servers.ports[leader])
  }

  private static func leader(among ports: [Int]) async throws -> Int {
    struct Status: Decodable {
      struct Header: Decodable { var member_id: String }
      var header: Header
      var leader: String
    }
    for (number, port) in ports.enumerated() {
      let answer = try await EtcdClient([port]).ask("maintenance/status", "{}")
      let status = try JSONDecoder().decode(Status.self, from: Data(answer))
      if status.leader == status.header.member_id { return number }
    }
    throw Exchange.Broken(description: "etcd has no leader")
  }

  func stop() { servers.stop() }
}

private struct EtcdClient: StoreClient {
  private let members: AnyMember

  init(_ ports: [Int], first: Int = 0) { members = AnyMember(ports, first: first) { $0.httpLength } }

  func set(_ key: String, to value: [UInt8]) async throws {
    _ = try await ask("kv/put", "{\"key\":\"\(Self.base64(key))\",\"value\":\"\(Data(value).base64EncodedString())\"}")
  }

  func get(_ key: String) async throws -> [UInt8]? {
    struct Answer: Decodable {
      struct Entry: Decodable { var value: Data }
      var kvs: [Entry]?
    }
    let answer = try await ask("kv/range", "{\"key\":\"\(Self.base64(key))\"}")
    return try JSONDecoder().decode(Answer.self, from: Data(answer)).kvs?.first.map { Array($0.value) }
  }

  /// Sends a request, and returns the body of the answer.
  func ask(_ path: String, _ body: String) async throws -> [UInt8] {
    let head = "POST /v3/\(path) HTTP/1.1\r\nHost: etcd\r\nContent-Length: \(body.utf8.count)\r\n\r\n"
    return try await members.ask(head + body) { answer in
      answer.text(0..<min(15, answer.count)).contains(" 200")
        ? answer.httpBodyStart.map { Array(answer[$0...]) } : nil
    }
  }

  private static func base64(_ key: String) -> String { Data(key.utf8).base64EncodedString() }
}
#endif
