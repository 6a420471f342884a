package import ShoalCore

/// When other processes suspected one member and declared it dead.
package struct FailureDetectionTimings {
  package let id: NodeID
  /// Virtual time at which the watch began; the other times count from here.
  package let since: Duration
  /// Time until the first suspicion of the member, published or not; nil while there is none.
  package internal(set) var firstSuspected: Duration?
  /// The processes that declared the member dead, each once, earliest first.
  package private(set) var deadAt: [(process: Int32, after: Duration)] = []
  // The processes that are listed in `deadAt`. Never iterated, since the order of sets differs between runs.
  private var observers: Set<Int32> = []

  init(id: NodeID, since: Duration) {
    self.id = id
    self.since = since
  }

  package var firstDead: Duration? { deadAt.first?.after }
  package var lastDead: Duration? { deadAt.last?.after }

  mutating func died(by process: Int32, at now: Duration) {
    guard observers.insert(process).inserted else { return }
    deadAt.append((process, now - since))
  }
}

/// A verdict that a member is dead, under one incarnation (version of the member's record).
package struct RecordedDeathVerdict: Sendable {
  package let process: Int32
  /// Whether the member ran without a fault when it was first declared dead.
  package let isFalse: Bool
  /// Whether any process without a fault declared the member dead.
  package internal(set) var isHeldByHealthy: Bool
}
