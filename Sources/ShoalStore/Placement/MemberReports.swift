import ShoalCore

/// The coordinator's record of the regular reports of members that keep store entries, and of the members whose reports
/// have stopped. A silent member loses its partitions until it reports again. It does not count as dead, and soon gets
/// what it has missed.
///
/// All members look silent to a coordinator whose own network fails. So silence counts only if the coordinator has just
/// shown that its network works, or if the silent member has found a fault in itself.
struct MemberReports {
  /// Interval at which the coordinator checks for silent members.
  static let lookInterval = Duration.milliseconds(500)
  /// Time without a report after which a member is silent. It has twice as long for its first report.
  private static let silence = Duration.milliseconds(2_500)
  /// How long before a member would be silent the coordinator begins to test its own network.
  private static let lead = Duration.seconds(1)

  /// When each member has last reported.
  private var latest: [NodeID: Duration] = [:]
  /// Holders of partitions that have never reported to this coordinator, and since when it has waited for each.
  private var unheard: [NodeID: Duration] = [:]
  /// Whether the holders of partitions are known. Before that, the first member to report looks like the only one.
  private var knowsHolders = false
  private var lookedAt: Duration?
  private(set) var silent: Set<NodeID> = []

  var isEmpty: Bool { latest.isEmpty && unheard.isEmpty }

  func has(_ member: NodeID) -> Bool { latest[member] != nil }

  /// Notes a report. Returns whether it is the member's first one, or ends its silence.
  mutating func note(from member: NodeID, at now: Duration) -> Bool {
    unheard[member] = nil
    let isFirst = latest.updateValue(now, forKey: member) == nil
    return silent.remove(member) != nil || isFirst
  }

  /// Begins to wait for the reports of holders of partitions.
  mutating func expect(from holders: Set<NodeID>, at now: Duration) {
    knowsHolders = true
    for member in holders where latest[member] == nil { unheard[member] = unheard[member] ?? now }
  }

  /// Removes the members that are gone, and finds the silent ones. After a stall of this process, all members get more
  /// time, since their reports may still be unread.
  mutating func look(at members: [NodeID: Member], in context: inout ComponentContext) {
    let now = context.now
    let hasStalled = exchange(&lookedAt, with: now).map { now > $0 + Self.lookInterval * 2 } ?? false
    latest = latest.filter { members[$0.key]?.status.isLiving == true }
    unheard = unheard.filter { members[$0.key]?.status.isLiving == true }
    if hasStalled { (latest, unheard, silent) = (latest.mapValues { _ in now }, unheard.mapValues { _ in now }, []) }
    silent = silent.filter { latest[$0] != nil || unheard[$0] != nil }
    let late = (Array(latest.keys) + unheard.keys).filter { !silent.contains($0) && isOverdue($0, at: now + Self.lead) }
    guard !late.isEmpty else { return }
    let witnesses = latest.keys.filter { !isOverdue($0, at: now + Self.lead) }.sorted()
    // Without a third member, nothing can tell which of the two is at fault.
    let isProven = context.proveNetwork(with: witnesses) || knowsHolders && latest.count + unheard.count == 1
    for member in late where isOverdue(member, at: now) && (isProven || members[member]?.reportsOwnFault == true) {
      silent.insert(member)
    }
  }

  private func isOverdue(_ member: NodeID, at now: Duration) -> Bool {
    (latest[member] ?? unheard[member].map { $0 + Self.silence }).map { $0 + Self.silence < now } ?? false
  }
}

extension Member {
  fileprivate var reportsOwnFault: Bool { lacksStreams || !impairments.isDisjoint(with: .ofMachine) }
}
