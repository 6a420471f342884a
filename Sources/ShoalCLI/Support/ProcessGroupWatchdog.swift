#if Tools
import Foundation

/// A small shell process that watches over a command's process group while it waits for a line from this program.
struct ProcessGroupWatchdog {
  let processID: pid_t
  /// Both ends of the watcher's input. The reading end stays open here, so that writing never raises SIGPIPE.
  private let ends: [Int32]

  /// Starts a command, and a watcher that kills its groups when this program dies, which closes the watcher's input.
  ///
  /// The watcher starts first, and the command's process writes its ID to it before the command runs. The watcher has a
  /// group of its own, so it outlives a SIGKILL to this program's group. Without `/bin/sh`, there is no watcher.
  static func start(
    _ command: ChildCommand
  ) throws(ProcessSpawner.Failure) -> (group: pid_t, watchdog: ProcessGroupWatchdog?) {
    let watchdog = try ProcessGroupWatchdog(
      """
      trap '' HUP INT QUIT TERM
      \(ProcessTree.shellFunction)
      while read line; do [ -n "$line" ] || exit; known=$line; done
      kill -s KILL -- $(for group in $known; do echo -$group; groups $group; done)
      """,
      group: 0)
    do {
      let group = try ProcessSpawner.command(command, report: watchdog?.ends[1])
      return (group, watchdog)
    } catch {
      watchdog?.dismiss()
      throw error
    }
  }

  /// Replaces the groups that the watcher kills. By itself, it finds only those of their leaders' descendants.
  func watch(_ groups: [pid_t]) {
    // A pipe takes a line of this length whole, or not at all.
    let line = groups.prefix(60).map(String.init).joined(separator: " ") + "\n"
    if !groups.isEmpty { _ = unsafe write(ends[1], line, line.utf8.count) }
  }

  /// Starts a watcher inside a group that may get the terminal. The terminal then signals only that group, and the
  /// watcher tells this program of SIGHUP, SIGINT and SIGQUIT: it exits with the signal's number.
  static func listening(in group: pid_t) -> ProcessGroupWatchdog? {
    try? ProcessGroupWatchdog(
      "trap 'exit 1' HUP; trap 'exit 2' INT; trap 'exit 3' QUIT; trap '' TERM TSTP USR1 USR2; read line; exit 0",
      group: group)
  }

  /// Nil on a system without a usable `/bin/sh`. Throws when the system lacks resources.
  private init?(_ script: String, group: pid_t) throws(ProcessSpawner.Failure) {
    var ends: [Int32] = [-1, -1]
    guard unsafe pipe(&ends) == 0 else { throw ProcessSpawner.Failure(number: errno) }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    _ = fcntl(ends[1], F_SETFL, O_NONBLOCK)
    do { processID = try ProcessSpawner.script(script, group: group, input: ends[0]) } catch {
      for end in ends { close(end) }
      if [EMFILE, ENFILE, EAGAIN, ENOMEM].contains(error.number) { throw error }
      return nil
    }
    self.ends = ends
  }

  /// Ends the watcher without any effect on the group.
  ///
  /// - Returns: the watcher's status, as `waitpid` gives it.
  @discardableResult func dismiss() -> Int32 {
    _ = unsafe write(ends[1], "\n", 1)
    for end in ends { close(end) }
    var status: Int32 = 0
    // The watcher may be stopped together with the group that it is in.
    while unsafe waitpid(processID, &status, WNOHANG) == 0 {
      kill(processID, SIGCONT)
      usleep(1_000)
    }
    return status
  }
}
#endif
