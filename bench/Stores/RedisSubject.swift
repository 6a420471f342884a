import Foundation
import Programs
import Synchronization

/// Redis Cluster: three masters, each with a replica.
struct RedisSubject: StoreSubject {
  private let servers: Servers

  static func start(in folder: URL) async throws -> RedisSubject {
    let servers = try await Servers.start(6, in: folder) { number, ports, path in
      [
        "redis-server", "--port", "\(ports[number])", "--bind", "127.0.0.1", "--dir", path, "--cluster-enabled", "yes",
        "--cluster-node-timeout", "5000", "--save", "", "--appendonly", "no",
      ]
    }
    let client = RedisClient(servers.ports)
    for port in servers.ports { _ = try await Servers.until { try await client.ask(port, "PING") } }
    let maker = try Children.server {
      try StartedProgram(
        ["/usr/bin/env", "redis-cli", "--cluster", "create"] + servers.ports.map { "127.0.0.1:\($0)" }
          + ["--cluster-replicas", "1", "--cluster-yes"], output: .null, errors: .null)
    }
    guard maker.wait() == .success else { throw Exchange.Broken(description: "redis-cli did not make the cluster") }
    for port in servers.ports {
      try await Servers.until {
        let state = try await client.ask(port, "INFO", "replication").text()
        guard state.contains("state=online") || state.contains("master_link_status:up") else {
          throw Exchange.Broken(description: "a replica is not complete")
        }
      }
    }
    try await Servers.until { try await client.set("ready", to: [1]) }
    return RedisSubject(servers: servers)
  }

  func client() -> any StoreClient { RedisClient(servers.ports) }

  func owner(of key: String) async throws -> StartedProgram {
    let client = RedisClient(servers.ports)
    try await client.set(key, to: [1])
    guard let place = servers.ports.firstIndex(of: client.port(of: key)) else {
      throw RedisClient.Refusal(text: "no owner")
    }
    return servers.programs[place]
  }

  func stop() { servers.stop() }
}

/// Asks the server that the cluster names for a key, and a random one after a failure.
private final class RedisClient: StoreClient {
  struct Refusal: Error {
    let text: String
  }

  private let ports: [Int]
  private let state = Mutex<(owners: [String: Int], connections: [Int: Exchange])>(([:], [:]))

  init(_ ports: [Int]) { self.ports = ports }

  func port(of key: String) -> Int { state.withLock { $0.owners[key] } ?? ports[0] }

  func set(_ key: String, to value: [UInt8]) async throws {
    let answer = try await route(key, ["SET", key], value)
    guard answer.text().hasPrefix("+OK") else { throw Refusal(text: answer.text()) }
  }

  func get(_ key: String) async throws -> [UInt8]? {
    let answer = try await route(key, ["GET", key])
    guard answer.first == UInt8(ascii: "$"), let start = answer.lineEnd() else { throw Refusal(text: answer.text()) }
    return answer.count == start ? nil : Array(answer[start..<(answer.count - 2)])
  }

  func ask(_ port: Int, _ words: String...) async throws -> [UInt8] { try await ask(port, words, nil) }

  private func route(_ key: String, _ words: [String], _ value: [UInt8]? = nil) async throws -> [UInt8] {
    var port = port(of: key)
    for _ in 0..<5 {
      let answer: [UInt8]
      do { answer = try await ask(port, words, value) } catch {
        state.withLock { $0.owners[key] = ports.randomElement() }
        throw error
      }
      guard answer.text().hasPrefix("-MOVED"), let next = answer.text().split(separator: ":").last else {
        return answer
      }
      port = Int(next.filter(\.isNumber)) ?? port
      state.withLock { $0.owners[key] = port }
    }
    throw Refusal(text: "sent from one to the next")
  }

  private func ask(_ port: Int, _ words: [String], _ value: [UInt8]?) async throws -> [UInt8] {
    let parts = words.map { Array($0.utf8) } + (value.map { [$0] } ?? [])
    let request = parts.reduce(into: Array("*\(parts.count)\r\n".utf8)) { request, part in
      request += Array("$\(part.count)\r\n".utf8) + part + [13, 10]
    }
    let known = state.withLock { $0.connections[port] }
    let connection = if let known { known } else { try await Exchange.connect(to: port, length: Self.length) }
    state.withLock { $0.connections[port] = connection }
    do { return try await connection.ask(request) } catch {
      state.withLock { $0.connections[port] = nil }
      connection.close()
      throw error
    }
  }

  private static func length(_ bytes: [UInt8]) -> Int? {
    guard let line = bytes.lineEnd() else { return nil }
    guard bytes[0] == UInt8(ascii: "$"), let count = Int(bytes.text(1..<(line - 2))), count >= 0 else { return line }
    return bytes.count >= line + count + 2 ? line + count + 2 : nil
  }
}
