import Foundation
import Programs
import Shoal
import ShoalAdmin
import TestSupport
import Testing

/// `shoal lock` and `shoal once`, as scripts and cron start them.
@Suite(.timeLimit(.minutes(5))) struct LockCommandTests {
  // MARK: shoal lock

  @Test("a command runs under the lock with its token, and its exit status is passed on")
  func lock() async throws {
    try await LockMachine.run { machine in
      let first = try await machine.shoal("lock deploy", "echo $SHOAL_TOKEN; exit 7")
      let second = try await machine.shoal("lock deploy --wait 0", "echo $SHOAL_TOKEN; kill -KILL $$")
      #expect((first.status, second.status) == (7, 137))
      let tokens = [first, second].map { UInt64($0.text.trimmingCharacters(in: .newlines)) ?? 0 }
      #expect(0 < tokens[0] && tokens[0] < tokens[1])
      #expect(try await machine.agent.client.entries(of: "locks", under: "").entries == [])
    }
  }

  @Test("a lock that is not free in time has an exit status of its own, and a lock that becomes free is taken")
  func taken() async throws {
    try await LockMachine.run { machine in
      let client = machine.agent.client
      let holder = try #require(try await client.takeLock("deploy", lease: .seconds(600), wait: .zero))
      let refused = try await machine.shoal("lock deploy --wait 0", "echo run")
      #expect(refused.status == 75 && refused.text.isEmpty && refused.errors.contains("deploy"))
      async let waiting = machine.shoal("lock deploy", "echo run")
      try await client.releaseLock("deploy", holder.token)
      #expect(try await waiting.text == "run\n")
    }
  }

  @Test("a command that is missing or cannot be run has the status that shells have, and leaves no lock")
  func missing() async throws {
    try await LockMachine.run { machine in
      for (command, status) in [("no-such-command", 127), (machine.folder, 126)] {
        let output = try await FinishedProgram.run(
          [BuiltPrograms.shoal, "lock", "deploy", "--", command], environment: machine.environment)
        #expect(output.status == status && output.errors.contains(command))
      }
      #expect(try await machine.agent.client.entries(of: "locks", under: "").entries == [])
    }
  }

  @Test("signals reach the command and what it has started")
  func signals() async throws {
    try await LockMachine.run { machine in
      // The child reports that it is ready. A child that started after the signal would keep the lock.
      let script = #"trap "echo told; exit 9" TERM; sh -c "echo ready; exec sleep 1000" & wait"#
      let output = try await machine.shoal("lock deploy", script) { program, out in
        let isReady = try await machine.agent.waits { try Data(contentsOf: URL(fileURLWithPath: out)).count > 0 }
        #expect(isReady)
        program.send(SIGTERM)
      }
      #expect(output.status == 9 && output.text == "ready\ntold\n")
    }
  }

  @Test("a command whose lock is lost is told to end, and killed if it does not")
  func lost() async throws {
    try await LockMachine.run { machine in
      let script = #"trap "echo told >> $0/told" TERM; echo > $0/ready; while :; do sleep 1000; done"#
      // The trap must run between SIGTERM and SIGKILL, which are at most a fifth of the lease apart.
      let output = try await machine.shoal("lock deploy --lease 15", script) { _, _ in
        #expect(try await machine.agent.waits { FileManager.default.fileExists(atPath: machine.folder + "/ready") })
        try await machine.agent.mesh.store("locks").remove("deploy")
      }
      #expect(output.status == 137 && output.errors.contains("deploy"))
      #expect(machine.lines("told") == ["told"])
    }
  }

  @Test("a script without #! is run by sh, with its arguments")
  func plainScript() async throws {
    try await LockMachine.run { machine in
      let script = machine.folder + "/plain"
      try Data(#"echo "$1""#.utf8).write(to: URL(fileURLWithPath: script))
      try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: script)
      let output = try await FinishedProgram.run(
        [BuiltPrograms.shoal, "lock", "deploy", "--", script, "two words"], environment: machine.environment)
      #expect(output.status == 0 && output.text == "two words\n")
    }
  }

  @Test(
    "a command that ends with 0 after its lock was lost is no success",
    arguments: [("lock backup", "backup"), ("once backup --every 1000d", "once backup")], [true, false])
  func lostSuccess(lock: (command: String, name: String), isTold: Bool) async throws {
    try await LockMachine.run { machine in
      let script = #"trap "exit 0" TERM; echo ready > $0/ready; \#(LockMachine.waiting(for: "go"))"#
      // With the long lease, the command ends by itself before the next renewal.
      let output = try await machine.shoal("\(lock.command) --lease \(isTold ? 15 : 600)", script) { _, _ in
        try await machine.waits(for: "ready")
        try await machine.agent.mesh.store("locks").remove(lock.name)
        if !isTold { try machine.create("go") }
      }
      #expect(output.status == 75 && output.errors.contains("lost"))
      #expect(try await machine.agent.client.entries(of: "once", under: "").entries == [])
    }
  }

  @Test("waiters go on waiting while their agent restarts, and so do commands that start meanwhile")
  func restart() async throws {
    try await LockMachine.run { machine in
      let client = machine.agent.client
      var tokens: [String: UInt64] = [:]
      for name in ["deploy", "once backup"] {
        tokens[name] = try await client.takeLock(name, lease: .seconds(600), wait: .zero)?.token
      }
      let folder = machine.folder
      func start(on address: AdminAddress) async throws -> AdminServer {
        try await AdminServer.start(
          .init(address: address, logger: AgentHarness.silent, tokenPath: { _ in folder + "/token" }),
          for: machine.agent.mesh)
      }
      let first = try await start(on: AdminAddress("127.0.0.1:0"))
      let options = "--admin \(first.address) --token-file \(folder)/token"
      async let lock = machine.shoal("lock deploy --wait 200 \(options)", "echo run")
      async let once = machine.shoal("once backup --every 1000d \(options)", "echo run")
      #expect(try await machine.shoal("lock deploy --wait 1 \(options)", "echo run").status == 75)
      await first.shutdown()
      async let late = machine.shoal("lock other --wait 200 \(options)", "echo run")
      #expect(try await machine.shoal("lock deploy --wait 1 \(options)", "echo run").status == 1)
      let second = try await start(on: first.address)
      for (name, token) in tokens { try await client.releaseLock(name, token) }
      let outputs = try await [lock, once, late]
      await second.shutdown()
      #expect(outputs.allSatisfy { $0.status == 0 && $0.text == "run\n" }, "\(outputs)")
    }
  }

  // MARK: shoal once

  @Test("a command that SIGTERM has cut short leaves the period free, although it ends with 0")
  func cutShort() async throws {
    try await LockMachine.run { machine in
      let script = #"trap "exit 0" TERM; echo ready > $0/ready; \#(LockMachine.waiting(for: "nothing"))"#
      let output = try await machine.shoal("once backup --every 1000d", script) { program, _ in
        try await machine.waits(for: "ready")
        program.send(SIGTERM)
      }
      #expect(output.status == 143)
      #expect(try await machine.shoal("once backup --every 1000d", "echo run").text == "run\n")
    }
  }

  @Test("once and date agree on the day, however TZ is written", arguments: ["EAST-14", "UTC+12"])
  func zone(zone: String) async throws {
    try await LockMachine.run { machine in
      // The day is shown before and after, because midnight may come in between.
      let output = try await FinishedProgram.run(
        ["/bin/sh", "-c", "date +%F; shoal once backup --every 1d -- date +%F"],
        environment: machine.environment.merging(["TZ": zone]) { $1 })
      let note = String(decoding: try await machine.agent.client.entry("backup", of: "once"), as: UTF8.self)
      #expect(output.text.split(separator: "\n").contains { note == "\($0)T00:00:00" }, "\(note), \(output)")
    }
  }

  @Test("without a quorum, the first holder in a cluster of several members is warned")
  func quorum() async throws {
    try await LockMachine.run { machine in
      #expect(try await machine.shoal("lock deploy", "true").errors.isEmpty)
      var placement = PlacementConfiguration()
      placement.storeMemoryLimit = 1 << 20
      let other = try await AgentHarness.mesh(named: "b", seeds: [machine.agent.mesh.endpoint], placement: placement)
      #expect(try await machine.agent.waits { machine.agent.mesh.members.count == 2 })
      #expect(try await machine.shoal("lock deploy", "true").errors.contains("no quorum"))
      #expect(try await machine.shoal("lock deploy", "true").errors.isEmpty)
      await other.shutdown()
    }
  }

  @Test("a note from a clock that is far ahead is reported, and skips no period silently")
  func noteAhead() async throws {
    try await LockMachine.run { machine in
      try await machine.agent.client.setEntry("backup", of: "once", to: Array("2999-01-01T00:00:00".utf8), life: nil)
      let careful = try await machine.shoal("once backup --every 1000d --never-twice", "echo run")
      #expect(careful.status == 1 && careful.text.isEmpty && careful.errors.contains("2999"))
      let first = try await machine.shoal("once backup --every 1000d", "echo run")
      #expect(first.status == 0 && first.text == "run\n" && first.errors.contains("2999"))
      let second = try await machine.shoal("once backup --every 1000d", "echo run")
      #expect(second.status == 0 && second.text.isEmpty && second.errors.isEmpty)
    }
  }

  @Test("of several machines that start a command in one period, one runs it, and the others end well")
  func once() async throws {
    try await LockMachine.run { machine in
      let outputs = try await withThrowingTaskGroup { group in
        for _ in 0..<4 {
          group.addTask { try await machine.shoal("once backup --every 1000d", "echo run | tee -a $0/runs") }
        }
        return try await group.reduce(into: []) { $0.append($1) }
      }
      #expect(outputs.map(\.status) == [0, 0, 0, 0])
      #expect(outputs.map(\.text).sorted() == ["", "", "", "run\n"])
      #expect(outputs.allSatisfy { $0.errors.isEmpty })
      // Another command has periods of its own, and a shorter period is a new one.
      #expect(try await machine.shoal("once cleanup --every 10000d", "echo run").text == "run\n")
      #expect(try await machine.shoal("once cleanup --every 10000d", "echo run").text == "")
      while machine.lines("runs").count < 3 {
        _ = try await machine.shoal("once backup --every 1s", "echo run >> $0/runs")
      }
    }
  }

  @Test("after a failure the next machine runs the command, until it succeeds; or none does, if it is told so")
  func failure() async throws {
    try await LockMachine.run { machine in
      func statuses(_ options: String, _ script: String) async throws -> [Int32] {
        try await withThrowingTaskGroup { group in
          for _ in 0..<4 {
            group.addTask { try await machine.shoal("once \(options) --every 1000d", script).status }
          }
          return try await group.reduce(into: []) { $0.append($1) }.sorted()
        }
      }
      let backups = try await statuses("backup", "echo run >> $0/runs; test $(wc -l < $0/runs) -ge 3 || exit 5")
      #expect(backups == [0, 0, 5, 5] && machine.lines("runs").count == 3)
      let payments = try await statuses("payment --never-twice", "echo run >> $0/payments; exit 5")
      #expect(payments == [0, 0, 0, 5] && machine.lines("payments").count == 1)
    }
  }

  @Test("when the machine dies that runs the command, another one runs it when the lease has ended")
  func death() async throws {
    try await LockMachine.run { machine in
      let dying = [BuiltPrograms.shoal, "once", "backup", "--every", "1000d", "--lease", "3", "--"]
      let program = try StartedProgram(
        dying + ["/bin/sh", "-c", "echo ready > $0/ready; \(LockMachine.waiting(for: "never"))", machine.folder],
        environment: machine.environment,
        output: .null, errors: .inherited)
      try await machine.waits(for: "ready")
      async let other = machine.shoal("once backup --every 1000d", "echo run")
      program.send(SIGKILL)
      await program.end()
      #expect(try await other.text == "run\n")
    }
  }

  @Test("what cannot be a period is refused", arguments: ["1", "0d", "d", "1w", "-1d", "99999999999d"])
  func period(text: String) async throws {
    let output = try await FinishedProgram.run([BuiltPrograms.shoal, "once", "a", "--every=\(text)", "--", "true"])
    #expect(output.status == 64 && output.errors.contains(text))
  }

  // MARK: The documentation

  @Test("the script in SHELLS.md, started on three machines at once, does what the page says")
  func documented() async throws {
    let page = try ProjectFile.text("docs/guides/SHELLS.md")
    let script = try #require(page.firstMatch(of: /```sh\n(#!\/bin\/sh\n[\s\S]*?)```/)).1
    try await LockMachine.run { machine in
      let file = machine.folder + "/nightly.sh"
      try Data(script.utf8).write(to: URL(fileURLWithPath: file))
      let outputs = try await withThrowingTaskGroup { group in
        for _ in 0..<3 {
          group.addTask {
            try await FinishedProgram.run(["/bin/sh", file, machine.folder], environment: machine.environment)
          }
        }
        return try await group.reduce(into: []) { $0.append($1) }
      }
      #expect(outputs.allSatisfy { $0.status == 0 }, "\(outputs)")
      #expect(outputs.map(\.text).sorted() == ["", "", "The report is written.\n"])
      #expect(machine.lines("published").count == 3)
    }
  }
}
