#if Tools
/// Ends a command with a sentence on stderr and a non-zero status.
struct CommandFailure: Error, CustomStringConvertible {
  let description: String
  let status: ExitStatus

  init(_ sentence: String, status: ExitStatus = .failure) {
    description = sentence
    self.status = status
  }
}

/// The exit status of `shoal`, for unit files and scripts.
enum ExitStatus: Int32 {
  case failure = 1
  /// An operator has evicted the agent. Service managers should not restart it: it would join again.
  case evicted = 10
  /// A newer process has taken over the agent's name.
  case superseded = 11
  /// Another living member has the agent's name.
  case nameTaken = 12
  /// The cluster refuses the agent: its settings or its version do not fit.
  case refused = 13
  /// The agent that was asked has not joined its cluster yet.
  case notJoined = 14
  /// An option or a setting is wrong. The command fails again until it is corrected.
  case wrongUse = 64
  /// Another holder had the lock all the time, or the lock was lost.
  case lockTaken = 75
  /// The command that was to run under a lock exists, but cannot be run.
  case unusableCommand = 126
  /// There is no command of that name.
  case noSuchCommand = 127
}
#endif
