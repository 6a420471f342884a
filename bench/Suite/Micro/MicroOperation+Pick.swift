#if Tools
import Shoal
import ShoalCore

extension MicroOperation {
  /// Picks among members with a tag, by five rules in turn.
  ///
  /// - Parameter changesEvery: the number of picks after which a member dies or recovers; nil for never.
  static func pick(_ name: String, among count: Int, changesEvery: Int? = nil) -> MicroOperation {
    var random = PRNG(seed: 1)
    let members = MemberLists.sorted(
      (0..<count).map { number in
        Member(
          name: "member-\(number)", id: NodeID(high: random.next(), low: random.next()),
          endpoint: Endpoint(v4: UInt32(number), port: 7_946), tags: ["role": "web", "zone": "\(number % 3)"])
      })
    let (pools, tags) = (CandidatePools(), ["role": "web"])
    let rules = (0..<200).flatMap { [PickRule.roundRobin, .weighted, .leastLoaded, .nearest, .hash("user:\($0)")] }
    var (successes, changing) = (0, members[count / 2])
    return MicroOperation(name: name) { _ in
      for rule in rules { _ = pools.pick(rule, tagged: tags, among: members, turn: 0) }
    } step: { step in
      if let changesEvery, step.isMultiple(of: changesEvery) {
        changing.status = changing.status == .alive ? .dead : .alive
        pools.follow([.updated(changing)])
      }
      if pools.pick(rules[step % rules.count], tagged: tags, among: members, turn: step) != nil { successes += 1 }
    } successes: {
      successes
    }
  }
}
#endif
