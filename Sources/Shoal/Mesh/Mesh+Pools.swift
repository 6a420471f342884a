import ShoalCore

extension Mesh {
  /// Returns the members with some tags that should get calls now, and the owners of keys among them. This member is
  /// one of them if it qualifies. Costs a pass over all members, so keep the result of `pools(tagged:)` for frequent
  /// calls in a large cluster.
  ///
  /// - Parameter tags: tags that the members must have.
  public func pool(tagged tags: [String: String] = [:]) -> MemberPool {
    poolRule.shownPool(tagged: tags, in: driver.poolView)
  }

  /// Returns the pool of the members with some tags: now, and again whenever one of its answers changes.
  ///
  /// ```swift
  /// for await pool in mesh.pools(tagged: ["role": "orders"]) { balancer.replace(with: pool.members) }
  /// ```
  public func pools(tagged tags: [String: String] = [:]) -> MemberPools {
    MemberPools(publisher: publisher, runtime: driver.runtime) { [driver] in
      driver.publisher.pools.rule.shownPool(tagged: tags, in: driver.poolView)
    }
  }

  package var poolRule: PoolRule { publisher.pools.rule }

  /// For how much longer an empty pool may lack members that this process would hold if it had started earlier. Nil after
  /// the hold time, and if an operator has drained or evicted a member of the pool.
  package func timeWithoutHistory(ofPoolTagged tags: [String: String]) -> Duration? {
    let now = driver.runtime.now
    let start = driver.read { [id] in $0.statusStart(of: id, at: now) } ?? .zero
    let rest = poolRule.holdTime - .nanoseconds(now.monotonic.since(start))
    let isWithdrawn = (members + departed).contains { $0.standing == .withdrawn && $0.has(tags: tags) }
    return rest > .zero && !isWithdrawn ? rest : nil
  }

  /// The pools of the values of the tag `role`.
  package var rolePools: [RolePool] {
    let (departed, now) = (departed.filter { $0.tags["role"] != nil }, driver.runtime.now)
    let times = driver.read { engine in departed.map { engine.statusStart(of: $0.id, at: now) ?? .zero } }
    let latestLast = departed.indices.sorted { times[$0] < times[$1] }.map { departed[$0] }
    return RolePool.all(in: driver.poolView, departed: latestLast, by: poolRule)
  }
}

extension EngineDriver {
  fileprivate var poolView: PoolView {
    var view = PoolView(living: members(living: true))
    view.trusted = trustedMembers
    view.isDoubtful = isViewDoubtful
    view.history = { [self] in publisher.poolHistory.value(at: self, make: makePoolHistory) }
    view.now = runtime.monotonic
    return view
  }

  private func makePoolHistory() -> PoolHistory {
    let now = runtime.now
    let (verdicts, departed, starts) = read { engine in
      let starts = engine.knownIDs.map { ($0, engine.statusStart(of: $0, at: now) ?? .zero) }
      return (Verdicts(of: engine), engine.members(living: false), starts)
    }
    let (trusted, since) = (verdicts.trustedMembers, Dictionary(starts) { first, _ in first })
    let ids = Set(trusted.map(\.id))
    let all = trusted + departed.filter { !ids.contains($0.id) }
    return PoolHistory(
      processes: all.map { .init($0, since: since[$0.id] ?? .zero) },
      doubtfulSince: verdicts.doubted.compactMap { since[$0] }.min())
  }
}
