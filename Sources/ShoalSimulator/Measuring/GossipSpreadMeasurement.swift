package import ShoalCore

/// Measures how one update about one member spreads.
package struct GossipSpreadMeasurement {
  package let id: NodeID
  package let incarnation: UInt64
  /// Virtual time at which the update was published; the other times count from here.
  package let since: Duration
  /// Times until each process but the owner learned the update or a newer one, earliest first.
  package private(set) var learnedAfter: [Duration] = []
  /// How many copies of the update were sent in datagrams and frames, lost ones included.
  package internal(set) var copies = 0
  /// The process that belongs to each time of `learnedAfter`.
  package private(set) var learners: [Int32] = []
  /// For each process that has learned the update, the step of the `CausalLog` in which it did; negative without a log.
  private(set) var steps: [Int32: Int32] = [:]

  init(id: NodeID, incarnation: UInt64, since: Duration) {
    self.id = id
    self.incarnation = incarnation
    self.since = since
  }

  mutating func learned(by process: Int32, at now: Duration, step: Int32) {
    guard steps[process] == nil else { return }
    steps[process] = step
    learners.append(process)
    learnedAfter.append(now - since)
  }
}
