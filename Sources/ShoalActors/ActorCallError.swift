public import Distributed
import Shoal

/// The reason why a call to an actor has no result: a code for programs, and a sentence for people.
///
/// Errors that the method throws arrive with their type instead, if they are `Codable` and the caller's program has the
/// type.
public struct ActorCallError: DistributedActorSystemError, Hashable, CustomStringConvertible {
  /// The kinds of failure that a program can distinguish.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: String, Sendable, Hashable, CaseIterable {
    /// No member took the call in time: the actor's key has no owner, its owner has died or is leaving, or the call
    /// went to the wrong member. Also the code of a call that a full mailbox has refused; see `isOverloaded`.
    case unavailable
    /// The key's owner does not host actors of this type.
    case notHosted
    /// The actor could not be started; the message says why.
    case cannotStart
    /// The actor was bound to one process, and the actor or that process has ended.
    case ended
    /// The actor has no such method, or the method has other parameters. Its program may be of another release.
    case noSuchMethod
    /// An argument could not be encoded or decoded, or the result could not.
    case notCodable
    /// The actor's name or key is too long, or has characters that are not allowed.
    case invalidIdentity
    /// The method has thrown an error that is not `Codable`, or whose type the caller's program lacks.
    case failed
    /// No answer came in time.
    case timedOut
    /// The actor's process went away after the call was sent.
    case lost
    /// The waiting task was cancelled.
    case cancelled
    /// This process has left the mesh.
    case stopped
  }

  /// The kind of failure, for programs that react to it.
  public let code: Code
  /// What was wrong and what to do, in a sentence for people.
  public let message: String
  /// Whether the method may have run, at least in part. When false, it is safe to make the call again.
  public internal(set) var mayHaveRun: Bool
  /// Whether the actor has refused the call because its mailbox is full. The code is `.unavailable`, and the call was
  /// not retried.
  public private(set) var isOverloaded: Bool = false
  /// The member at which a former instance of the actor still runs calls, and may take this one.
  var formerOwner: NodeID?

  /// Creates an error, for instance for a fake actor in a unit test.
  public init(_ code: Code, _ message: String, mayHaveRun: Bool = false) {
    self.code = code
    self.message = message
    self.mayHaveRun = mayHaveRun
  }

  public var description: String { message }

  static func overloaded(_ message: String) -> ActorCallError {
    var error = ActorCallError(.unavailable, message)
    error.isOverloaded = true
    return error
  }

  /// Whether another attempt can succeed within moments, because keys move or members start.
  var mayPass: Bool { !mayHaveRun && !isOverloaded && (code == .unavailable || code == .notHosted) }
}
