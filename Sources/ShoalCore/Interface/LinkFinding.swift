/// What a member has found out at first hand about its link to another member, for the analysis of incidents.
package struct LinkFinding: Sendable {
  /// How the target of a probe has answered.
  package enum Way: Sendable {
    case firstPing, repeatedPing, helper
    /// Over a connection that the probe has opened, because its pings got no answer.
    case stream
    /// Over a tunnel that was open already. The answer over UDP may only be a little later.
    case tunnel
  }

  package enum Kind: Sendable {
    case probeAnswered(Way, isPeriodic: Bool)
    /// A probe that began at `since` got no answer. `witnesses` helpers have reported that they got none either.
    /// `firstPing` is the sequence number of its first ping; nil for a peer in another region.
    case probeFailed(since: Instant, Evidence.Paths, witnesses: Int, firstPing: UInt32?)
    /// A peer in this region has answered a ping of a probe after this time.
    case roundTrip(Nanoseconds)
    /// The peer has answered a ping or a request, so packets pass in both directions.
    case answered
    /// An ack has come over UDP, for which no probe was waiting any more.
    case answeredOverUDP(sequence: UInt32)
    /// A datagram has come from a peer that is suspected or held dead.
    case heardFromAbsent
    /// The peer is the first that was heard for this long.
    case silenceEnded(Nanoseconds)
  }

  package let peer: NodeID
  package let kind: Kind
}
