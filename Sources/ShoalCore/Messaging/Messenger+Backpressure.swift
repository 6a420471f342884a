/// Where publications wait because a subscriber is slow. Each getter costs a pass over the sessions.
extension Messenger {
  /// The connected peers that take no more publications, each with the numbers of the chunks that wait for it.
  package var blockedPublications: [(peer: NodeID, chunks: Range<UInt64>)] {
    sessions.compactMap { session in
      guard let session, session.connection?.isOpen == true else { return nil }
      return session.sending[.broadcasts].blockedChunks.map { (session.peer, $0) }
    }
  }

  /// Whether unhandled publications fill the receive window of any peer.
  package var blocksPublications: Bool {
    let share = settings.share(connections: openConnections)
    return sessions.contains { $0?.receiving[.broadcasts].window(share: share) ?? .max < ChunkLimits.largestCost }
  }
}
