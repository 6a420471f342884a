/// Measures an outage from what members believe, and from which of them are reachable. Takes changes in the order of
/// their times.
package struct OutageMeter {
  package enum Change {
    case starts
    case ends
    /// The member's beliefs are known from now on, or not any more.
    case observes(Bool)
    /// A fault begins or ends in which the other members cannot reach the member.
    case isCutOff(Bool)
    /// A fault begins or ends in which the member does not run.
    case isStalled(Bool)
    case follows(String?)
    case holdsDead(String)
    case holdsLeft(String)
    case holdsAlive(String)
  }

  private struct Member {
    var isDown = false
    var isObserver = false
    /// The numbers of faults that are active.
    var (cuts, stalls) = (0, 0)
    var followed: String?
    /// The members that this one holds dead or left.
    var gone: Set<String> = []

    var isReachable: Bool { !isDown && cuts == 0 && stalls == 0 }
    var isCounted: Bool { isObserver && isReachable }
  }

  /// Seconds below which a state is only an update on its way.
  private static let shortestSpan = 0.05

  private var outage = OutageReport()
  private var members: [String: Member] = [:]
  private let hasCoordination: Bool
  private var (observerCount, countedCount) = (0, 0)
  /// For each name, how many counted members follow it, and how many hold it dead or left.
  private var (followers, goneCounts) = ([String: Int](), [String: Int]())
  /// For each name, how many observers follow it, and which hold it dead.
  private var (allFollowers, accusers) = ([String: Int](), [String: Set<String>]())
  private var (unreachable, claimants, dead) = (Set<String>(), Set<String>(), Set<String>())
  /// The latest coordinator of a majority; nil while the cluster forms.
  private var coordinator: String?
  private var isForming: Bool
  /// Whether the beliefs of any member were known yet.
  private var hasBegun = false
  private var measuredUntil = 0.0

  /// - Parameter isForming: whether the cluster has yet to get its first coordinator. The wait for it is no outage.
  package init(hasCoordination: Bool, isForming: Bool = false) {
    (self.hasCoordination, self.isForming) = (hasCoordination, isForming)
  }

  package mutating func note(_ change: Change, at name: String, time: Double) {
    if time >= measuredUntil + Self.shortestSpan / 5 { measure(until: time) }
    switch change {
    case .starts:
      // The others do not hear of a process that starts while it is cut off.
      if members[name]?.cuts ?? 0 == 0 { forgetEnd(of: name) }
      update(name) { ($0.isDown, $0.stalls, $0.followed, $0.gone) = (false, 0, nil, []) }
    case .ends:
      for subject in members[name]?.gone ?? [] { accusers[subject]?.remove(name) }
      update(name) { ($0.isDown, $0.isObserver) = (true, false) }
    case .observes(let isObserver):
      hasBegun = true
      // A new process does not list the members that were down before it joined.
      let down = unreachable.filter { members[$0]?.isDown == true && $0 != name }
      update(name) { ($0.isObserver, $0.gone) = (isObserver, $0.gone.union(down)) }
    case .isCutOff(let begins): update(name) { $0.cuts = max(0, $0.cuts + (begins ? 1 : -1)) }
    case .isStalled(let begins): update(name) { $0.stalls = max(0, $0.stalls + (begins ? 1 : -1)) }
    case .follows(let next):
      update(name) { $0.followed = next }
      guard let next, next != coordinator, 2 * allFollowers[next, default: 0] > observerCount else { return }
      if coordinator != nil { outage.failovers.append(.init(time: time, name: next)) }
      (coordinator, isForming) = (next, false)
    case .holdsDead(let subject):
      hold(subject, gone: true, at: name)
      accusers[subject, default: []].insert(name)
      let others = observerCount - (members[subject]?.isObserver == true ? 1 : 0)
      guard 2 * accusers[subject, default: []].count > others, dead.insert(subject).inserted else { return }
      outage.deaths.append(.init(time: time, name: subject))
    case .holdsLeft(let subject): hold(subject, gone: true, at: name)
    case .holdsAlive(let subject):
      hold(subject, gone: false, at: name)
      accusers[subject]?.remove(name)
      if accusers[subject]?.isEmpty != false { dead.remove(subject) }
    }
  }

  package func result(at end: Double) -> OutageReport {
    var meter = self
    meter.measure(until: end)
    var outage = meter.outage
    for spans in [\OutageReport.withoutCoordinator, \.withoutTerm, \.withTwoCoordinators, \.wrongViews, \.terms] {
      outage[keyPath: spans].removeAll { $0.end - $0.start < Self.shortestSpan }
    }
    return outage
  }

  private mutating func forgetEnd(of name: String) {
    for observer in members.keys where members[observer]?.gone.contains(name) == true {
      hold(name, gone: false, at: observer)
    }
    accusers[name] = nil
    dead.remove(name)
  }

  private mutating func hold(_ subject: String, gone: Bool, at name: String) {
    let hasChanged =
      gone ? members[name, default: Member()].gone.insert(subject).inserted : members[name]?.gone.remove(subject) != nil
    if hasChanged, members[name]?.isCounted == true { Self.add(gone ? 1 : -1, to: subject, in: &goneCounts) }
  }

  private static func add(_ change: Int, to name: String, in counts: inout [String: Int]) {
    let count = counts[name, default: 0] + change
    counts[name] = count == 0 ? nil : count
  }

  /// Changes a member, and keeps all counts true.
  private mutating func update(_ name: String, _ change: (inout Member) -> Void) {
    let before = members[name] ?? Member()
    var after = before
    change(&after)
    members[name] = after
    for (member, sign) in [(before, -1), (after, 1)] where member.isObserver {
      observerCount += sign
      if let followed = member.followed { Self.add(sign, to: followed, in: &allFollowers) }
      guard member.isCounted else { continue }
      countedCount += sign
      if let followed = member.followed { Self.add(sign, to: followed, in: &followers) }
      for subject in member.gone { Self.add(sign, to: subject, in: &goneCounts) }
    }
    if after.isReachable { unreachable.remove(name) } else { unreachable.insert(name) }
    if after.followed == name, !after.isDown, after.stalls == 0 {
      claimants.insert(name)
    } else {
      claimants.remove(name)
    }
  }

  /// Whether a member is reachable, and not known to have given up its term.
  private func mayAct(_ name: String) -> Bool {
    members[name].map { $0.isReachable && (!$0.isObserver || $0.followed == name) } ?? true
  }

  /// Adds the time since the last measurement to the spans of the present state.
  private mutating func measure(until end: Double) {
    let start = exchange(&measuredUntil, with: end)
    guard hasBegun, start < end else { return }
    func extend(_ spans: inout [OutageReport.Span], name: String? = nil) {
      if spans.last?.end == start, spans.last?.name == name {
        spans[spans.count - 1].end = end
      } else {
        spans.append(.init(start: start, end: end, name: name))
      }
    }
    if let acting = followers.first(where: { 2 * $0.value > countedCount && mayAct($0.key) }) {
      extend(&outage.terms, name: acting.key)
    } else if hasCoordination, !isForming {
      extend(&outage.withoutCoordinator)
    }
    let hasTerm = !claimants.isEmpty || allFollowers.values.contains { 2 * $0 > observerCount }
    if hasCoordination, !isForming, !hasTerm { extend(&outage.withoutTerm) }
    if claimants.count > 1 { extend(&outage.withTwoCoordinators) }
    guard countedCount > 0 else { return }
    let isStale = unreachable.contains { 2 * goneCounts[$0, default: 0] <= countedCount }
    if isStale || goneCounts.contains(where: { 2 * $0.value >= countedCount && !unreachable.contains($0.key) }) {
      extend(&outage.wrongViews)
    }
  }
}
