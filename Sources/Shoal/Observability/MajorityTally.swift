/// Counts the deaths and failovers that most members have seen. An incident and its replay are counted alike.
package struct MajorityTally {
  /// The members that more than half of the other running members held dead at one time, earliest first.
  package private(set) var deaths: [String] = []
  /// The coordinators that took over, earliest first. Each was followed by more than half of the running members.
  package private(set) var failovers: [String] = []
  private var coordinator: String?
  private var accusers: [String: Set<String>] = [:]
  private var followed: [String: String] = [:]
  private var followers: [String: Int] = [:]

  /// - Parameter coordinator: nil for a cluster that has none yet. Its first coordinator is no failover.
  package init(coordinator: String?) { self.coordinator = coordinator }

  /// - Parameter others: the number of running members besides the subject.
  package mutating func note(_ subject: String, isDead: Bool, at observer: String, among others: Int) {
    guard isDead else { return _ = accusers[subject]?.remove(observer) }
    accusers[subject, default: []].insert(observer)
    if 2 * (accusers[subject]?.count ?? 0) > others, !deaths.contains(subject) { deaths.append(subject) }
  }

  package mutating func note(_ observer: String, follows next: String?, among running: Int) {
    if let former = followed[observer] { followers[former, default: 1] -= 1 }
    followed[observer] = next
    guard let next else { return }
    followers[next, default: 0] += 1
    guard next != coordinator, 2 * followers[next, default: 0] > running else { return }
    if coordinator != nil { failovers.append(next) }
    coordinator = next
  }
}
