/// Event of publish/subscribe messaging. Events are reported in the order in which they happened.
package enum PubSubEvent: Sendable {
  /// A publication has arrived for the application, in the order of its topic. `missed` is the number of publications
  /// of the same publisher that were lost just before it. Report `cost` back when the application is done with the
  /// publication. `from` is the session whose receive window then gets `cost` bytes back; nil if the window has them
  /// back already, for example after a wait for earlier publications.
  case received(Publication, missed: UInt64, cost: Int, from: MessengerEvent.Origin?)
  /// This member will never get `count` publications of one publisher; 0 if their number is unknown. `topic` is
  /// their topic; nil if it is unknown.
  case gap(count: UInt64, topic: Topic?)
  /// This member will never get the first publications of a publisher. They may have been made before it joined.
  case lateStart(publisher: NodeID)
  /// The outcome of one of this member's publications is known for every receiver.
  case settled(message: UInt64, payloadBytes: Int, BroadcastProgress)
  /// This member missed totally ordered publications that it can no longer get. It has everything up to this position,
  /// and continues with new publications.
  case orderBroken(TopicPosition)
}

/// Outcome so far of one of this member's publications, by receiver.
package struct BroadcastProgress: Sendable {
  package internal(set) var acknowledged: [NodeID] = []
  package internal(set) var failed: [(id: NodeID, failure: BroadcastFailure)] = []
  /// Members that have not acknowledged the publication yet, and may still get it.
  package internal(set) var pending: [NodeID] = []
}

/// Reason why a member has not acknowledged a publication.
package enum BroadcastFailure: Sendable, Equatable {
  /// The receiver has left or died, or was considered dead for a time. The publication may have arrived all the same.
  case gone
  case refused(SendRefusal)
  /// The publisher missed a part of the total order, so it cannot learn whether the member got the publication. The
  /// publication may have arrived nevertheless.
  case orderBroken
  /// No coordinator gave the publication a place in total order, so no member got it.
  case noSequencer
}
