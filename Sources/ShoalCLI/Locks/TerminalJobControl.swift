#if Tools
import Foundation
import ShoalInput
import ShoalOptions

/// Shares the controlling terminal between this program's process group and a command's group, as a shell does.
///
/// Only the group in the foreground may read the terminal, and only that group gets Ctrl-C and Ctrl-Z. The system stops
/// other readers with SIGTTIN. Both groups may have readers, as in `shoal lock … | less`, so the foreground goes to the
/// group that was stopped last.
struct TerminalJobControl {
  private let terminal: Int32

  /// Nil when this process has no controlling terminal.
  init?() {
    terminal = unsafe open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NOCTTY)
    guard terminal >= 0 else { return nil }
  }

  /// The process group in the foreground.
  var foreground: pid_t { tcgetpgrp(terminal) }

  /// Whether a command should have the foreground from its start: when this program is a shell's whole job. In a pipeline
  /// or a script, other programs of this group may need the terminal, so the command gets it only when it uses it.
  var isForCommand: Bool { getpgrp() == getpid() && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1 }

  /// Gives the foreground to a group, if this program's group has it.
  func give(to group: pid_t) {
    if foreground == getpgrp() { setForeground(group) }
  }

  /// Takes the foreground back from a group, or from a group that has ended.
  func take(from group: pid_t) {
    let present = foreground
    if present == group || present > 1 && kill(-present, 0) != 0 && errno == ESRCH { setForeground(getpgrp()) }
  }

  /// Sends a signal to the other processes of this program's group, such as the script that has started this program.
  static func signalOwnGroup(_ number: Int32) {
    let former = signal(number, SIG_IGN)
    kill(0, number)
    // The signal stays pending while the main thread blocks it, and would act twice. Ignoring it again discards it.
    signal(number, SIG_IGN)
    signal(number, former)
  }

  /// Stops a command's group and this program's group. Returns when the shell continues this program.
  func suspend(with group: pid_t) {
    // Leaves editors the time to restore the terminal. Then stops every process, since nothing will renew the lock.
    usleep(100_000)
    kill(-group, SIGSTOP)
    take(from: group)
    Self.signalOwnGroup(SIGTSTP)
    CaughtSignals.raiseUncaught(SIGTSTP)
    if isForCommand { give(to: group) }
  }

  private func setForeground(_ group: pid_t) {
    // A process in the background may change the foreground only while it blocks SIGTTOU.
    var (signals, former) = (sigset_t(), sigset_t())
    unsafe sigemptyset(&signals)
    unsafe sigaddset(&signals, SIGTTOU)
    unsafe pthread_sigmask(SIG_BLOCK, &signals, &former)
    tcsetpgrp(terminal, group)
    unsafe pthread_sigmask(SIG_SETMASK, &former, nil)
  }
}
#endif
