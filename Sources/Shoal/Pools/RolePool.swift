package import ShoalCore

/// The state of the pool of one value of the tag `role`, for health, restart safety, metrics and the live page. Its
/// lists have names, sorted.
package struct RolePool: Codable, Sendable, Hashable {
  /// Most roles that are reported. Roles with a health check come first.
  private static let limit = 64

  package let role: String
  /// The number of members that live, have died, or are held.
  package let size: Int
  /// The number of members that are available.
  package let available: Int
  /// See `MemberPool.isHeld`.
  package let held: Bool
  /// Whether members have a health check.
  package let checked: Bool
  /// The undrained members whose check fails or has not passed yet.
  package let failing: [String]
  package let drained: [String]
  package let dead: [String]
  /// Whether members have a check, and failures have left no member that passes it.
  package let down: Bool
  /// The only member that passes its check while others fail theirs.
  package let lastGood: String?

  /// Returns the pools of all roles, sorted by role.
  ///
  /// - Parameter departed: the members that died or left, the latest last.
  package static func all(in view: PoolView, departed: [Member], by rule: PoolRule) -> [RolePool] {
    func byRole(_ members: [Member]) -> [String?: [Member]] { Dictionary(grouping: members) { $0.tags["role"] } }
    let names = Set(view.living.map(\.name))
    let (living, trusted) = (byRole(view.living), view.trusted.map(byRole))
    let gone = byRole(departed.filter { !names.contains($0.name) })
    let roles = Set(living.keys).union(gone.keys).compactMap(\.self).sorted()
    let checked = Set(roles.filter { (living[$0, default: []] + gone[$0, default: []]).contains(where: \.hasCheck) })
    let reported = (roles.filter(checked.contains) + roles.filter { !checked.contains($0) }).prefix(limit)
    return reported.sorted().compactMap { role in
      var part = view
      part.living = living[role] ?? []
      part.trusted = trusted.map { $0[role] ?? [] }
      let pool = RolePool(
        role, rule.pool(tagged: ["role": role], in: part), living: part.living, gone: gone[role] ?? [])
      return pool.size > 0 ? pool : nil
    }
  }

  /// - Parameter gone: the departed members whose names no living member has, the latest last.
  private init(_ role: String, _ pool: MemberPool, living: [Member], gone: [Member]) {
    func names(_ members: some Sequence<Member>) -> [String] { Set(members.map(\.name)).sorted() }
    let latest = Dictionary(gone.map { ($0.name, $0) }) { _, later in later }.values
    let undrained = living.filter { !$0.isDrained }
    let passing = undrained.filter { !$0.failsCheck }
    self.role = role
    dead = names(latest.filter { $0.status == .dead })
    size = Set(names(living) + dead + names(pool.members)).count
    available = living.count(where: \.isAvailable)
    held = pool.isHeld
    checked = (living + gone).contains(where: \.hasCheck)
    failing = names(undrained.filter(\.failsCheck))
    drained = names(living.filter(\.isDrained))
    let hasDiedOut = gone.last.map { $0.status == .dead && $0.hasCheck && !$0.isDrained } ?? false
    down = passing.isEmpty && (!failing.isEmpty || hasDiedOut)
    let good = passing.filter { $0.status == .alive && !$0.flags.contains(.leaving) }
    lastGood = good.count == 1 && !failing.isEmpty ? good[0].name : nil
  }

  /// The pool in a few words, such as "web: 5 of 6 available".
  package var summary: String { "\(role): \(available) of \(size) available" }

  /// Why `lastGood` should not be restarted now.
  package var restartRisk: String {
    "it is the last healthy member with role=\(role); the service is unhealthy or starting at "
      + ClusterHealthInputs.list(failing)
  }

  /// What health says about a pool that is down; nil for any other.
  var finding: ClusterHealth.Finding? {
    guard down, let first = (failing + dead).first else { return nil }
    var causes: [String] = []
    if !failing.isEmpty {
      causes.append("the service is unhealthy or starting at \(ClusterHealthInputs.list(failing))")
    }
    if !dead.isEmpty { causes.append("\(ClusterHealthInputs.list(dead)) died") }
    return ClusterHealth.Finding(
      level: .degraded, cause: "No member with role=\(role) is healthy: \(causes.joined(separator: "; ")).",
      effect: held ? "Its pool keeps the members that served last." : "Calls to its pool find no healthy member.",
      remedy: "Run \"shoal why \(first)\"."
        + (dead.isEmpty ? "" : " Run \"shoal evict NAME\" for each member that is gone for good."))
  }
}

extension Member {
  fileprivate var hasCheck: Bool { record.condition.hasCheck }
  fileprivate var failsCheck: Bool { !impairments.isDisjoint(with: [.service, .starting]) }
}
