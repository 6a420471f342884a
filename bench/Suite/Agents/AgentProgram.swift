#if Tools
import ArgumentParser
import Foundation

/// An agent that `shoal-bench agents` runs.
enum AgentProgram: String, ExpressibleByArgument {
  case shoal, serf

  static let serfPath = "/usr/bin/serf"

  /// The command line of one agent, for `env`. Serf serves its RPC on the port after `port`.
  func command(number: Int, port: Int, seed: Int?, key: String, folder: String, shoal: String) -> [String] {
    switch self {
    case .shoal:
      ["XDG_STATE_HOME=\(folder)", "SHOAL_KEY=\(key)", shoal, "agent", "--name", "n\(number)"]
        + ["--bind", "127.0.0.1:\(port)", "--admin", "127.0.0.1:0"]
        + (seed.map { ["--seed", "127.0.0.1:\($0)"] } ?? [])
    case .serf:
      [Self.serfPath, "agent", "-node", "n\(number)", "-bind", "127.0.0.1:\(port)", "-encrypt", key]
        + ["-rpc-addr", "127.0.0.1:\(port + 1)"]
        + (seed.map { ["-retry-join", "127.0.0.1:\($0)", "-retry-interval", "1s"] } ?? [])
    }
  }

  /// Asks an agent for its number of live members, suspects included.
  func liveCount(port: Int, folder: URL) async throws -> Int {
    guard self == .shoal else { return try await Self.serfLiveCount(port: port + 1) }
    let agent = try AgentAPI(in: folder)
    let connection = try await agent.connect()
    defer { connection.close() }
    return try await agent.ask("GET /metrics", on: connection).split(separator: "\n").filter { line in
      ["alive", "suspect"].contains { line.hasPrefix("shoal_members{status=\"\($0)\"}") }
    }
    .reduce(0) { $0 + Int(Double($1.split(separator: " ").last ?? "") ?? 0) }
  }

  /// Uses Serf's RPC, which is MessagePack, because starting `serf members` would take CPU time from the agents. A
  /// second handshake follows the request, and its error marks the end of the answer.
  private static func serfLiveCount(port: Int) async throws -> Int {
    func text(_ text: String) -> [UInt8] { [0xA0 | UInt8(text.utf8.count)] + text.utf8 }
    func request(_ name: String) -> [UInt8] { [[0x82], text("Command"), text(name), text("Seq"), [1]].flatMap(\.self) }
    let handshake = [request("handshake"), [0x81], text("Version"), [1]].flatMap(\.self)
    let end = Array("already performed".utf8)
    let connection = try await Exchange.connect(to: port) { $0.suffix(64).contains(end) ? $0.count : nil }
    defer { connection.close() }
    return try await connection.ask(handshake + request("members") + handshake).ranges(of: text("alive")).count
  }
}
#endif
