import ShoalCore

extension Mesh {
  /// Returns the members with some tags that should get calls now, and the owners of keys among them. This member is
  /// one of them if it qualifies. The first call after a change of the member list costs a pass over all members.
  ///
  /// - Parameter tags: tags that the members must have.
  public func pool(tagged tags: [String: String] = [:]) -> MemberPool {
    let pool = publisher.shownPools.pool(tagged: tags, at: driver) {
      poolRule.shownPool(tagged: tags, in: driver.poolView)
    }
    guard !pool.heldDead.isEmpty else { return pool }
    var isFirst = false
    publisher.publish([]) { isFirst = $0.heldPools.insert(tags).inserted }
    if isFirst { driver.runtime.task { await self.followEvictions(fromPoolTagged: tags) } }
    return pool
  }

  /// Returns the pool of the members with some tags: now, and again whenever one of its answers changes.
  ///
  /// ```swift
  /// for await pool in mesh.pools(tagged: ["role": "orders"]) { balancer.replace(with: pool.members) }
  /// ```
  public func pools(tagged tags: [String: String] = [:]) -> MemberPools {
    MemberPools(publisher: publisher, runtime: driver.runtime) { [self] in pool(tagged: tags) }
  }

  /// Pause between two questions about the dead members that a pool holds.
  private static let evictionPause = Duration.seconds(5)

  /// Asks random members whether the dead members of a held pool were evicted, for as long as the pool holds any. This
  /// member may have missed that in a network partition, and anti-entropy repairs only the list of living members.
  private func followEvictions(fromPoolTagged tags: [String: String]) async {
    defer { publisher.publish([]) { $0.heldPools.remove(tags) } }
    var generator = driver.runtime.generator
    while true {
      await clock.limit(to: Self.evictionPause) { [publisher] in await Self.waitForStop(publisher.subscribe()) }
      let dead = pool(tagged: tags).heldDead
      guard phase != .stopped, !dead.isEmpty else { return }
      guard let peer = members.filter({ $0.id != id && !$0.isSilent }).randomElement(using: &generator) else {
        continue
      }
      for id in await driver.gate.evicted(among: dead, asking: peer, timeout: Self.patience) { try? await evict(id) }
    }
  }

  /// Grows whenever a member or a pool may have changed, except by time alone.
  package var viewRevision: UInt64 { driver.viewRevision }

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

extension MemberPool {
  fileprivate var heldDead: [NodeID] { isHeld ? members.filter { $0.status == .dead }.map(\.id) : [] }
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
