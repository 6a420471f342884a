#if Tools
/// An error of the HTTP API's server or client: a code for programs, a sentence for people.
public struct AdminError: Error, Sendable, Hashable, CustomStringConvertible {
  /// The reason of an error, for programs.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: String, Sendable, CaseIterable {
    /// The address is not of the form HOST:PORT.
    case invalidAddress
    /// The address to serve on is in use or not one of this machine's.
    case addressUnavailable
    /// A token is needed and there is none, or it cannot be read or written.
    case noToken
    /// A certificate or its key cannot be read or used.
    case unusableCertificate
    /// The agent does not accept the token.
    case wrongToken
    /// TLS failed: one side does not accept the other's certificate, or speaks no TLS.
    case untrusted
    /// Nothing answers at the address, or not in time.
    case noAgent
    /// The answer does not come from an agent.
    case notAnAgent
    /// The agent knows no member of that name.
    case unknownMember
    /// The agent has not joined its cluster yet, for the reason in the message.
    case notJoined
    /// A file with a secret exists already, or cannot be written.
    case unwritableFile
    /// The agent refused the request, for the reason in the message.
    case refused
  }

  /// The reason of the error, for programs.
  public let code: Code
  /// One sentence or two: what was wrong, which value, what to do.
  public let message: String
  /// Whether a retry may work without a change of settings, as when a file is not there yet.
  package let mayPass: Bool

  /// Makes an error from a code and a sentence for people.
  public init(_ code: Code, _ message: String) {
    self.init(code, message, mayPass: false)
  }

  package init(_ code: Code, _ message: String, mayPass: Bool) {
    self.code = code
    self.message = message
    self.mayPass = mayPass
  }

  public var description: String { message }

  static func invalidAddress(_ text: String) -> AdminError {
    AdminError(.invalidAddress, "\"\(text)\" is not an address; write HOST:PORT, as in 127.0.0.1:7947.")
  }
}
#endif
