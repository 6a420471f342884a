import Logging
import ShoalCore

/// Reports publications that this member may have lost, and subscribers that block publications.
extension EngineDriver {
  /// Tells subscribers of the publications that failed members, or the death of this member, may have cost them.
  func reportGaps(after events: [EngineEvent], _ warnings: [OperatorWarning]) {
    for event in events { messages.follow(event) { $0.id == identity.id } }
    messages.follow(refutations: engine.refutationCount, hasRefutedDeath: warnings.contains(.returnedFromDeath))
  }

  /// Logs the subscribers that block publications, and keeps them for `Mesh.health`. Does so once a second at most.
  func watchBackpressure(at now: Instant) {
    guard let peers = messages.blockingPeers(at: now, among: { loop.node.messenger.blockedPublications }) else {
      return
    }
    var facts = SlowSubscriberStatus(members: peers.map(name(of:)))
    let waitingLimit = configuration.messaging.reorderLimit
    if loop.node.messenger.blocksPublications || loop.node.broadcaster.unhandledCost > waitingLimit {
      facts.ownTopics = messages.receiver.topics(busyFor: SlowSubscriberDetector.patience, at: now)
    }
    for name in facts.members {
      reporter.complain(
        "a slow subscriber blocks this member's publications; the subscriber's own log names the topic",
        ["name": "\(name)"], cause: "blocked by \(name)")
    }
    for topic in facts.ownTopics {
      reporter.complain(
        "a slow subscriber of this member blocks publishers; speed it up, or use Topic.skippingSlowSubscribers()",
        ["topic": "\(topic)"], cause: "blocking \(topic)")
    }
    publisher.publish([]) { $0.backpressure = facts }
  }
}
