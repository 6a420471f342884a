import ShoalCore

/// The reason why a member could not start or carry out a request: a code for programs, and a sentence for people.
public struct MeshError: Error, Sendable, CustomStringConvertible {
  /// The kinds of failure that a program can distinguish.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Code: String, Sendable, Hashable, CaseIterable {
    /// No key was given and `insecure` was not set.
    case noKey
    /// A setting is invalid; the message names it.
    case invalidConfiguration
    /// The disk is full or damaged, so this member cannot keep its state.
    case diskFailed
    /// Another process listens on the port.
    case portInUse
    /// The address to bind or advertise does not belong to this machine, or does not resolve.
    case addressUnavailable
    /// Every seed node that answered uses another encryption key than this process.
    case wrongKey
    /// Every seed node that answered belongs to a cluster with another name (`clusterID`) or `Mesh.clusterUID`.
    case wrongCluster
    /// This process and the cluster have no protocol version in common.
    case noCommonVersion
    /// A living member has this name.
    case nameTaken
    /// This member does not coordinate.
    case notCoordinating
    /// Every member that answered is at its limit of clients.
    case tooManyClients
    /// No member could be reached.
    case unreachable
    /// The cluster refused this process.
    case refused
    /// An operation is not possible now; the message says why.
    case operationRefused
    /// This member has stopped.
    case stopped
    /// The waiting task was cancelled.
    case cancelled
  }

  /// The kind of failure, for programs that react to it.
  public let code: Code
  /// What was wrong, which value caused it, and what to do, in a sentence for people.
  public let message: String
  /// Whether a later attempt may succeed without a change of settings, for instance once a missing file exists.
  package let mayPass: Bool

  /// Creates an error from a code and a sentence for people.
  public init(_ code: Code, _ message: String) {
    self.init(code, message, mayPass: false)
  }

  package init(_ code: Code, _ message: String, mayPass: Bool) {
    self.code = code
    self.message = message
    self.mayPass = mayPass
  }

  public var description: String { message }
}

extension MeshError {
  /// Creates the error that a start throws when the cluster has refused this process for good.
  init(_ refusal: Refusal, name: String) {
    switch refusal {
    case .nameTaken:
      self.init(.nameTaken, "the name \"\(name)\" is used by a live member; choose another, or stop that member first")
    case .noCommonVersion:
      self.init(
        .noCommonVersion,
        "the cluster and this build have no protocol version in common; upgrade the older one, one release at a time")
    case .evicted:
      self.init(
        .refused, "\"\(name)\" was evicted by an operator before it had joined; start it again to join as a new process"
      )
    case .invalidRecord, .notAdmitted, .busy, .full, .tooManyClients, .memberIdentity, .unreachable:
      self.init(.refused, "the cluster refused \"\(name)\": \(refusal)")
    }
  }

  /// Creates an error when all seeds failed for the same permanent reason; nil when trying again may help.
  init?(_ failures: [JoinFailure]) {
    let causes = failures.map { failure -> StreamFailure? in
      if case .stream(let cause) = failure.cause { cause } else { nil }
    }
    if !causes.isEmpty, causes.allSatisfy({ if case .identity = $0 { true } else { false } }) {
      self.init(.refused, failures.map(\.explanation).joined(separator: "; "))
      return
    }
    guard let first = causes.first, let cause = first, causes.allSatisfy({ $0 == cause }) else { return nil }
    let seeds = failures.map(\.seed).joined(separator: ", ")
    switch cause {
    case .unknownKey:
      self.init(.wrongKey, "the seed \(seeds) has a different cluster key; all nodes of a cluster need the same key")
    case .wrongCluster:
      self.init(
        .wrongCluster, "the seed \(seeds) has the same key, but belongs to another cluster; check clusterID (--cluster)"
      )
    case .noCommonVersion:
      self.init(.noCommonVersion, "the seed \(seeds) uses an incompatible handshake version; upgrade one of them")
    case .refused, .timedOut, .unreachable, .identity, .wrongPeer, .closedByPeer, .reset, .overloaded: return nil
    }
  }
}

extension MeshError {
  /// Creates an error from the reasons why no member accepted a client.
  init(client failures: [JoinFailure]) {
    if let error = MeshError(failures) {
      self = error
      return
    }
    let isFull = !failures.isEmpty && failures.allSatisfy { $0.cause == .refused(.tooManyClients) }
    let reasons =
      failures.isEmpty ? "no seed address points to another node" : failures.map(\.explanation).joined(separator: "; ")
    self.init(isFull ? .tooManyClients : .unreachable, "no member accepted this client: \(reasons)")
  }
}
