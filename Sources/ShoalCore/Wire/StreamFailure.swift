/// The reason why a connection to another process could not be opened, or has ended. `refused` counts as evidence
/// against a member. The other reasons are only hints for people.
package enum StreamFailure: Hashable, Sendable {
  /// The port answered with a reset: no process listens there.
  case refused
  /// No answer came in time.
  case timedOut
  /// The host could not be resolved or reached.
  case unreachable
  /// The peer does not have the key that this process uses.
  case unknownKey
  /// The peer has the key, but the handshake failed, because it belongs to a cluster with another ID.
  case wrongCluster
  /// The peer speaks no version of the handshake that we speak.
  case noCommonVersion
  /// One side has refused the other's identity, or has none. The text says why, and what to do.
  case identity(String)
  /// The peer is not the process that was expected at this address.
  case wrongPeer
  /// The peer closed the connection in the regular way.
  case closedByPeer
  /// The connection broke, or the peer violated the protocol.
  case reset
  /// This process has no file descriptors left, or has reached a limit of its own.
  case overloaded
}
