public import ShoalCore

extension Mesh {
  /// Chooses another member for a request, without network traffic. Its cost does not grow with the cluster, so call it
  /// for each request.
  ///
  /// Dead, silent, draining and leaving members are never chosen. Impaired members are chosen only below
  /// `MeshConfiguration.panicThreshold`. A member that failed a request from this process in the last 2 s is avoided,
  /// unless all of them did.
  ///
  /// ```swift
  /// guard let server = mesh.pick(.leastLoaded, tagged: ["role": "smtp"]) else { throw NoServer() }
  /// let receipt = try await mesh.request(mail, to: server.id, expecting: Receipt.self)
  /// ```
  ///
  /// - Parameter tags: tags that the member must have. The first call with a set of tags passes over all members, and
  ///   the results for 256 sets are kept.
  /// - Returns: the chosen member; nil when no member matches.
  public func pick(_ rule: PickRule = .roundRobin, tagged tags: [String: String] = [:]) -> Member? {
    pick(rule, tagged: tags, excluding: id)
  }

  /// Chooses the member for a key, which may be this one. All members and clients choose the same one once they have
  /// the same member list, and a member gets its keys back when it restarts under its name.
  ///
  /// ```swift
  /// let owner = mesh.pick(forKey: "user:7", tagged: ["role": "cache"])
  /// ```
  /// When a member comes or goes, only its own keys move. What only this process has noticed, such as a failed request,
  /// has no effect; `MemberPool.owners(of:count:)` names the next members. Give all callers the same `panicThreshold`.
  ///
  /// - Returns: nil when no member matches.
  public func pick(forKey key: String, tagged tags: [String: String] = [:]) -> Member? {
    let query = CandidatePools.Query(tags: tags, excluded: nil, isConsistent: true)
    let chosen = publisher.pools.pick(
      .hash(key), among: query, avoiding: [], with: dice, living: { members }, member: member(_:))
    return chosen.map(driver.judged)
  }

  /// Returns the members with some tags that get calls now, sorted by name. Costs a pass over all members.
  package func servingMembers(tagged tags: [String: String]) -> [Member] {
    poolRule.serving(members.filter { $0.has(tags: tags) })
  }

  /// Chooses a member with some tags. Unless it is `excluded`, this member may be chosen.
  package func pick(_ rule: PickRule, tagged tags: [String: String], excluding excluded: NodeID?) -> Member? {
    let (query, publisher) = (CandidatePools.Query(tags: tags, excluded: excluded), driver.publisher)
    let chosen = publisher.pools.pick(
      rule, among: query, avoiding: outlet.failedCalls.avoided, with: dice, living: { members }, member: member(_:))
    if case .custom = rule { return chosen }
    // `members` shows a newcomer a moment before its event reaches the pools.
    guard chosen == nil, publisher.read({ $0.membersRevision }) != driver.read({ $0.membersRevision }) else {
      return chosen
    }
    return pick(rule, from: servingMembers(tagged: tags).filter { $0.id != excluded })
  }

  /// Chooses one of these members, which are sorted by name and may include this one.
  package func pick(_ rule: PickRule, from members: [Member]) -> Member? {
    outlet.failedCalls.pick(rule, from: members, with: dice)
  }

  /// Chooses a member of a pool, which may be this one. Costs a pass over the pool only after a failed request.
  package func pick(_ rule: PickRule, in pool: MemberPool) -> Member? {
    outlet.failedCalls.avoided.isEmpty ? pool.choose(by: rule, with: dice) : pick(rule, from: pool.members)
  }

  /// Chooses among the available ones of `trustedMembers`, which may be this one. Costs a pass over all members.
  ///
  /// - Parameter key: a key for which all callers choose alike, as by `pick(forKey:tagged:)`, in place of the rule.
  package func pickTrusted(_ rule: PickRule, forKey key: String?, tagged tags: [String: String]) -> Member? {
    let pool = poolRule.pool(tagged: tags, in: PoolView(living: trustedMembers))
    return key.map(pool.owner) ?? pick(rule, from: pool.members)
  }

  private var dice: LoadBalancingCandidates.Dice { outlet.dice { [driver] in driver.read { $0.proximity } } }
}
