#if Tools
import Foundation
import ShoalInput
import ShoalOptions

/// How a command under a lock has ended.
struct LockedCommandOutcome {
  /// The command's exit status, or 128 plus the number of the signal that has ended it, as a shell reports it.
  var status: Int32
  /// The first signal that told the command to end, or that has ended it; nil when the command was left alone.
  var interruption: Int32?
  /// Whether the terminal sent that signal to the command's process group alone.
  var isFromTerminal = false

  /// Ends this program with the command's status.
  ///
  /// A shell stops its script after Ctrl-C only if it got SIGINT itself, and its command died of SIGINT.
  func exit() -> Never {
    if let interruption, isFromTerminal { TerminalJobControl.signalOwnGroup(interruption) }
    if interruption == SIGINT, status == 128 + SIGINT { CaughtSignals.raiseUncaught(SIGINT) }
    Foundation.exit(status)
  }
}
#endif
