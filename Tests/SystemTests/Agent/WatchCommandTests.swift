import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// `shoal watch`, as a second process beside an agent.
@Suite(.timeLimit(.minutes(5))) struct WatchCommandTests {
  /// Runs a test beside an agent that has a peer, which has no tags. The list of a lone new agent is held back.
  private func withPeer(_ body: (LockMachine) async throws -> Void) async throws {
    try await LockMachine.run { machine in
      let peer = try await AgentHarness.mesh(named: "peer", seeds: [machine.agent.mesh.endpoint])
      try await peer.setTags([:])
      #expect(try await machine.agent.waits { machine.agent.mesh.member(named: "peer")?.tags == [:] })
      try await body(machine)
      await peer.shutdown()
    }
  }

  private func names(in line: String) throws -> [String] {
    try ReportCoding.decode([String: [MemberReport]].self, from: Data(line.utf8))["members"]?.map(\.name) ?? []
  }

  @Test("a burst of changes during a run leads to one more run, and names never pass through a shell")
  func burst() async throws {
    try await withPeer { machine in
      let script =
        "mkdir $0/running || echo > $0/overlap; cat >> $0/runs; \(LockMachine.waiting(for: "go")); rmdir $0/running"
      let hostile = ["$(touch x)", "a'; exit #", "b\"`"]
      var others: [Mesh] = []
      let watch = try await machine.shoal("watch --tag zone=eu1", script) { watch, _ in
        try await machine.waits(for: "runs")
        for name in hostile {
          others.append(try await AgentHarness.mesh(named: name, seeds: [machine.agent.mesh.endpoint]))
        }
        #expect(try await machine.agent.waits { machine.agent.mesh.members.count == 5 })
        try machine.create("go")
        try await machine.waits(for: "runs", lines: 2)
        try await others[0].setTags([:])
        try await machine.waits(for: "runs", lines: 3)
        watch.send(SIGTERM)
      }
      for mesh in others { await mesh.shutdown() }
      #expect(watch.status == 0 && machine.lines("overlap").isEmpty, "\(watch)")
      let runs = try machine.lines("runs").map { Set(try names(in: $0)) }
      #expect(runs == [["a"], Set(hostile + ["a"]), Set(hostile.dropFirst() + ["a"])])
    }
  }

  @Test("a run that fails is repeated without a change")
  func retry() async throws {
    try await withPeer { machine in
      let watch = try await machine.shoal("watch", "echo run >> $0/runs; [ $(wc -l < $0/runs) -gt 1 ] || exit 3") {
        watch, _ in
        try await machine.waits(for: "runs", lines: 2)
        watch.send(SIGTERM)
      }
      #expect(watch.status == 0 && watch.errors.contains("status 3; retrying"), "\(watch)")
    }
  }

  #if os(Linux)
  @Test("the command of a killed watch is killed, too")
  func killed() async throws {
    try await withPeer { machine in
      let script = "echo $$ > $0/runs; \(LockMachine.waiting(for: "never"))"
      let watch = try StartedProgram(
        machine.command("watch", script), environment: machine.environment, output: .null, errors: .null)
      try await machine.waits(for: "runs")
      watch.send(SIGKILL)
      await watch.end()
      #expect(try await machine.agent.waits { [nil, "Z"].contains(processState(machine.lines("runs").joined())) })
    }
  }
  #endif

  @Test("SIGTERM ends the running command, too")
  func stop() async throws {
    try await withPeer { machine in
      let script = "trap 'echo ended > $0/end; exit' TERM; echo run > $0/runs; \(LockMachine.waiting(for: "never"))"
      let watch = try await machine.shoal("watch", script) { watch, _ in
        try await machine.waits(for: "runs")
        watch.send(SIGTERM)
      }
      #expect(watch.status == 0 && machine.lines("end") == ["ended"], "\(watch)")
    }
  }

  @Test(
    "a missing command or a wrong filter ends the watch at once",
    arguments: [(["--", "/nonexistent"], 127), ([], 64), (["--status", "gone", "--", "true"], 64)])
  func refused(arguments: [String], status: Int) async throws {
    try await withPeer { machine in
      let watch = try await FinishedProgram.run(
        [BuiltPrograms.shoal, "watch"] + arguments, environment: machine.environment)
      #expect(watch.status == status && !watch.errors.isEmpty, "\(watch)")
    }
  }
}
