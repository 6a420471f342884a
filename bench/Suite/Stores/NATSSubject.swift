#if Tools
import Foundation
import Programs
import Synchronization

/// NATS JetStream: a stream of the latest value of each key, with three replicas on disk, as its key/value buckets are.
struct NATSSubject: StoreSubject {
  private let servers: Servers
  private let leader: Int

  static func start(in folder: URL) async throws -> NATSSubject {
    let servers = try await Servers.start(3, in: folder) { number, ports, path in
      let routes = ports.map { "nats://127.0.0.1:\($0 + 1)" }.joined(separator: ",")
      return [
        "nats-server", "--addr", "127.0.0.1", "--port", "\(ports[number])", "--name", "n\(number)", "--jetstream",
        "--store_dir", path, "--cluster_name", "bench", "--cluster", "nats://127.0.0.1:\(ports[number] + 1)",
        "--routes",
        routes,
      ]
    }
    let client = NATSClient(servers.ports)
    let stream =
      "{\"name\":\"KV_bench\",\"subjects\":[\"$KV.bench.>\"],\"max_msgs_per_subject\":1,\"num_replicas\":3,\"discard\":\"new\",\"allow_direct\":true}"
    try await Servers.until {
      let answer = try await client.ask("$JS.API.STREAM.CREATE.KV_bench", Array(stream.utf8))
      guard answer.text().contains("\"config\"") else { throw Exchange.Broken(description: answer.text()) }
    }
    try await Servers.until { try await client.set("ready", to: [1]) }
    return NATSSubject(servers: servers, leader: try await leader(among: servers.ports))
  }

  func client() -> any StoreClient { NATSClient(servers.ports, first: leader) }
  func owner(of key: String) -> StartedProgram { servers.programs[leader] }

  func generate(_ load: StoreLoad) async throws -> StoreLoad.Result? {
    try await load.runInGo("nats", port: servers.ports[leader])
  }

  private static func leader(among ports: [Int]) async throws -> Int {
    struct Answer: Decodable {
      struct Cluster: Decodable { var leader: String }
      var cluster: Cluster
    }
    let answer = try await NATSClient(ports).ask("$JS.API.STREAM.INFO.KV_bench", [])
    let leader = try JSONDecoder().decode(Answer.self, from: Data(answer)).cluster.leader
    return Int(leader.dropFirst()) ?? 0
  }

  func stop() { servers.stop() }
}

private final class NATSClient: StoreClient {
  private let ports: [Int]
  private let inbox = "_INBOX.\(UInt64.random(in: 1...UInt64.max))"
  private let state: Mutex<(place: Int, connection: Exchange?, number: Int)>

  init(_ ports: [Int], first: Int = 0) {
    self.ports = ports
    state = Mutex((first, nil, 0))
  }

  func set(_ key: String, to value: [UInt8]) async throws {
    let answer = try await ask("$KV.bench.\(key.replacing(":", with: "."))", value)
    guard answer.text().contains("\"seq\"") else { throw Exchange.Broken(description: answer.text()) }
  }

  func get(_ key: String) async throws -> [UInt8]? {
    struct Answer: Decodable {
      struct Message: Decodable { var data: Data? }
      struct Failure: Decodable { var code: Int }
      var message: Message?
      var error: Failure?
    }
    let subject = "{\"last_by_subj\":\"$KV.bench.\(key.replacing(":", with: "."))\"}"
    let answer = try await ask("$JS.API.STREAM.MSG.GET.KV_bench", Array(subject.utf8))
    let found = try JSONDecoder().decode(Answer.self, from: Data(answer))
    // Only "not found" says that a key is missing.
    guard found.message != nil || found.error?.code == 404 else { throw Exchange.Broken(description: answer.text()) }
    return found.message.map { Array($0.data ?? Data()) }
  }

  func ask(_ subject: String, _ body: [UInt8]) async throws -> [UInt8] {
    let (place, known, number) = state.withLock { state in
      state.number += 1
      return state
    }
    do {
      let connection = if let known { known } else { try await connect(to: ports[place]) }
      state.withLock { $0.connection = connection }
      let reply = "\(inbox).\(number)"
      var request: [UInt8]? = Array("PUB \(subject) \(reply) \(body.count)\r\n".utf8) + body + [13, 10]
      while true {
        let answer = try await connection.ask(request)
        request = answer.text().hasPrefix("PING") ? Array("PONG\r\n".utf8) : nil
        guard let line = answer.lineEnd(), answer.text(0..<line).hasPrefix("MSG \(reply) ") else { continue }
        return Array(answer[line..<(answer.count - 2)])
      }
    } catch {
      known?.close()
      state.withLock { $0 = ((place + 1) % ports.count, nil, number) }
      throw error
    }
  }

  private func connect(to port: Int) async throws -> Exchange {
    let connection = try await Exchange.connect(to: port, length: Self.length)
    let hello = "CONNECT {\"verbose\":false}\r\nSUB \(inbox).* 1\r\nPING\r\n"
    var answer = try await connection.ask(Array(hello.utf8))
    while !answer.text().hasPrefix("PONG") { answer = try await connection.ask(nil) }
    return connection
  }

  private static func length(_ bytes: [UInt8]) -> Int? {
    guard let line = bytes.lineEnd() else { return nil }
    guard bytes.starts(with: Array("MSG ".utf8)) else { return line }
    let count = bytes.text(0..<(line - 2)).split(separator: " ").last.flatMap { Int($0) } ?? 0
    return bytes.count >= line + count + 2 ? line + count + 2 : nil
  }
}
#endif
