package import ShoalCore
import Synchronization

/// The candidates of `pick` for each set of tags that a caller has asked for. Changes of members are applied one by
/// one, so that the cost of a pick does not grow with the cluster.
package final class CandidatePools: Sendable {
  /// The members that a caller asks for.
  struct Query: Hashable {
    let tags: [String: String]
    /// A member that is never chosen.
    let excluded: NodeID?

    func matches(_ member: Member) -> Bool { member.id != excluded && member.isAvailable(tagged: tags) }
  }

  private struct Pool {
    var candidates: LoadBalancingCandidates
    /// Matching members that have just failed a request. They are chosen only if there is no candidate.
    var avoided: [NodeID: Member] = [:]
    /// The members that had just failed a request at the time of the last pick.
    var failed: Set<NodeID> = []

    mutating func follow(_ member: Member, matching query: Query) {
      let (isMatch, hasFailed) = (query.matches(member), failed.contains(member.id))
      candidates.set(member, isIncluded: isMatch && !hasFailed)
      avoided[member.id] = isMatch && hasFailed ? member : nil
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

  package init() {}

  /// Whether a caller has picked a member since the pools were last dropped.
  var isInUse: Bool { changes.withLock { $0 != nil } }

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
      var pool =
        pools.removeValue(forKey: query) ?? Pool(candidates: LoadBalancingCandidates(living().filter(query.matches)))
      defer { pools[query] = pool }
      for id in exchange(&pool.failed, with: failed).symmetricDifference(failed).sorted() {
        if let member = member(id) ?? pool.avoided[id] { pool.follow(member, matching: query) }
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
      for member in changed { pools[query]?.follow(member, matching: query) }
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

  /// Chooses one of the available members in a list that is sorted by name. Costs a pass over the list.
  func pick(_ rule: PickRule, from members: [Member], with dice: LoadBalancingCandidates.Dice) -> Member? {
    let (available, failed) = (members.filter(\.isAvailable), avoided)
    let willing = available.filter { !failed.contains($0.id) }
    var candidates = LoadBalancingCandidates(willing.isEmpty ? available : willing)
    return candidates.choose(by: rule, with: dice)
  }
}
