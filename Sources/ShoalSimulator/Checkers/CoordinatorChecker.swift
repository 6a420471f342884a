package import ShoalCore

/// Checks that nodes with equal views of the members name the same coordinator, at any time.
package struct CoordinatorChecker {
  // The coordinator that was first named for each view, by the view's hash. Never iterated, since the order of
  // dictionaries differs between runs.
  private var namedByView: [UInt64: NodeID?] = [:]

  package init() {}

  /// Checks that nodes with equal fingerprints name the same coordinator. `fingerprint` covers everything that the
  /// choice may depend on.
  package mutating func check(named: NodeID?, fingerprint: UInt64) -> InvariantViolation? {
    guard let first = namedByView[fingerprint] else {
      namedByView[fingerprint] = .some(named)
      return nil
    }
    guard first != named else { return nil }
    return InvariantViolation(
      invariant: .coordinatorFollowsFromView,
      sentence: "it names \(Self.text(named)), but the same view named \(Self.text(first)) before")
  }

  /// Checks that a node names the coordinator that the policy picks among its living candidates.
  package static func check(
    named: NodeID?, among candidates: [CoordinatorCandidate], policy: CoordinatorPolicy
  ) -> InvariantViolation? {
    let expected = policy.coordinator(among: candidates)
    guard expected != named else { return nil }
    return InvariantViolation(
      invariant: .coordinatorFollowsFromView,
      sentence: "it names \(text(named)), but of its \(candidates.count) candidates the policy \(policy.name) names "
        + "\(text(expected))")
  }

  private static func text(_ id: NodeID?) -> String { id?.short ?? "nobody" }
}

/// The coordinator that one node follows, rebuilt from the node's events alone, with the rules that each change must
/// keep.
package struct EventSourcedCoordinator {
  package private(set) var followed: Reign?
  private var highestEpoch: UInt64 = 0
  private var latest: NodeID?
  /// Whether a node may return to a coordinator that it had given up, under the same epoch. With a quorum it may, since
  /// each epoch then belongs to one member.
  private let mayFollowAgain: Bool

  package init(mayFollowAgain: Bool = false) { self.mayFollowAgain = mayFollowAgain }

  /// Records which coordinator a node follows from now on. Returns the rule that the change breaks, or nil.
  package mutating func apply(_ reign: Reign?) -> InvariantViolation? {
    let before = followed
    let highest = highestEpoch
    followed = reign
    highestEpoch = max(highest, reign?.epoch ?? 0)
    guard reign != before else {
      return InvariantViolation(
        invariant: .eventsAreDifferences, sentence: "it told of a change of its coordinator, and there was none")
    }
    guard let reign else { return nil }
    let isAgain = mayFollowAgain && reign.epoch == highest && reign.coordinator == latest
    latest = reign.coordinator
    guard reign.epoch <= highest, !isAgain else { return nil }
    return InvariantViolation(
      invariant: .epochsRise, sentence: "it follows \(reign.name) under epoch \(reign.epoch) after epoch \(highest)")
  }

  /// Compares the coordinator that the engine follows with the coordinator that its latest event named.
  package func compare(_ reign: Reign?) -> InvariantViolation? {
    guard reign != followed else { return nil }
    return InvariantViolation(
      invariant: .eventsAreDifferences,
      sentence: "it follows \(Self.text(reign)), but its events said \(Self.text(followed))")
  }

  private static func text(_ reign: Reign?) -> String {
    reign.map { "\($0.name) under epoch \($0.epoch)" } ?? "nobody"
  }
}
