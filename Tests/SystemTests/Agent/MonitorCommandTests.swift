#if os(Linux)
import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// `shoal monitor` on a terminal. Each test waits for what the terminal shows.
@Suite(.timeLimit(.minutes(5)))
struct MonitorCommandTests {
  private func monitor(_ agent: AgentHarness) throws -> [String] {
    let file = try #require(agent.server.writtenTokenFile)
    return ["monitor", "--admin", "\(agent.server.address)", "--token-file", file]
  }

  @Test("it begins with the verdict, and shows all members, on large and on small terminals", arguments: [80, 40])
  func members(columns: Int) async throws {
    try await AgentHarness.run(beside: ["多米-2", "orders-3"]) { agent, _ in
      try await TerminalProgram.run(monitor(agent), columns: columns, rows: columns == 80 ? 24 : 10) { terminal in
        for text in ["✓ healthy", "3 members, ★ coordinator a", "多米-2", "orders-3", "q quit"] {
          #expect(await terminal.shows(text), "\(text)")
        }
        try terminal.press("q")
        #expect(await terminal.end() == .success)
      }
    }
  }

  @Test("keys find a member, drain it, and ask why it is as it is")
  func keys() async throws {
    try await AgentHarness.run(beside: ["b", "c"]) { agent, others in
      try await TerminalProgram.run(monitor(agent)) { terminal in
        #expect(await terminal.shows("3 members"))
        try terminal.press("/B\r")
        #expect(await terminal.shows("1 with \"B\""))
        try terminal.press("d")
        #expect(await terminal.shows("Drain b?"))
        try terminal.press("y")
        #expect(await terminal.shows("‖ b"))
        #expect(others[0].myself.flags.contains(.draining))
        try terminal.press("\r")
        #expect(await terminal.shows("b (\(others[0].id.short), \(others[0].endpoint)) is alive since "))
        terminal.forget()
        // Escape goes back, and then ends the filter.
        try terminal.press("\u{1B}")
        #expect(await terminal.shows("1 with \"B\""))
        terminal.forget()
        try terminal.press("\u{1B}")
        #expect(await terminal.shows("\u{1B}[K3 members"))
      }
    }
  }

  @Test("it tells that partitions have moved, and why")
  func rebalancing() async throws {
    try await AgentHarness.run(placement: .init()) { agent in
      #expect(try await agent.waits { agent.mesh.placement.isComplete })
      try await TerminalProgram.run(monitor(agent)) { terminal in
        #expect(await terminal.shows("✓ healthy"))
        let other = try await AgentHarness.mesh(named: "b", seeds: [agent.mesh.endpoint], placement: .init())
        #expect(await terminal.shows("Moved 256 partitions in "))
        await other.shutdown()
      }
    }
  }

  @Test("a member that is replaced before its death is noticed has restarted")
  func replaced() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, others in
      try await TerminalProgram.run(monitor(agent)) { terminal in
        #expect(await terminal.shows("2 members"))
        await others[0].shutdown()
        let next = try await AgentHarness.mesh(named: "b", seeds: [agent.mesh.endpoint])
        #expect(await terminal.shows("restarted"))
        await next.shutdown()
      }
    }
  }

  @Test("it keeps the picture while its agent is away, and is live again when the agent answers")
  func restart() async throws {
    try await AgentHarness.run(beside: ["b"]) { agent, _ in
      try await TerminalProgram.run(monitor(agent)) { terminal in
        #expect(await terminal.shows("2 members, ★ coordinator a"))
        terminal.forget()
        await agent.server.shutdown()
        #expect(await terminal.shows("s ago; trying again"))
        terminal.forget()
        let file = try #require(agent.server.writtenTokenFile)
        let server = try await AdminServer.start(
          .init(address: agent.server.address, logger: AgentHarness.silent, tokenPath: { _ in file }), for: agent.mesh
        )
        #expect(await terminal.shows("2 members, ★ coordinator a"))
        try terminal.press("q")
        #expect(await terminal.end() == .success)
        await server.shutdown()
      }
    }
  }

  /// What ends the program, and its status then.
  enum Ending: CaseIterable {
    case q, controlC, terminate, otherSignal

    var status: Int32 { self == .otherSignal ? 128 + SIGUSR1 : 0 }
  }

  @Test("however it ends, the terminal is as before", arguments: Ending.allCases)
  func ending(by ending: Ending) async throws {
    try await AgentHarness.run { agent in
      try await TerminalProgram.run(monitor(agent)) { terminal in
        #expect(await terminal.shows("q quit"))
        switch ending {
        case .q: try terminal.press("q")
        case .controlC: try terminal.press("\u{3}")
        case .terminate: kill(terminal.processID, SIGTERM)
        case .otherSignal: kill(terminal.processID, SIGUSR1)
        }
        #expect(await terminal.shows(TerminalProgram.restored))
        // The cursor, and the first screen.
        #expect(terminal.text.contains("\u{1B}[?25h\u{1B}[?1049l"))
        #expect(await terminal.end() == .status(ending.status))
      }
    }
  }

  @Test("NO_COLOR turns colours off", arguments: [false, true])
  func colours(areOff: Bool) async throws {
    try await AgentHarness.run { agent in
      let environment = areOff ? ["NO_COLOR": "1"] : [:]
      try await TerminalProgram.run(monitor(agent), environment: environment) { terminal in
        #expect(await terminal.shows("✓ healthy"))
        let hasColours = (30...37).contains { terminal.text.contains("\u{1B}[\($0)m") }
        #expect(hasColours != areOff)
      }
    }
  }

  @Test("a change of the window's size redraws the picture")
  func size() async throws {
    try await AgentHarness.run { agent in
      try await TerminalProgram.run(monitor(agent)) { terminal in
        #expect(await terminal.shows("✓ healthy"))
        terminal.forget()
        let stty = ["/bin/sh", "-c", "stty cols 40 rows 10 < \(terminal.terminal)"]
        let change = try await FinishedProgram.run(stty)
        #expect(change.status == 0)
        // The last line of the smaller window.
        #expect(await terminal.shows("\u{1B}[10;1H"))
      }
    }
  }

  @Test("if the first connection fails, it says so and ends")
  func noAgent() async throws {
    // The system never assigns this port.
    try await TerminalProgram.run(["monitor", "--admin", "127.0.0.1:1"]) { terminal in
      #expect(await terminal.shows("No agent answers at 127.0.0.1:1"))
      #expect(await terminal.end() == .status(1))
    }
  }
}
#endif
