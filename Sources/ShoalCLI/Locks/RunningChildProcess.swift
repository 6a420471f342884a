#if Tools
import Foundation
import ShoalInput
import ShoalOptions
import Synchronization

/// The command of `shoal lock`, `once` or `watch`, or of a health check. A command in the place of this program also gets
/// its signals.
///
/// The command leads a process group, so that signals also reach the programs that it has started. A signal to end also
/// reaches the other groups in its `ProcessTree`, and the command then counts as running until all are empty. After a
/// normal exit, only a background command's programs are killed. If this program is killed, a watcher kills the groups.
final class RunningChildProcess: Sendable {
  private struct State {
    /// The command's process ID, which also names its group. Nil before the start, and after the end.
    var group: pid_t?
    var interruption: Int32?
    /// Whether the command has ended, and the user was told that other programs of its group still run.
    var hasLeftovers = false
    /// Whether this program has passed Ctrl-Z on to the command, and has not stopped since.
    var isSuspending = false
    /// Ends the group if this program dies.
    var killer: ProcessGroupWatchdog?
    /// Reports the terminal's signals.
    var listener: ProcessGroupWatchdog?

    /// Whether the command got SIGKILL. Groups that appear later get it too.
    var isKilled = false
    var tree: ProcessTree?

    /// Finds the further groups that the command's programs have made, and tells the watcher of them.
    mutating func otherGroups() -> [pid_t] {
      guard let group, let groups = tree?.groups() else { return [] }
      let others = groups.filter { $0 != group && $0 != killer?.processID }.sorted()
      killer?.watch([group] + others)
      return others
    }
  }

  /// Signals that tell a command to end.
  private static let interruptions = [SIGHUP, SIGINT, SIGQUIT, SIGTERM]

  private let command: ChildCommand
  private let jobControl: TerminalJobControl?
  private let mayRun: @Sendable () -> Bool
  private let state = Mutex(State())

  /// Starts a command.
  ///
  /// - Parameter mayRun: is asked before a stopped command is continued. If it returns false, the command is killed.
  /// - Throws: `CommandFailure` with the status that a shell has for a command that is missing or cannot be run.
  init(_ command: ChildCommand, mayRun: @escaping @Sendable () -> Bool = { true }) throws(CommandFailure) {
    self.mayRun = mayRun
    self.command = command
    jobControl = command.isInPlace ? TerminalJobControl() : nil
    // While SIGCHLD is ignored, as this program's parent may have set it, the system does not keep the exit status.
    signal(SIGCHLD, SIG_DFL)
    Self.adoptOrphans()
    do throws(ProcessSpawner.Failure) {
      // Signals that come meanwhile wait for the state's lock, and so reach the command.
      try state.withLock { state throws(ProcessSpawner.Failure) in
        // A signal that was ignored from the beginning, as by `nohup`, is ignored by the command as well.
        let caught = command.isInPlace ? Self.interruptions + [SIGUSR1, SIGUSR2, SIGTSTP, SIGTTIN, SIGTTOU] : []
        CaughtSignals.handle(caught.filter { !CaughtSignals.isIgnored($0) }) { self.received($0) }
        let tree = command.isBackground ? nil : ProcessTree()
        let (group, killer) = try ProcessGroupWatchdog.start(command)
        state.tree = tree ?? ProcessTree(session: group)
        if let jobControl, jobControl.isForCommand { jobControl.give(to: group) }
        (state.group, state.killer) = (group, killer)
        state.listener = jobControl == nil ? nil : .listening(in: group)
      }
    } catch {
      throw CommandFailure(
        "\(command.name) could not be run: \(error).",
        status: error.number == ENOENT ? .noSuchCommand : .unusableCommand)
    }
  }

  /// The first signal to end that this program has got or sent, even after the command's end.
  var interruption: Int32? { state.withLock { $0.interruption } }

  /// Sends a signal to the command's process group, unless the command has ended.
  func send(_ number: Int32) {
    state.withLock { state in
      let isInterruption = number == SIGKILL || Self.interruptions.contains(number)
      if isInterruption { state.interruption = state.interruption ?? number }
      guard let group = state.group else { return }
      state.isKilled = state.isKilled || number == SIGKILL
      for group in [group] + (isInterruption ? state.otherGroups() : []) {
        kill(-group, number)
        // A stopped process would not act on the signal.
        if isInterruption { resume(group) }
      }
    }
  }

  /// Waits until the command has ended.
  func end() async -> LockedCommandOutcome {
    // Once this program is killed, the watcher cannot find the groups of orphans, so it is told of them beforehand.
    let watching = Task {
      while (try? await Task.sleep(for: .milliseconds(250))) != nil { state.withLock { _ = $0.otherGroups() } }
    }
    defer { watching.cancel() }
    return await withCheckedContinuation { continuation in
      Thread.detachNewThread { continuation.resume(returning: self.wait()) }
    }
  }

  // MARK: Signals and the terminal

  private func received(_ number: Int32) {
    // Programs that a script has started in the background ignore Ctrl-C.
    if number == SIGINT, state.withLock({ $0.hasLeftovers }) { return send(SIGKILL) }
    guard [SIGTSTP, SIGTTIN, SIGTTOU].contains(number) else { return send(number) }
    // Without a terminal these signals are dropped: no shell would continue the job, and its lock would expire.
    guard let jobControl, let group = state.withLock({ $0.group }) else { return }
    guard number != SIGTSTP else {
      state.withLock { $0.isSuspending = true }
      return send(SIGTSTP)
    }
    // Another program of this group was stopped, because it has used the terminal.
    jobControl.take(from: group)
    if jobControl.foreground == getpgrp() { kill(0, SIGCONT) } else { send(SIGTSTP) }
  }

  /// Reacts to a process of the command's group that a signal has stopped.
  private func stopped(by number: Int32, group: pid_t, isLeader: Bool) {
    guard let jobControl else { return }
    if number == SIGTTIN || number == SIGTTOU {
      let goesOn = state.withLock { state in
        jobControl.give(to: group)
        guard jobControl.foreground == group else { return false }
        resume(group)
        // SIGCONT has discarded a SIGTSTP that was pending.
        if exchange(&state.isSuspending, with: false) { kill(-group, SIGTSTP) }
        return true
      }
      if goesOn { return }
    } else {
      guard isLeader, number == SIGTSTP || jobControl.foreground == group else { return }
    }
    let others = state.withLock { $0.otherGroups() }
    for other in others { kill(-other, SIGSTOP) }
    jobControl.suspend(with: group)
    state.withLock { $0.isSuspending = false }
    for group in others + [group] { resume(group) }
  }

  private func resume(_ group: pid_t) { kill(-group, mayRun() ? SIGCONT : SIGKILL) }

  // MARK: The end

  private func wait() -> LockedCommandOutcome {
    let (started, listener) = state.withLock { ($0.group, $0.listener) }
    guard let group = started else { return LockedCommandOutcome(status: 0) }
    var (status, heard): (Int32?, Int32?)
    while status == nil {
      var change: Int32 = 0
      // Beside a background command, this program may await other children.
      let child = unsafe waitpid(command.isBackground ? group : -1, &change, WUNTRACED)
      if child < 0 {
        if errno != EINTR { status = ExitStatus.failure.rawValue << 8 }
      } else if let number = Self.stop(in: change) {
        if getpgid(child) == group { stopped(by: number, group: group, isLeader: child == group) }
      } else if child == group {
        status = change
      } else if child == listener?.processID {
        heard = change
      }
    }
    let ending = ending(status: status ?? 0, heard: heard ?? listener?.dismiss(), group: group)
    if command.isBackground { send(SIGKILL) }
    if (command.isInPlace ? ending.interruption : interruption) != nil { waitUntilEmpty(group) }
    state.withLock { state in
      state.group = nil
      state.killer?.dismiss()
    }
    jobControl?.take(from: group)
    return ending
  }

  /// - Parameters:
  ///   - status: the command's status, as `waitpid` gives it.
  ///   - heard: the status of the watcher that listens in the command's group.
  private func ending(status: Int32, heard: Int32?, group: pid_t) -> LockedCommandOutcome {
    let (death, sent) = (status & 0x7F, interruption)
    var ending = LockedCommandOutcome(status: death == 0 ? status >> 8 & 0xFF : 128 + death)
    // Right after the start the watcher dies of a signal itself, or misses it.
    let signs = [(heard ?? 0) >> 8, (heard ?? 0) & 0x7F, death == SIGINT ? death : 0]
    let typed = signs.first { [SIGHUP, SIGINT, SIGQUIT].contains($0) }
    ending.interruption = sent ?? typed ?? (death == 0 ? nil : death)
    ending.isFromTerminal = sent == nil && typed != nil && jobControl?.foreground == group
    return ending
  }

  private func waitUntilEmpty(_ group: pid_t) {
    var (change, rounds): (Int32, Int) = (0, 0)
    while true {
      while case let child = unsafe waitpid(-group, &change, WNOHANG | WUNTRACED), child > 0 {
        if let number = Self.stop(in: change) { stopped(by: number, group: group, isLeader: true) }
      }
      let (others, isKilled) = state.withLock { ($0.otherGroups(), $0.isKilled) }
      for other in others {
        if isKilled { kill(-other, SIGKILL) }
        while unsafe waitpid(-other, &change, WNOHANG) > 0 {}
      }
      let isRunning = kill(-group, 0) == 0 || errno == EPERM
      // A program that has just lost its parent may be missing in one reading of the tree, so it is read again.
      guard let left = isRunning ? group : others.first ?? state.withLock({ $0.otherGroups().first }) else { return }
      rounds += 1
      // A health check must not fail because it has left a program that cannot be killed.
      if command.isBackground, rounds > 5 { return }
      if rounds == 100 {
        state.withLock { $0.hasLeftovers = true }
        jobControl?.take(from: group)
        let waiting = command.isInPlace ? "The lock is kept" : "Waiting"
        StandardError.hint("\(waiting) until process group \(left) has ended; Ctrl-C kills it.")
      }
      usleep(20_000)
    }
  }

  /// The signal that has stopped a process, from a status of `waitpid`; nil when the process has ended.
  private static func stop(in status: Int32) -> Int32? { status & 0xFF == 0x7F ? status >> 8 & 0xFF : nil }

  /// Makes this program the parent of the command's orphans. In a container, often no other process collects their
  /// status, and the group would never become empty.
  private static func adoptOrphans() {
    #if os(Linux)
    // Swift imports neither this variadic function nor the name of its option, PR_SET_CHILD_SUBREAPER.
    guard let symbol = unsafe dlsym(nil, "prctl") else { return }
    _ = unsafe unsafeBitCast(symbol, to: (@convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32).self)(
      36, 1, 0, 0, 0)
    #endif
  }
}
#endif
