#if Tools
package import Shoal

/// `POST /v1/trace`: how a marker has spread from the agent to the other members.
package struct GossipTraceReport: Codable, Sendable, Hashable {
  package static let standardSample = 500
  /// The limits of the number of members to ask. Each of them costs the agent a connection for a minute.
  package static let samples = 1...5_000
  package static let standardTimeout = 10
  /// The limits of the timeout, in seconds.
  package static let timeouts = 1...120

  /// The name of the member that has spread the marker.
  package var origin: String
  /// Number of living members besides the origin.
  package var others: Int
  /// The members that were asked, in the order in which the marker reached them.
  package var members: [TracedMember]
}
#endif
