#if Tools
import Foundation
import Programs
import Synchronization

/// Redis Cluster: three primaries, each with a replica.
struct RedisSubject: StoreSubject {
  private let servers: Servers
  private let slots: RedisSlots
  /// Whether `redis-benchmark` keeps its calls in flight on one connection to each primary, instead of one for each call.
  private let isPipelined: Bool

  static func start(in folder: URL, isPipelined: Bool) async throws -> RedisSubject {
    let servers = try await Servers.start(6, in: folder) { number, ports, path in
      [
        "redis-server", "--port", "\(ports[number])", "--bind", "127.0.0.1", "--dir", path, "--cluster-enabled", "yes",
        "--cluster-node-timeout", "2000", "--save", "", "--appendonly", "no",
      ]
    }
    let slots = RedisSlots()
    let client = RedisClient(servers.ports, slots)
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
    try await client.learnSlots()
    return RedisSubject(servers: servers, slots: slots, isPipelined: isPipelined)
  }

  func client() -> any StoreClient { RedisClient(servers.ports, slots) }

  /// Runs `redis-benchmark`, which takes a number of calls: first a few, to learn how many fill the time.
  func generate(_ load: StoreLoad) async throws -> StoreLoad.Result? {
    let connections = isPipelined ? min(3, load.inFlight) : load.inFlight
    func run(calls: Double) async throws -> StoreLoad.Result {
      let text = try await StoreLoad.output(of: [
        "redis-benchmark", "--cluster", "-p", "\(servers.ports[0])", "-c", "\(connections)", "-P",
        "\(load.inFlight / connections)", "-n", "\(Int(calls))", "-d", "\(load.bytes)", "-r", "\(StoreLoad.keys.count)",
        "-t", load.isWrite ? "set" : "get", "--csv",
      ])
      // The last line has calls per second, and the mean, least, median, p95, p99 and greatest latency in milliseconds.
      let figures = (text.split(separator: "\n").last ?? "").split(separator: ",").compactMap {
        Double($0.filter { $0 != "\"" })
      }
      guard figures.count == 7 else { throw StepFailure("redis-benchmark has printed no figures: \(text)") }
      return StoreLoad.Result(perSecond: figures[0], p50: figures[3] / 1e3, p99: figures[5] / 1e3)
    }
    // Its clock stops up to 250 ms late, so only a run of some seconds counts.
    let seconds = max(2 * load.seconds, 5)
    var calls = 1e6 * Double(min(load.inFlight, 20)) / Double(100 + load.bytes)
    while true {
      let result = try await run(calls: calls)
      if calls / result.perSecond >= 0.9 * seconds { return result }
      calls = result.perSecond * seconds * 1.1
    }
  }

  func owner(of key: String) async throws -> StartedProgram {
    let client = RedisClient(servers.ports, slots)
    guard let place = servers.ports.firstIndex(of: client.port(of: key)) else {
      throw RedisClient.Refusal(text: "no owner")
    }
    return servers.programs[place]
  }

  func stop() { servers.stop() }
}

/// The port of the primary of each hash slot. All clients share it, as the connections of a cluster client do.
private final class RedisSlots: Sendable {
  let ports = Mutex([Int?](repeating: nil, count: 16_384))

  /// The hash slot of a key without a hash tag: its CRC-16/XMODEM, modulo the number of slots.
  static func slot(of key: String) -> Int {
    let sum = key.utf8.reduce(UInt16(0)) { sum, byte in
      (0..<8).reduce(sum ^ UInt16(byte) << 8) { sum, _ in sum & 0x8000 == 0 ? sum << 1 : sum << 1 ^ 0x1021 }
    }
    return Int(sum % 16_384)
  }
}

/// Asks the primary of a key's hash slot, and a random server after a failure.
private final class RedisClient: StoreClient {
  struct Refusal: Error {
    let text: String
  }

  private let ports: [Int]
  private let slots: RedisSlots
  private let connections = Mutex<[Int: Exchange]>([:])

  init(_ ports: [Int], _ slots: RedisSlots) { (self.ports, self.slots) = (ports, slots) }

  func port(of key: String) -> Int { slots.ports.withLock { $0[RedisSlots.slot(of: key)] } ?? ports[0] }

  /// Reads which primary has which slots, from lines such as `ID 127.0.0.1:7001@17001 master … 0-5460`.
  func learnSlots() async throws {
    for match in try await ask(ports[0], "CLUSTER", "NODES").text().matches(of: /:(\d+)@.* (\d+)-(\d+)\n/) {
      guard let first = Int(match.2), let last = Int(match.3) else { continue }
      slots.ports.withLock { for slot in first...last { $0[slot] = Int(match.1) } }
    }
    guard slots.ports.withLock({ !$0.contains(nil) }) else { throw Refusal(text: "a hash slot has no primary") }
  }

  func set(_ key: String, to value: [UInt8]) async throws {
    let answer = try await route(key, ["SET", key], value)
    guard answer.starts(with: "+OK".utf8) else { throw Refusal(text: answer.text()) }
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
        slots.ports.withLock { $0[RedisSlots.slot(of: key)] = ports.randomElement() }
        throw error
      }
      guard answer.starts(with: "-MOVED".utf8), let next = answer.text().split(separator: ":").last else {
        return answer
      }
      port = Int(next.filter(\.isNumber)) ?? port
      slots.ports.withLock { $0[RedisSlots.slot(of: key)] = port }
    }
    throw Refusal(text: "sent from one to the next")
  }

  private func ask(_ port: Int, _ words: [String], _ value: [UInt8]?) async throws -> [UInt8] {
    let parts = words.map { Array($0.utf8) } + (value.map { [$0] } ?? [])
    let request = parts.reduce(into: Array("*\(parts.count)\r\n".utf8)) { request, part in
      request += "$\(part.count)\r\n".utf8
      request += part
      request += "\r\n".utf8
    }
    let known = connections.withLock { $0[port] }
    let connection = if let known { known } else { try await Exchange.connect(to: port, length: Self.length) }
    connections.withLock { $0[port] = connection }
    do { return try await connection.ask(request) } catch {
      connections.withLock { $0[port] = nil }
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
#endif
