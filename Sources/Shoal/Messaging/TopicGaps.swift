import ShoalCore
import Synchronization

/// Publications that this process has lost, or may have lost.
struct TopicGap: Sendable, Equatable {
  /// The topic of the publications; nil if it may be any topic.
  var topic: Topic?
  /// The number of lost publications; 0 if there may be any number of them, or none.
  var count: UInt64 = 0
  /// Whether this member's clients are told of the gap.
  var isForClients = true

  /// Whether a subscription to a topic or filter may lack the publications.
  func affects(_ subscription: Topic) -> Bool {
    // Total order reports its own gaps. Shoal's own topics repair themselves when members fail and return.
    guard subscription.order != .total, count > 0 || !subscription.isInternal else { return false }
    return topic.map { subscription == $0 || subscription.matches($0) } ?? true
  }
}

/// The gaps that subscriptions have yet to see in `TopicMessage.missed`.
final class TopicGaps: Sendable {
  private let untold = Mutex<[Topic: UInt64]>([:])

  /// Notes a gap, and returns the affected subscriptions, sorted by name.
  @discardableResult
  func add(_ gap: TopicGap, among subscriptions: Set<Topic>) -> [Topic] {
    let affected = subscriptions.filter(gap.affects).sorted {
      ($0.name, $0.order.rawValue) < ($1.name, $1.order.rawValue)
    }
    untold.withLock { untold in
      untold = untold.filter { subscriptions.contains($0.key) }
      for topic in affected { untold[topic] = untold[topic, default: 0].addingSaturated(gap.count) }
    }
    return affected
  }

  /// Returns `missed` for the next publication to a topic, and forgets the gaps of its subscriptions.
  func take(for topic: Topic) -> UInt64 {
    untold.withLock { untold in
      guard !untold.isEmpty else { return 0 }
      let told = untold.keys.filter { $0.matches(topic) }
      return told.map { max(1, untold.removeValue(forKey: $0) ?? 0) }.max() ?? 0
    }
  }
}

extension UInt64 {
  func addingSaturated(_ other: UInt64) -> UInt64 { addingReportingOverflow(other).overflow ? .max : self + other }
}
