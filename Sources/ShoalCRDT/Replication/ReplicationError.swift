/// The reason why a replicated value could not be changed, loaded or saved.
public struct ReplicationError: Error, Sendable, Hashable, CustomStringConvertible {
  /// The kinds of failure that a program can distinguish.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: String, Sendable, Hashable {
    /// The update would make the value larger than its limit.
    case tooLarge
    /// A value could not be encoded or decoded, for instance because another member uses another type.
    case notCodable
    /// The name or the options cannot work, or `update` was called inside an `update`.
    case invalidUse
    /// The value's file could not be read or written.
    case diskFailed
    /// The member has stopped, or has handed its last updates over because it is leaving.
    case stopped
    /// The waiting task was cancelled.
    case cancelled
  }

  /// The kind of failure, for programs that react to it.
  public let code: Code
  /// What was wrong and what to do, in a sentence for people.
  public let message: String

  init(_ code: Code, _ message: String) { (self.code, self.message) = (code, message) }

  public var description: String { message }
}
