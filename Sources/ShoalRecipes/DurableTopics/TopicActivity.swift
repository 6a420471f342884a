import Shoal
import Synchronization

/// The part that a member's publishers and consumers take in its health, its metrics and its leave.
final class TopicActivity: MeshPlugin {
  /// What is counted. The raw value is part of the metric's name.
  enum Event: String, CaseIterable {
    case published
    case failedPublication = "failed_publications"
    case missed = "missed_publications"
    case lostLease = "lost_leases"
    case deadLetter = "dead_letters"

    fileprivate var help: String {
      switch self {
      case .published: "Publications of this member that were acknowledged."
      case .failedPublication: "Publications of this member that ended with an error."
      case .missed: "Publications that were gone before a consumer at this member fetched them."
      case .lostLease: "Batches whose lease could not be renewed while their handler ran."
      case .deadLetter: "Publications that this member moved to a dead-letter topic."
      }
    }
  }

  private struct State {
    var counts: [Event: Int] = [:]
    /// When each event last happened, and to which topic.
    var latest: [Event: (time: MeshClock.Instant, topic: String)] = [:]
    /// When publications last became dead letters one after the other, and in which topic.
    var outage: (time: MeshClock.Instant, topic: String)?
    /// The number of batches that handlers have now.
    var batches = 0
    /// The topic of each handler that has had its batch for many leases.
    var stuck: [String] = []
    var isLeaving = false
  }

  private let clock: MeshClock
  private let state = Mutex(State())

  private init(clock: MeshClock) { self.clock = clock }

  /// Returns the plug-in of a member, which the first call starts; nil for a client.
  static func of(_ node: any AnyObject & MessageSender) -> TopicActivity? {
    guard let mesh = node as? Mesh else { return nil }
    return mesh.pluginContext(named: "topics").plugin { TopicActivity(clock: mesh.clock) } as? TopicActivity
  }

  func note(_ event: Event, count: Int = 1, in topic: String) {
    guard count > 0 else { return }
    state.withLock { state in
      state.counts[event, default: 0] &+= count
      state.latest[event] = (clock.now, topic)
    }
  }

  /// Notes that a publication has become a dead letter, and that no batch was handled since the previous one.
  func noteOutage(in topic: String) { state.withLock { $0.outage = (clock.now, topic) } }

  /// Reports a handler in health from the end of `patience` until the current task is cancelled.
  func watchHandler(in topic: String, patience: Duration) async {
    guard (try? await clock.sleep(for: patience)) != nil else { return }
    state.withLock { $0.stuck.append(topic) }
    while (try? await clock.sleep(for: .seconds(86_400))) != nil {}
    state.withLock { state in _ = state.stuck.firstIndex(of: topic).map { state.stuck.remove(at: $0) } }
  }

  var healthFindings: [ClusterHealth.Finding] {
    let recent = state.withLock(\.latest).filter { clock.now - $1.time < .seconds(60) }.mapValues(\.topic)
    // With the default backoff, further dead letters follow within two minutes.
    let outage = state.withLock(\.outage).flatMap { clock.now - $0.time < .seconds(120) ? $0.topic : nil }
    return [
      outage.map {
        .init(
          level: .degraded, cause: "Several publications of the durable topic \($0) have failed in a row.",
          effect: "They were moved to the dead-letter topic, and may be good.",
          remedy: "Check what the workers depend on, such as a database. Then publish the dead letters again.")
      },
      state.withLock(\.stuck.first).map {
        .init(
          level: .degraded, cause: "A worker of the durable topic \($0) has had its batch for over ten leases.",
          effect: "If it hangs, later publications may wait for ever.",
          remedy:
            "Set the consumer's renewalLimit. If the work is just long, raise its lease, or set reportsLongBatches to false."
        )
      },
      recent[.missed].map {
        .init(
          level: .degraded, cause: "A consumer of the durable topic \($0) has missed publications.",
          effect: "They were dropped before they were handled.", remedy: "Add workers, or raise the topic's retention.")
      },
      recent[.lostLease].map {
        .init(
          level: .degraded, cause: "A worker of the durable topic \($0) has lost the lease on its batch.",
          effect: "Its batch may be handled twice.", remedy: "Make the lease longer than a failover takes.")
      },
    ].compactMap(\.self)
  }

  var reportedMetrics: [MeshMetric] {
    let counts = state.withLock(\.counts)
    return Event.allCases.map {
      MeshMetric(name: "shoal_topic_\($0.rawValue)", kind: .counter, help: $0.help, value: Double(counts[$0] ?? 0))
    }
  }

  // MARK: Leaving

  var isLeaving: Bool { state.withLock(\.isLeaving) }

  /// Makes a leave wait until `endBatch` is called.
  func beginBatch() { state.withLock { $0.batches += 1 } }
  func endBatch() { state.withLock { $0.batches -= 1 } }

  func prepareToLeave() async {
    state.withLock { $0.isLeaving = true }
    while state.withLock(\.batches) > 0, (try? await clock.sleep(for: .milliseconds(10))) != nil {}
  }
}
