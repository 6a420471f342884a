package import ShoalCore
import Synchronization

/// The candidates of `pick` for each set of tags that a caller has asked for. Changes of members are applied one by
/// one, so that the cost of a pick does not grow with the cluster. The result is that of `PoolRule.serving`.
package final class CandidatePools: Sendable {
  /// The members that a caller asks for.
  struct Query: Hashable {
    let tags: [String: String]
    /// A member that is never chosen.
    let excluded: NodeID?
    /// Whether all callers must choose alike: by the members' names, and without regard to which answer this process.
    var isConsistent = false
  }

  private struct Pool {
    private let query: Query
    var candidates: LoadBalancingCandidates
    /// Matching members that have just failed a request. They are chosen only if there is no candidate.
    private(set) var avoided: [NodeID: Member] = [:]
    /// The members that had just failed a request at the time of the last pick.
    var failed: Set<NodeID> = []
    /// The reachable members with the query's tags, and the impaired ones among them. The excluded member counts too.
    private var (reachable, impaired) = (Set<NodeID>(), Set<NodeID>())
    /// Whether impaired members are candidates.
    private var isInPanic = false

    /// - Parameter living: sorted by name and NodeID.
    init(_ query: Query, among living: [Member], rule: PoolRule) {
      (self.query, candidates) = (query, LoadBalancingCandidates([]))
      let members = living.filter { count($0) }
      isInPanic = isOutdated(by: rule)
      candidates = LoadBalancingCandidates(members.filter(isCandidate), hashesNames: query.isConsistent)
    }

    /// Whether the share of healthy members has crossed the threshold since the pool was built.
    func isOutdated(by rule: PoolRule) -> Bool {
      isInPanic != rule.isShort(available: reachable.count - impaired.count, of: reachable.count)
    }

    mutating func follow(_ member: Member) {
      let (isMatch, hasFailed) = (count(member) && isCandidate(member), failed.contains(member.id))
      candidates.set(member, isIncluded: isMatch && !hasFailed)
      avoided[member.id] = isMatch && hasFailed ? member : nil
    }

    /// Notes a member's health, and returns whether it is reachable and has the query's tags.
    private mutating func count(_ member: Member) -> Bool {
      let member = query.isConsistent ? member.with(isResponsive: true) : member
      reachable.remove(member.id)
      impaired.remove(member.id)
      let standing = member.standing
      guard standing.isAnswering, member.has(tags: query.tags) else { return false }
      reachable.insert(member.id)
      if standing == .impaired { impaired.insert(member.id) }
      return true
    }

    private func isCandidate(_ member: Member) -> Bool {
      member.id != query.excluded && (isInPanic || !impaired.contains(member.id))
    }
  }

  /// Most sets of tags whose candidates are kept. Beyond it, all pools are built anew.
  private static let poolLimit = 256
  /// Most changes that wait for the next pick. Beyond it, all pools are built anew.
  private static let changeLimit = 1_024

  private let pools = Mutex<[Query: Pool]>([:])
  /// The members that have changed since the last pick; nil while no pool is valid. It has a lock of its own, so that
  /// the event loop does not wait while a pool is built.
  private let changes = Mutex<[Member]?>(nil)

  let rule: PoolRule

  package init(rule: PoolRule = PoolRule()) { self.rule = rule }

  package func follow(_ events: [MeshEvent]) {
    changes.withLock { changes in
      guard changes != nil else { return }
      changes?.append(contentsOf: events.lazy.compactMap(\.member))
      if changes?.count ?? 0 > Self.changeLimit { changes = nil }
    }
  }

  /// Chooses among the members that match a query.
  ///
  /// - Parameters:
  ///   - failed: members that have just failed a request.
  ///   - living: returns the living members, sorted by name and NodeID.
  ///   - member: returns a known member.
  func pick(
    _ rule: PickRule, among query: Query, avoiding failed: Set<NodeID>, with dice: LoadBalancingCandidates.Dice,
    living: () -> [Member], member: (NodeID) -> Member?
  ) -> Member? {
    var all: [Member] = []
    let chosen = pools.withLock { pools -> Member? in
      update(&pools)
      if pools.count >= Self.poolLimit, pools[query] == nil { pools = [:] }
      // The pool is taken out of the dictionary while it changes. Otherwise it would be copied.
      var pool = pools.removeValue(forKey: query) ?? Pool(query, among: living(), rule: self.rule)
      if pool.isOutdated(by: self.rule) { pool = Pool(query, among: living(), rule: self.rule) }
      defer { pools[query] = pool }
      for id in exchange(&pool.failed, with: failed).symmetricDifference(failed).sorted() {
        if let member = member(id) ?? pool.avoided[id] { pool.follow(member) }
      }
      if pool.candidates.members.isEmpty {
        all = MemberLists.sorted(Array(pool.avoided.values))
      } else if case .custom = rule {
        all = pool.candidates.members
      } else {
        return pool.candidates.choose(by: rule, with: dice)
      }
      return nil
    }
    // A custom rule runs outside of the lock, because it may call `pick`.
    var rest = LoadBalancingCandidates(all)
    return chosen ?? rest.choose(by: rule, with: dice)
  }

  private func update(_ pools: inout [Query: Pool]) {
    guard let changed = changes.withLock({ exchange(&$0, with: []) }) else { return pools = [:] }
    guard !changed.isEmpty else { return }
    for query in Array(pools.keys) {
      for member in changed { pools[query]?.follow(member) }
    }
  }

  /// Chooses among the members with some tags, without failed requests or regions. For benchmarks and tests.
  package func pick(_ rule: PickRule, tagged tags: [String: String], among living: [Member], turn: Int) -> Member? {
    let dice = LoadBalancingCandidates.Dice(runtime: Self.runtime, turn: { turn }, load: { _ in 0 }) {
      living.first.map { Proximity(origin: $0.location) }
    }
    return pick(rule, among: Query(tags: tags, excluded: nil), avoiding: [], with: dice, living: { living }) { _ in nil
    }
  }

  private static let runtime = SystemRuntime()
}

extension MessageOutlet {
  /// The sources of a choice for this process.
  func dice(proximity: @escaping () -> Proximity? = { nil }) -> LoadBalancingCandidates.Dice {
    failedCalls.dice(by: gate, proximity: proximity)
  }
}

extension RecentlyFailedPeers {
  func dice(by gate: MessageGate, proximity: @escaping () -> Proximity? = { nil })
    -> LoadBalancingCandidates.Dice
  {
    LoadBalancingCandidates.Dice(runtime: gate.runtime, turn: nextTurn, load: gate.requestCount, proximity: proximity)
  }

  /// Chooses one of the members in a list that is sorted by name. Costs a pass over the list.
  func pick(_ rule: PickRule, from members: [Member], with dice: LoadBalancingCandidates.Dice) -> Member? {
    let failed = avoided
    let willing = members.filter { !failed.contains($0.id) }
    var candidates = LoadBalancingCandidates(willing.isEmpty ? members : willing)
    return candidates.choose(by: rule, with: dice)
  }
}
