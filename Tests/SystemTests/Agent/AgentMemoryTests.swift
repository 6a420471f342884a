#if os(Linux)
import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// The memory of an agent, as the limit of a container counts it.
@Suite(.timeLimit(.minutes(5)))
struct AgentMemoryTests {
  private typealias Ask = (_ method: String, _ path: String, _ body: Data) async throws -> HTTPAnswer

  /// Runs an agent that keeps its stores in a folder, until `body` returns.
  ///
  /// - Returns: the agent's peak memory in KiB.
  private func peak(in folder: String, _ body: (Ask) async throws -> Void) async throws -> Int {
    let command = [
      BuiltPrograms.shoal, "agent", "--insecure", "--name", "a", "--bind", "127.0.0.1:0", "--admin", "127.0.0.1:0",
      "--copies", "1", "--store-limit", "128", "--state", "\(folder)/state", "--store-file", "\(folder)/entries",
    ]
    let (lines, line) = AsyncStream.makeStream(of: String?.self)
    let agent = try RunningProgram(
      ["/bin/sh", "-c", "exec \"$0\" \"$@\" 2>&1"] + command, environment: ["XDG_STATE_HOME": folder],
      errors: folder + "/errors"
    ) { line.yield($0) }
    do {
      let first = await lines.first { $0?.contains("control API on ") ?? true } ?? nil
      let address = try #require(first).components(separatedBy: "control API on 127.0.0.1:")
      let port = try #require(address.last.flatMap { UInt16($0.prefix(while: \.isNumber)) })
      let token = try #require(try AdminTokens.read(from: "\(folder)/shoal/admin-\(port).token").strongest)
      let exchange = AdminHTTPTransport(address: AdminAddress(host: "127.0.0.1", port: port), timeout: .seconds(60))
      try await body { method, path, body in
        while true {
          let answer = try await exchange.perform(
            method, path, headers: [("Authorization", token.bearer)], body: body)
          // The agent has not joined yet, or is taking over its partitions.
          guard answer.status == 503 else { return answer }
        }
      }
      let status = try String(contentsOfFile: "/proc/\(agent.processID)/status", encoding: .utf8)
      let most = try #require(status.split(separator: "\n").first { $0.hasPrefix("VmHWM:") })
      // The agent leaves, and closes its files.
      kill(agent.processID, SIGTERM)
      for await line in lines where line == nil { break }
      await agent.end()
      return try #require(Int(most.filter(\.isNumber)))
    } catch {
      await agent.end()
      throw error
    }
  }

  @Test("an agent that reads its stores from disk takes no more memory than before")
  func restart() async throws {
    try await withFolder { folder in
      let filled = try await peak(in: folder) { ask in
        for number in 0..<800 {
          let value = Data(repeating: UInt8(truncatingIfNeeded: number), count: 64 << 10)
          let answer = try await ask("PUT", "/v1/stores/files/entries/\(number)", value)
          #expect(answer.status == 204)
        }
      }
      let restarted = try await peak(in: folder) { ask in
        let list = try await ask("GET", "/v1/stores/files/entries", Data())
        let entries = try ReportCoding.decode(StoreEntryListReport.self, from: list.body).entries
        #expect(entries.count == 800 && entries.allSatisfy { $0.bytes == 64 << 10 })
        let value = try await ask("GET", "/v1/stores/files/entries/7", Data()).body
        #expect(value == Data(repeating: 7, count: 64 << 10))
      }
      #expect(restarted < filled * 5 / 4)
    }
  }
}
#endif
