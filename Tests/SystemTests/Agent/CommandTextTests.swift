import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// What commands print of texts that come from others, and how much input they read.
@Suite(.timeLimit(.minutes(5))) struct CommandTextTests {
  /// The one-character form of `ESC [`, and a character that reverses the text after it.
  private let controls = "\u{9B}31m\u{202E}"

  private func shoal(_ arguments: [String], on machine: LockMachine) async throws -> FinishedProgram {
    try await FinishedProgram.run([BuiltPrograms.shoal] + arguments, environment: machine.environment)
  }

  @Test("control characters are escaped in results and errors, but not in values and JSON")
  func escaped() async throws {
    try await LockMachine.run { machine in
      try await machine.agent.client.setEntry(controls, of: "files", to: Array(controls.utf8), life: nil)
      for arguments in [
        ["tags", "role=\(controls)"], ["members"], ["entries", "files"], ["why", controls], [controls],
      ] {
        let output = try await shoal(arguments, on: machine)
        #expect((output.text + output.errors).contains(#"\u{009B}31m\u{202E}"#), "\(output)")
      }
      #expect(try await shoal(["get", "files", controls], on: machine).text == controls)
      #expect(try await shoal(["tags", "a=b", "--json"], on: machine).text.contains(controls))
    }
  }

  @Test("control characters are escaped in the agent's log")
  func log() async throws {
    try await LockMachine.run { machine in
      let script = #"exec shoal agent --insecure --name "$1" --bind 127.0.0.1:0 --admin 127.0.0.1:0 2> $0/log"#
      _ = try await FinishedProgram.run(
        ["/bin/sh", "-c", script, machine.folder, controls],
        environment: machine.environment.filter { $0.key == "PATH" }
      ) { agent, _ in
        try await machine.waits(for: "log")
        agent.send(SIGTERM)
      }
      let log = machine.lines("log").joined()
      #expect(log.contains(#"\u{009B}31m\u{202E}"#) && !log.contains(controls), "\(log)")
    }
  }

  @Test("columns are aligned by their width on a terminal")
  func aligned() async throws {
    try await LockMachine.run { machine in
      for key in ["orders", "订单订单", "🐟", controls] {
        try await machine.agent.client.setEntry(key, of: "files", to: [], life: nil)
      }
      let rows = try await shoal(["entries", "files"], on: machine).text.split(separator: "\n").dropFirst()
      #expect(rows.count == 4 && Set(rows.map { TerminalText.width(of: String($0)) }).count == 1, "\(rows)")
    }
  }

  @Test("without a quorum, safe says that it cannot tell a missing member")
  func safe() async throws {
    try await AgentHarness.run { agent in
      try #require(try await agent.waits { agent.mesh.coordinator != nil })
      let output = try await FinishedProgram.run([BuiltPrograms.shoal, "safe", "--admin", "\(agent.client.address)"])
      #expect(output.status == 0 && output.errors.contains("cannot tell that a member is missing"))
    }
  }

  @Test("entries prints a page, and names the token for the next one")
  func pages() async throws {
    try await LockMachine.run { machine in
      for key in ["a", "b", "c"] { try await machine.agent.client.setEntry(key, of: "files", to: [], life: nil) }
      let first = try await shoal(["entries", "files", "--page-size", "2"], on: machine)
      let token = try #require(first.errors.firstMatch(of: /--page-token (\S+)/)).1
      let second = try await shoal(
        ["entries", "files", "--page-size", "2", "--page-token", String(token)], on: machine)
      let keys = [first, second].map { $0.text.split(separator: "\n").dropFirst().map { $0.prefix(1) } }
      #expect(keys.map(\.count) == [2, 1] && keys.joined().sorted() == ["a", "b", "c"] && second.errors.isEmpty)
    }
  }

  @Test(
    "an input without end is refused",
    arguments: ["yes | shoal set files endless", "shoal members --tls-ca /dev/zero"])
  func endless(script: String) async throws {
    try await LockMachine.run { machine in
      let output = try await FinishedProgram.run(["/bin/sh", "-c", script], environment: machine.environment)
      #expect(output.status == 1 && output.errors.contains("bytes"), "\(output)")
    }
  }
}
