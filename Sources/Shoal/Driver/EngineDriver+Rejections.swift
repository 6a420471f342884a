import Logging
import ShoalCore

/// Explains why another process and this one cannot talk: they differ in their key, their cluster or their version.
///
/// None of this is authenticated, so it only leads to log lines and to findings about members that are dead anyway.
extension EngineDriver {
  /// Most members whose reason is remembered. Beyond it, all are forgotten.
  private static let rejectionLimit = 64

  /// Handles a datagram under a key that this member does not accept. At most ten a second are looked into.
  func unknownKeyReceived(from source: Endpoint, at now: Instant) {
    guard rejectionChecks.take(at: now), let member = deadMember(at: source) else { return }
    reject(member, at: source, for: .unknownKey)
  }

  /// Handles a connection whose handshake has failed. A joiner reports its own attempts as `joinFailed`.
  func streamFailed(_ connection: StreamConnection, _ failure: StreamFailure) {
    if let dialled = connection.dialled { loop.seeds.answers.note(.failed(failure), at: dialled) }
    guard failure.mismatch != nil, engine.phase == .admitted,
      let endpoint = connection.dialled ?? connection.path?.remote,
      rejectionChecks.take(at: runtime.monotonic)
    else { return }
    reject(deadMember(at: endpoint), at: endpoint, for: failure)
  }

  private func deadMember(at endpoint: Endpoint) -> Member? {
    var found: Member?
    engine.forEachMember { if $0.status == .dead, $0.endpoint == endpoint { found = $0 } }
    return found
  }

  private func reject(_ member: Member?, at endpoint: Endpoint, for failure: StreamFailure) {
    guard let mismatch = failure.mismatch else { return }
    observations.noteRejection(at: endpoint, differing: mismatch, time: runtime.monotonic, of: engine)
    var metadata: Logger.Metadata = ["differs": "\(mismatch)", "address": "\(endpoint)"]
    if let member {
      metadata["name"] = "\(member.name)"
      publisher.publish([]) { state in
        if state.mismatches.count >= Self.rejectionLimit { state.mismatches.removeAll() }
        state.mismatches[member.id] = mismatch
      }
    }
    reporter.complain(
      "peer rejected: cluster key, cluster name or protocol version mismatch; use the same on both sides",
      metadata, cause: "mismatch \(mismatch) \(member?.name ?? "")")
  }
}

extension StreamFailure {
  /// What two processes differ in; nil for failures of another kind.
  fileprivate var mismatch: String? {
    switch self {
    case .unknownKey: "key"
    case .wrongCluster: "cluster id"
    case .noCommonVersion: "protocol version"
    case .refused, .timedOut, .unreachable, .identity, .wrongPeer, .closedByPeer, .reset, .overloaded: nil
    }
  }
}
