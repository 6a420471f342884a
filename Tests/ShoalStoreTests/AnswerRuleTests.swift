import ShoalStore
import Testing

/// `AnswerRule`, for every state of an owner and up to three followers within a small space.
///
/// Each answer depends on the write with version 2. A read by majority belongs to round 1.
@Suite struct AnswerRuleTests {
  private struct Follower: FollowerEvidence {
    let isComplete: Bool
    let isInSync: Bool
    let have: UInt64?
    let confirmedRound: UInt64
    let leaseEnd: Duration
    let isPrepared: Bool

    var hasWrite: Bool { have == 2 }
    var grantsLease: Bool { leaseEnd > AnswerRuleTests.now }
  }

  /// How the caller wants its answer: from all replicas, or from a majority that the map may not allow.
  private enum Mode: Equatable {
    case all
    case majority(lag: Int?)
  }

  private struct Case {
    let followers: [Follower]
    let ownVersion: UInt64
    let mode: Mode
    let isReading: Bool

    var inSync: [Follower] { followers.filter(\.isInSync) }
    /// How many complete replicas may lack the write.
    var lag: Int {
      guard case .majority(let lag?) = mode, inSync.allSatisfy(\.isPrepared) else { return 0 }
      return lag
    }

    func readiness(isPermitted: Bool = true) -> AnswerRule.Readiness {
      let settled = AnswerRule.versionOnAll(followers, own: ownVersion) ?? 0
      let rule = AnswerRule(followers: followers, settled: settled, isPermitted: isPermitted, at: AnswerRuleTests.now)
      guard case .majority(let lag) = mode else { return rule.readiness(of: .init(version: 2, isReading: isReading)) }
      return rule.allowing(lag: lag, among: followers, ownVersion: ownVersion, ownRound: 1)
        .readiness(of: .init(version: 2, isReading: isReading, round: isReading ? 1 : nil))
    }

    /// Whether a next owner finds the write among whichever replicas it hears: any `lag` + 1 complete ones, or a single
    /// one that is still being made.
    var isDurable: Bool {
      let complete = followers.filter(\.isComplete).map(\.hasWrite) + [ownVersion == 2]
      let lacking = complete.count { !$0 }
      return lacking <= lag && lacking < complete.count && inSync.allSatisfy { $0.isComplete || $0.hasWrite }
    }

    /// Whether no other owner can have served before the read began.
    var isFresh: Bool {
      if inSync.allSatisfy(\.grantsLease) { return true }
      let silent = inSync.filter { $0.confirmedRound == 0 }
      return mode != .all && silent.count <= lag && silent.allSatisfy(\.isComplete)
    }
  }

  private static let now = Duration.seconds(10)

  private static let followers: [Follower] = {
    var all: [Follower] = []
    for (isComplete, isInSync) in [(true, true), (false, true), (false, false)] {
      for (have, round) in [(nil, 0), (1, 0), (1, 1), (2, 0), (2, 1)] as [(UInt64?, UInt64)]
      where isInSync || have == nil {
        for leaseEnd in [now, now + .nanoseconds(1)] {
          all += [false, true].map {
            Follower(
              isComplete: isComplete, isInSync: isInSync, have: have, confirmedRound: round, leaseEnd: leaseEnd,
              isPrepared: $0)
          }
        }
      }
    }
    return all
  }()

  /// Every set of up to `count` followers whose kinds come from `followers[first...]`.
  private static func groups(upTo count: Int, from first: Int = 0) -> [[Follower]] {
    guard count > 0 else { return [[]] }
    return [[]]
      + followers.indices[first...].flatMap { kind in groups(upTo: count - 1, from: kind).map { [followers[kind]] + $0 }
      }
  }

  private static let cases: [Case] = groups(upTo: 3).flatMap { followers in
    [Mode.all, .majority(lag: nil), .majority(lag: 0), .majority(lag: 1), .majority(lag: 2)].flatMap { mode in
      [(1, false), (1, true), (2, false), (2, true)].map {
        Case(followers: followers, ownVersion: $0, mode: mode, isReading: $1)
      }
    }
  }

  /// Expects that some cases meet a condition, and that the rule gives the readiness in all of those.
  private func expect(_ readiness: AnswerRule.Readiness, isPermitted: Bool = true, where condition: (Case) -> Bool) {
    let cases = Self.cases.filter(condition)
    let wrong = cases.first { $0.readiness(isPermitted: isPermitted) != readiness }
    #expect(!cases.isEmpty && wrong == nil, "\(String(describing: wrong))")
  }

  @Test("no answer leaves without the coordinator's permission")
  func permission() { expect(.waits, isPermitted: false) { _ in true } }

  @Test("no answer leaves while a next owner could miss its write")
  func durability() { expect(.waits) { !$0.isDurable } }

  @Test("no read leaves while another owner could have served before it began")
  func freshness() { expect(.needsFreshness) { $0.isDurable && $0.isReading && !$0.isFresh } }

  @Test("every other answer leaves")
  func progress() { expect(.ready) { $0.isDurable && (!$0.isReading || $0.isFresh) } }
}
