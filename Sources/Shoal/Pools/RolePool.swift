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
  package static func all(in view: PoolView, departed: [Member], by rule: PoolRule) -> [RolePool] {
    func byRole(_ members: [Member]) -> [String?: [Member]] {
      Dictionary(grouping: members) { $0.tags["role"].flatMap { $0.isEmpty ? nil : $0 } }
    }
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
      let pool = RolePool(role, in: part, gone: gone[role] ?? [], by: rule)
      return pool.size > 0 ? pool : nil
    }
  }

  /// - Parameter gone: the departed members whose names no living member has.
  private init(_ role: String, in view: PoolView, gone: [Member], by rule: PoolRule) {
    let (pool, living) = (rule.pool(tagged: ["role": role], in: view), view.living)
    func names(_ members: some Sequence<Member>) -> [String] { Set(members.map(\.name)).sorted() }
    let latest = Dictionary(gone.map { ($0.name, $0) }) { $0.seniority > $1.seniority ? $0 : $1 }.values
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
    let failed = latest.filter { $0.status == .dead && $0.hasCheck && !$0.isDrained }
    down = passing.isEmpty && (!failing.isEmpty || Self.wentLast(anyOf: failed, role: role, in: view))
    let good = passing.filter { $0.status == .alive && !$0.flags.contains(.leaving) }
    lastGood = good.count == 1 && !failing.isEmpty ? good[0].name : nil
  }

  /// Whether one of some dead members was among the last of its pool to go. Otherwise an operator has ended the pool, by
  /// stopping or draining the rest.
  private static func wentLast(anyOf dead: [Member], role: String, in view: PoolView) -> Bool {
    guard !dead.isEmpty, let history = view.history?() else { return false }
    let ids = Set(dead.map(\.id))
    let processes = history.processes.filter { $0.has(tags: ["role": role]) && $0.member.leaveReason != .evicted }
    let last = processes.compactMap { $0.lastAvailable(now: view.now) }.max() ?? .zero
    return processes.contains { process in
      // A death that is not confirmed yet shows as a living member.
      ids.contains(process.member.id)
        && (process.member.status.isLiving || last.since(process.since) < PoolRule.togetherTime)
    }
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
      effect: held ? "The pool keeps the members that served last." : "Calls to the pool find no healthy member.",
      remedy: "Run \"shoal why \(first)\"."
        + (dead.isEmpty ? "" : " Run \"shoal evict NAME\" for each member that is gone for good."))
  }
}

extension Member {
  fileprivate var hasCheck: Bool { record.condition.hasCheck }
  fileprivate var failsCheck: Bool { !impairments.isDisjoint(with: [.service, .starting]) }
}
