/// The sizes of an engine's tables and queues, so that tests can check that nothing grows without bound.
package struct Footprint: Sendable, Hashable {
  package var living: Int
  /// The number of dead and left members that are still remembered.
  package var tombstones: Int
  package var timers: Int
  package var pendingPings: Int
  /// The number of updates that wait to be piggybacked on datagrams, including updates that newer ones have replaced.
  package var queuedUpdates: Int
  package var streams: Int
  package var suspicions: Int
  /// The number of versions of other members' metadata that this member still needs, including those that it is
  /// downloading.
  package var metadataPulls: Int
  /// The number of versions of other members' metadata that this member is downloading now.
  package var activeMetadataPulls: Int

  package init(
    living: Int, tombstones: Int, timers: Int, pendingPings: Int, queuedUpdates: Int, streams: Int, suspicions: Int,
    metadataPulls: Int = 0, activeMetadataPulls: Int = 0
  ) {
    self.living = living
    self.tombstones = tombstones
    self.timers = timers
    self.pendingPings = pendingPings
    self.queuedUpdates = queuedUpdates
    self.streams = streams
    self.suspicions = suspicions
    self.metadataPulls = metadataPulls
    self.activeMetadataPulls = activeMetadataPulls
  }
}

extension Engine {
  /// The present sizes of the engine's tables and queues. O(1).
  package var footprint: Footprint {
    Footprint(
      living: livingCount, tombstones: context.members.burials.count, timers: context.timers.count,
      pendingPings: context.pings.entries.count,
      queuedUpdates: context.queue.count, streams: context.streams.count, suspicions: detector.suspicions.count,
      metadataPulls: metadata.pulls.count, activeMetadataPulls: metadata.pulls.activeCount)
  }

  /// Whether this member takes part in a feed, by which many records spread over TCP.
  package var isInFeed: Bool { dissemination.feed.startedAt != nil }

  package var ownIncarnation: UInt64 { context.members.me.incarnation }
}
