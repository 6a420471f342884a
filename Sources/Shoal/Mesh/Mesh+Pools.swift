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

  /// For how much longer a pool may lack members that this process would hold if it had started earlier; nil after the hold
  /// time.
  package var timeWithoutPoolHistory: Duration? {
    let now = driver.runtime.now
    let start = driver.read { [id] in $0.statusStart(of: id, at: now) } ?? .zero
    let rest = poolRule.holdTime - .nanoseconds(now.monotonic.since(start))
    return rest > .zero ? rest : nil
  }

  /// The pools of the values of the tag `role`.
  package var rolePools: [RolePool] { RolePool.all(in: driver.poolView, departed: departed, by: poolRule) }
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
    let (dropouts, seniority) = (publisher.dropouts.all, read { $0.myself.seniority })
    let processes = all.map { member in
      let isElder = member.status.isLiving && member.seniority <= seniority
      return PoolHistory.Process(
        member, since: isElder ? .zero : since[member.id] ?? .zero, droppedOutAt: dropouts[member.id])
    }
    return PoolHistory(
      processes: processes,
      doubtfulSince: verdicts.doubted.compactMap { since[$0] }.min())
  }
}
