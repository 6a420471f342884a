/// The reason why a call of a Raft group has no result.
public struct RaftError: Error, Sendable, Hashable, CustomStringConvertible {
  /// The kind of failure.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: Sendable, Hashable {
    /// No leader with a majority has completed the call in time.
    case timedOut
    /// Too many calls wait at this member.
    case overloaded
    /// The command is too long or cannot be encoded and decoded, or its ID is invalid.
    case invalidCommand
    /// The group has forgotten the session, or the session has gone on to a later command.
    case sessionExpired
    /// The change of voters or of the leader is impossible, or the leader cannot decode the command.
    case refused
    /// A setting is invalid, or the member has no `RaftGroup` for the state machine.
    case invalidConfiguration
    /// This replica cannot decode a committed command or a snapshot, and has halted. For `readLocal`, also: it waits
    /// for a repair.
    case halted
    /// The member has stopped.
    case stopped
    /// The calling task was cancelled.
    case cancelled
  }

  /// The kind of failure.
  public let code: Code
  /// False if this call has changed nothing and never will. True if the outcome is unknown: the command or change may
  /// have been applied, or may still be.
  public let mayBeApplied: Bool
  /// What happened, and what to do.
  public let description: String

  init(_ code: Code, _ message: String, mayBeApplied: Bool = false) {
    (self.code, self.mayBeApplied) = (code, mayBeApplied)
    description = mayBeApplied ? "\(message) (the outcome is unknown)" : message
  }
}
