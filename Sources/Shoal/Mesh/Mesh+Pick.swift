public import ShoalCore
import ShoalStore

/// How `Mesh.pick` chooses a member for a request.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum PickRule: Sendable {
  /// Takes the members in turn, by name.
  case roundRobin
  /// Chooses at random, by the members' tag `weight`. Weight 2 is chosen twice as often as weight 1, the default.
  case weighted
  /// Picks two members at random, and takes the member with fewer unanswered requests from this process.
  case leastLoaded
  /// Chooses as `leastLoaded` does among the nearest available members: those of this member's zone, or else of its
  /// region, or else of the region with the shortest round trip. A client counts from the member that it is connected to.
  case nearest
  /// Chooses the same member for the same string while that member is available. When members join or leave, only few
  /// strings move to another member.
  case hash(String)
  /// Lets a function choose among the available members. They are sorted by name, and there is at least one.
  case custom(@Sendable ([Member]) -> Member?)
}

extension Mesh {
  /// Chooses another member for a request, without network traffic.
  ///
  /// Dead, silent, draining and leaving members are never chosen. A member that failed a request from this process in
  /// the last 2 s is avoided, unless all of them did.
  ///
  /// ```swift
  /// guard let server = mesh.pick(.leastLoaded, tagged: ["role": "smtp"]) else { throw NoServer() }
  /// let receipt = try await mesh.request(mail, to: server.id, expecting: Receipt.self)
  /// ```
  ///
  /// - Parameter tags: tags that the member must have.
  /// - Returns: the chosen member; nil when no member matches.
  public func pick(_ rule: PickRule = .roundRobin, tagged tags: [String: String] = [:]) -> Member? {
    let me = id
    return pick(rule, from: members.filter { $0.id != me }, tagged: tags)
  }

  /// Chooses one of these members, which are sorted by name and may include this one.
  package func pick(_ rule: PickRule, from members: [Member], tagged tags: [String: String] = [:]) -> Member? {
    rule.pick(from: members, tagged: tags, avoiding: outlet.failedCalls, by: outlet.gate) {
      driver.read { $0.nearness }
    }
  }
}

extension PickRule {
  /// Chooses one of the members that are available and have these tags.
  ///
  /// - Parameters:
  ///   - members: sorted by name.
  ///   - gate: knows the unanswered requests of this process.
  ///   - nearness: asked only by the rule `nearest`. Without it, all members are equally near.
  func pick(
    from members: [Member], tagged tags: [String: String] = [:], avoiding failedCalls: FailedCalls,
    by gate: MessageGate,
    nearness: () -> Nearness? = { nil }
  ) -> Member? {
    let fitting = members.filter { member in member.isAvailable && tags.allSatisfy { member.tags[$0] == $1 } }
    let candidates = failedCalls.willing(fitting)
    guard !candidates.isEmpty else { return nil }
    switch self {
    case .roundRobin: return candidates[failedCalls.nextTurn() % candidates.count]
    case .weighted: return Self.weighted(candidates, by: gate.runtime)
    case .leastLoaded: return Self.leastLoaded(candidates, by: gate)
    case .nearest: return Self.leastLoaded(nearness()?.nearest(candidates) ?? candidates, by: gate)
    case .hash(let text):
      let hash = StableHash.hash(of: text)
      return candidates.max { StableHash.combine(hash, $0.id.low) < StableHash.combine(hash, $1.id.low) }
    case .custom(let choose): return choose(candidates)
    }
  }

  private static func leastLoaded(_ candidates: [Member], by gate: MessageGate) -> Member {
    let first = Int(gate.runtime.randomNumber() % UInt64(candidates.count))
    guard candidates.count > 1 else { return candidates[first] }
    let second = (first + 1 + Int(gate.runtime.randomNumber() % UInt64(candidates.count - 1))) % candidates.count
    let isSecond = gate.requestCount(to: candidates[second].id) < gate.requestCount(to: candidates[first].id)
    return candidates[isSecond ? second : first]
  }

  private static func weighted(_ candidates: [Member], by runtime: any Runtime) -> Member? {
    let weights = candidates.map { UInt64($0.weight) }
    let sum = weights.reduce(0, +)
    guard sum > 0 else { return nil }
    var drawn = runtime.randomNumber() % sum
    for (member, weight) in zip(candidates, weights) {
      guard drawn >= weight else { return member }
      drawn -= weight
    }
    return nil
  }
}
