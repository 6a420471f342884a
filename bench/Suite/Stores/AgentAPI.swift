#if Tools
import Foundation

/// The HTTP API of an agent that `Servers` has started, with its folder as `XDG_STATE_HOME`.
struct AgentAPI: Sendable {
  let port: Int
  let token: String

  /// Throws until the agent has logged its address.
  init(in folder: URL) throws {
    let log = try String(contentsOf: folder.appendingPathComponent("log"), encoding: .utf8)
    guard let port = log.firstMatch(of: /control API on \S+:(\d+)/).flatMap({ Int($0.1) }) else {
      throw Exchange.Broken(description: "an agent has not started: \(log.suffix(500))")
    }
    let file = try String(contentsOf: folder.appendingPathComponent("shoal/admin-\(port).token"), encoding: .utf8)
    (self.port, token) = (port, file.trimmingCharacters(in: .whitespacesAndNewlines))
  }

  func connect() async throws -> Exchange { try await Exchange.connect(to: port) { $0.httpLength } }

  /// Returns the body of a successful answer.
  ///
  /// - Parameter request: the method and the path.
  func ask(_ request: String, body: [UInt8] = [], on connection: Exchange) async throws -> String {
    let head =
      "\(request) HTTP/1.1\r\nHost: 127.0.0.1:\(port)\r\nAuthorization: Bearer \(token)\r\nContent-Length: \(body.count)\r\n\r\n"
    let answer = try await connection.ask(Array(head.utf8) + body)
    guard answer.starts(with: "HTTP/1.1 2".utf8), let start = answer.httpBodyStart else {
      throw Exchange.Broken(description: "\(request) has failed: \(answer.text())")
    }
    return answer.text(start..<answer.count)
  }
}
#endif
