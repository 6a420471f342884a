#if os(Linux)
import Foundation
import Programs
import Shoal
import ShoalAdmin
import TestSupport
import Testing

/// How `shoal lock` treats the programs that its command starts, and the terminal.
@Suite(.timeLimit(.minutes(5))) struct LockProcessTests {
  /// - Parameter wrapper: `timeout` moves into a process group of its own.
  @Test("after SIGTERM the lock is kept until the programs of the command have ended", arguments: ["", "timeout 200"])
  func slowChild(wrapper: String) async throws {
    try await LockMachine.run { machine in
      let child = #"trap "echo told > $0/told" TERM; echo ready > $0/ready; \#(LockMachine.waiting(for: "go"))"#
      let output = try await machine.shoal("lock deploy", "\(wrapper) sh -c '\(child)' $0; echo never") { program, _ in
        try await machine.waits(for: "ready")
        program.send(SIGTERM)
        try await machine.waits(for: "told")
        #expect(try await machine.shoal("lock deploy --wait 1", "true").status == 75)
        try machine.create("go")
      }
      #expect(output.status == 143 && output.text.isEmpty)
      #expect(try await machine.shoal("lock deploy --wait 0", "true").status == 0)
    }
  }

  /// A stand-in for `su -c`, which needs no root: it runs its arguments in a new session, and waits for them.
  private static let su = #"printf '#!/bin/sh\nsetsid "$@" & wait\n' > $0/su; chmod +x $0/su; $0/su"#

  @Test(
    "a signal ends the programs under su and timeout", arguments: ["lock deploy", "watch"],
    [(su, SIGTERM), (su, SIGKILL), ("timeout 200", SIGTERM)])
  func wrapped(command: String, way: (wrapper: String, signal: Int32)) async throws {
    try await LockMachine.run { machine in
      let peer = try await AgentHarness.mesh(named: "peer", seeds: [machine.agent.mesh.endpoint])
      let script = "\(way.wrapper) sh -c 'echo $$ > $0/child; \(LockMachine.waiting(for: "nothing"))' $0; echo never"
      let program = try StartedProgram(
        machine.command(command, script), environment: machine.environment, output: .null, errors: .null)
      try await machine.waits(for: "child")
      program.send(way.signal)
      await program.end()
      let child = try #require(machine.lines("child").first)
      #expect(try await machine.agent.waits { [nil, "Z"].contains(processState(child)) })
      await peer.shutdown()
    }
  }

  @Test("a program that detaches by setsid is neither signalled nor awaited")
  func detached() async throws {
    try await LockMachine.run { machine in
      let daemon = "echo 1 > $0/ready; \(LockMachine.waiting(for: "go")); echo 1 > $0/alive"
      let script = "setsid sh -c '\(daemon)' $0 >/dev/null 2>&1 & wait"
      _ = try await machine.shoal("lock deploy", script) { program, _ in
        try await machine.waits(for: "ready")
        program.send(SIGTERM)
      }
      try machine.create("go")
      try await machine.waits(for: "alive")
    }
  }

  @Test("a command keeps the nice value", arguments: ["lock deploy", "once backup --every 1000d"])
  func niceValue(command: String) async throws {
    try await LockMachine.run { machine in
      let output = try await FinishedProgram.run(
        ["/usr/bin/nice", "-n", "40"] + machine.command(command, "nice"), environment: machine.environment)
      #expect(output.text.split(separator: "\n") == ["19"])
    }
  }

  @Test("a watch collects a program that its command has left behind")
  func zombie() async throws {
    try await LockMachine.run { machine in
      let peer = try await AgentHarness.mesh(named: "peer", seeds: [machine.agent.mesh.endpoint])
      let script =
        "[ -e $0/child ] || { (\(LockMachine.waiting(for: "go"))) & echo $! > $0/child; echo $$ > $0/parent; }"
      _ = try await machine.shoal("watch", script) { watch, _ in
        try await machine.waits(for: "parent")
        #expect(try await machine.agent.waits { processState(machine.lines("parent")[0]) == nil })
        try machine.create("go")
        #expect(try await machine.agent.waits { processState(machine.lines("child")[0]) == nil })
        watch.send(SIGTERM)
      }
      await peer.shutdown()
    }
  }

  @Test("a program in the background goes on after a normal exit, without the lock")
  func background() async throws {
    try await LockMachine.run { machine in
      let script = "(\(LockMachine.waiting(for: "go")); echo alive > $0/alive) &"
      #expect(try await machine.shoal("lock deploy", script).status == 0)
      #expect(try await machine.shoal("lock deploy --wait 0", "true").status == 0)
      try machine.create("go")
      try await machine.waits(for: "alive")
    }
  }

  @Test(
    "when the process group of shoal lock is killed, the programs of the command end", arguments: ["", "timeout 200"])
  func killed(wrapper: String) async throws {
    try await LockMachine.run { machine in
      let inner = #"trap "" TERM; echo $$ > $0/child; \#(LockMachine.waiting(for: "nothing"))"#
      let script = "\(wrapper) sh -c '\(inner)' $0 & wait"
      let program = try StartedProgram(
        machine.command("lock deploy", script), environment: machine.environment, output: .null, errors: .inherited)
      try await machine.waits(for: "child")
      #expect(try await machine.shoal("lock deploy --wait 0", "true").status == 75)
      program.killGroup()
      await program.end()
      let child = try #require(machine.lines("child").first)
      #expect(try await machine.agent.waits { [nil, "Z"].contains(processState(child)) })
    }
  }

  @Test(
    "a command is killed, too, when shoal is killed while it starts the command",
    arguments: ["lock deploy", "once backup --every 1000d", "watch"])
  func killedAtStart(command: String) async throws {
    try await LockMachine.run { machine in
      let shell = machine.folder + "/sh"
      // Another process writes the file, because a child of this one might inherit it open, which prevents a lease.
      let copying = try await FinishedProgram.run(["/bin/cp", "/bin/sh", shell])
      try #require(copying.isSuccess)
      // While a file has a write lease, the system holds up a process that executes it.
      let (setSignal, setLease, getLease): (Int32, Int32, Int32) = (10, 1_024, 1_025)
      let file = unsafe open(shell, O_RDONLY | O_CLOEXEC)
      defer { close(file) }
      try #require(fcntl(file, setSignal, SIGURG) == 0 && fcntl(file, setLease, F_WRLCK) == 0)

      let output = StartedProgram.makePipe()
      let program = try StartedProgram(
        [BuiltPrograms.shoal] + command.split(separator: " ").map(String.init)
          + ["--", shell, "-c", LockMachine.waiting(for: "never"), machine.folder],
        environment: machine.environment, output: .handle(output.fileHandleForWriting), errors: .null)
      try output.fileHandleForWriting.close()
      let isStarting = try await machine.agent.waits { fcntl(file, getLease) != F_WRLCK }
      program.send(SIGKILL)
      await program.end()
      try #require(isStarting && fcntl(file, setLease, F_UNLCK) == 0)

      var reading = pollfd(fd: output.fileHandleForReading.fileDescriptor, events: Int16(POLLIN), revents: 0)
      let hasClosedOutput = try await machine.agent.waits { unsafe poll(&reading, 1, 0) == 1 }
      #expect(hasClosedOutput && reading.revents == Int16(POLLHUP))
      try output.fileHandleForReading.close()
    }
  }

  @Test("Ctrl-Z between fork and exec does not stop the new process, for which its parent waits")
  func suspendedAtStart() async throws {
    let module = ProjectFile.root + "/Sources/CShoalSpawn"
    let program = """
      #include <pthread.h>
      #include <signal.h>
      #include "CShoalSpawn.h"
      static void suspend(void) { raise(SIGTSTP); }
      int main(void) {
        char *const arguments[] = {"/bin/true", 0}, *const variables[] = {0};
        signal(SIGTSTP, SIG_DFL);
        pthread_atfork(0, 0, suspend);
        return shoal_spawn(arguments, variables, (struct shoal_setup){0, -1, -1, -1, true}) < 0;
      }
      """
    try await withFolder { folder in
      try program.write(toFile: "\(folder)/main.c", atomically: true, encoding: .utf8)
      let script = #"clang -Werror -pthread -I"$1/include" "$1/spawn.c" $0/main.c -o $0/main && exec $0/main"#
      let output = try await FinishedProgram.run(
        ["/bin/sh", "-c", script, folder, module], environment: ProcessInfo.processInfo.environment)
      #expect(output.isSuccess, "\(output)")
    }
  }

  @Test("a command is searched in PATH, and a script without #! is run by sh")
  func search() async throws {
    try await LockMachine.run { machine in
      let setUp = #"cd $0 && mkdir a b && echo 'echo a' > a/job && echo 'echo b $1' > b/job && chmod +x b/job"#
      let settingUp = try await FinishedProgram.run(
        ["/bin/sh", "-c", setUp, machine.folder], environment: machine.environment)
      try #require(settingUp.isSuccess)
      for (folders, status, text) in [
        (["none", String(repeating: "x", count: 5_000), "a", "b"], 0, "b word\n"), (["a", "none"], 126, ""),
        (["none"], 127, ""),
      ] {
        let path = folders.map { "\(machine.folder)/\($0)" }.joined(separator: ":")
        let output = try await FinishedProgram.run(
          [BuiltPrograms.shoal, "lock", "deploy", "--", "job", "word"],
          environment: machine.environment.merging(["PATH": path]) { $1 })
        #expect(output.status == status && output.text == text, "\(folders): \(output)")
      }
    }
  }

  @Test("after SIGTERM and then SIGKILL, a program in another group ends, although its parent has exited")
  func orphan() async throws {
    try await LockMachine.run { machine in
      let inner = #"trap "echo told > $0/told" TERM; echo $$ > $0/child; \#(LockMachine.waiting(for: "nothing"))"#
      let program = try StartedProgram(
        machine.command("lock deploy", "echo $$ > $0/leader; timeout 200 sh -c '\(inner)' $0; :"),
        environment: machine.environment, output: .null, errors: .null)
      try await machine.waits(for: "child")
      let (leader, child) = try (#require(machine.lines("leader").first), #require(machine.lines("child").first))
      program.send(SIGTERM)
      try await machine.waits(for: "told")
      #expect(try await machine.agent.waits { processState(leader) == nil })
      program.killGroup()
      await program.end()
      #expect(try await machine.agent.waits { [nil, "Z"].contains(processState(child)) })
    }
  }

  @Test("a program that shoal lock has inherited from a script is neither signalled nor awaited")
  func inherited() async throws {
    try await LockMachine.run { machine in
      let helper = #"echo > $0/helper; \#(LockMachine.waiting(for: "go")); echo alive > $0/alive"#
      let script = #"timeout 200 sh -c '\#(helper)' $0 & \#(LockMachine.waiting(for: "helper")); exec "$@""#
      let program = try StartedProgram(
        ["/bin/sh", "-c", script, machine.folder] + machine.command("lock deploy", "echo ready > $0/ready; sleep 200"),
        environment: machine.environment, output: .null, errors: .null)
      try await machine.waits(for: "ready")
      program.send(SIGTERM)
      await program.end()
      try machine.create("go")
      try await machine.waits(for: "alive")
    }
  }

  // MARK: In a terminal

  /// Types a line into an interactive shell. The variable `JOB` has a script, and `D` the shared folder.
  private func type(
    _ line: String, job: String, _ body: (LockMachine, inout TerminalProgram) async throws -> Void
  ) async throws {
    try await LockMachine.run { machine in
      let environment = machine.environment.merging(["JOB": job, "D": machine.folder]) { $1 }
      try await TerminalProgram.run(program: "/bin/bash", ["--norc", "-i"], environment: environment) { terminal in
        try terminal.press(line + "\n")
        try await body(machine, &terminal)
      }
    }
  }

  @Test(
    "Ctrl-C stops a script, and the lock is released",
    arguments: ["lock deploy", "once backup --every 1000d"], ["", "< /dev/null"])
  func interrupt(command: String, input: String) async throws {
    // The command of `once` hides the interruption.
    let trap = command.hasPrefix("once") ? "trap 'exit 0' INT; " : ""
    try await type(
      #"bash -c 'for step in 1 2; do shoal \#(command) -- sh -c "$JOB" $D \#(input); done'"#,
      job: "\(trap)echo begun >> $0/steps; \(LockMachine.waiting(for: "nothing"))"
    ) { machine, terminal in
      try await machine.waits(for: "steps")
      #expect(try await machine.shoal("lock other", "true").status == 0)
      try terminal.press("\u{3}")
      try terminal.press("echo status $?\n")
      #expect(await terminal.shows("status 130"))
      #expect(machine.lines("steps") == ["begun"])
      for store in ["locks", "once"] {
        #expect(try await machine.agent.client.entries(of: store, under: "").entries == [])
      }
    }
  }

  @Test("the command reads the terminal, and afterwards the script does")
  func reading() async throws {
    try await type(
      #"sh -c 'shoal lock deploy -- sh -c "$JOB"; read word; echo "script has $word"'"#,
      job: #"echo ready; read word; echo "command has $word""#
    ) { _, terminal in
      #expect(await terminal.shows("ready"))
      try terminal.press("one\ntwo\n")
      #expect(await terminal.shows("command has one"))
      #expect(await terminal.shows("script has two"))
    }
  }

  @Test(
    "a script keeps the terminal while its command does not use it, and goes on when the command interrupts itself")
  func script() async throws {
    try await type(
      #"bash -c 'shoal lock deploy -- sh -c "$JOB" $D < /dev/tty & read word; echo "script has $word"; touch $D/go; wait; shoal lock other -- sh -c "kill -INT \$\$"; echo "after $?"'"#,
      job: "echo begun >> $0/steps; \(LockMachine.waiting(for: "go"))"
    ) { machine, terminal in
      try await machine.waits(for: "steps")
      try terminal.press("one\n")
      #expect(await terminal.shows("script has one"))
      #expect(await terminal.shows("after 130"))
    }
  }

  @Test("a second Ctrl-C kills programs that have ignored the first")
  func leftovers() async throws {
    try await type(
      #"shoal lock deploy -- sh -c "$JOB" $D"#,
      job: "sleep 1000 & echo $! > $0/child; \(LockMachine.waiting(for: "nothing"))"
    ) { machine, terminal in
      try await machine.waits(for: "child")
      #expect(try await machine.shoal("lock other", "true").status == 0)
      try terminal.press("\u{3}")
      #expect(await terminal.shows("Ctrl-C kills it"))
      try terminal.press("\u{3}")
      #expect(try await machine.shoal("lock deploy", "true").status == 0)
      #expect(processState(try #require(machine.lines("child").first)) == nil)
    }
  }

  @Test("both sides of a pipeline can read the terminal while the command runs")
  func pipeline() async throws {
    try await type(
      #"shoal lock deploy -- sh -c "$JOB" $D | sh -c 'read one; read two < /dev/tty; echo "pager has $one $two"'"#,
      job: "echo ready >&2; read word; echo $word; \(LockMachine.waiting(for: "nothing"))"
    ) { _, terminal in
      #expect(await terminal.shows("ready"))
      try terminal.press("one\ntwo\n")
      #expect(await terminal.shows("pager has one two"))
    }
  }

  @Test("a command whose group is stopped for the terminal right at its start does not hang the lock")
  func earlyStop() async throws {
    try await type(
      #"for turn in $(seq 30); do shoal lock deploy -- sh -c "$JOB" || break; done; echo "$turn turns""#,
      job: "trap '' TTIN; n=0; while [ $((n += 1)) -lt 2000 ]; do kill -s TTIN 0; done"
    ) { _, terminal in
      #expect(await terminal.shows("30 turns"))
    }
  }

  @Test("Ctrl-Z stops the whole job, and fg continues it", arguments: ["", "| cat"], ["", "timeout 200"])
  func suspend(pipeline: String, wrapper: String) async throws {
    try await type(
      #"shoal lock deploy --lease 600 -- sh -c "$JOB" $D \#(pipeline)"#,
      job: #"\#(wrapper) sleep 1000 & echo $! > $0/child; read word; kill $!; echo "command has $word""#
    ) { machine, terminal in
      try await machine.waits(for: "child")
      #expect(try await machine.shoal("lock other", "true").status == 0)
      try terminal.press("\u{1A}")
      #expect(await terminal.shows("Stopped"))
      let child = try #require(machine.lines("child").first)
      #expect(try await machine.agent.waits { processState(child) == "T" })
      try terminal.press("fg\none\n")
      #expect(await terminal.shows("command has one"))
    }
  }
}

/// The letter for the state of a process, such as T for stopped and Z for ended; nil when the process is gone.
func processState(_ processID: String) -> Character? {
  (try? String(contentsOfFile: "/proc/\(processID)/stat", encoding: .utf8))?.split(separator: ") ").last?.first
}
#endif
