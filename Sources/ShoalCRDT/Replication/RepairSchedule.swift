import Shoal

/// Decides when a replica is repaired, and with which member.
///
/// Repairs follow each other every second while they find differences. Otherwise the pause doubles.
struct RepairSchedule {
  /// The longest pause between two repairs, in seconds.
  private static let longestPause = 32
  /// The expected number of members that repair with a member at once when it joins.
  private static let greeters = 4

  private var random: UInt64
  private var pause = 1
  private var secondsLeft = 0
  /// The partner of the next repair, because it was away.
  private var preferred: NodeID?
  /// The living members that have answered that they do not have the value.
  private var outsiders: Set<NodeID> = []
  /// The members that were declared dead, and are still remembered.
  private var dead: Set<NodeID> = []
  /// The number of members that may have the value, as of the last repair.
  private var partnerCount = 0

  init(seed: UInt64) { random = seed }

  /// Counts one second, and returns whether a repair is due.
  mutating func tick() -> Bool {
    secondsLeft -= 1
    guard secondsLeft <= 0 else { return false }
    pause = min(2 * pause, Self.longestPause)
    secondsLeft = pause
    return true
  }

  /// Notes a sign that replicas differ.
  mutating func hurry() { (pause, secondsLeft) = (1, 0) }

  /// Returns the members that may have the value, in the order in which to try them.
  ///
  /// - Parameter idleChoice: chooses the partner of an idle replica. It is equal for all values of this member, so that
  ///   their repairs share a connection.
  mutating func partners(among others: [Member], idleChoice: UInt64) -> [NodeID] {
    let able = others.filter { !outsiders.contains($0.id) }
    partnerCount = able.count
    guard !able.isEmpty else { return [] }
    let start = Int((pause == Self.longestPause ? idleChoice : draw()) % UInt64(able.count))
    let (turn, first) = (able[start...] + able[..<start], preferred.take())
    let ids = (turn.filter(\.isResponsive) + turn.filter { !$0.isResponsive }).map(\.id)
    return ids.filter { $0 == first } + ids.filter { $0 != first }
  }

  /// Returns all members that could take the value over. Those that did not have it come last; they may have it by now.
  mutating func successors(among others: [Member]) -> [NodeID] {
    partners(among: others, idleChoice: draw()) + outsiders.sorted()
  }

  mutating func note(_ member: NodeID, hasValue: Bool) {
    if hasValue { outsiders.remove(member) } else { outsiders.insert(member) }
  }

  mutating func follow(_ event: MeshEvent) {
    guard let member = event.member else { return }
    guard member.status == .alive || member.status == .suspect else {
      outsiders.remove(member.id)
      if case .died = event { dead.insert(member.id) } else { dead.remove(member.id) }
      return
    }
    // After a long network partition, the members of the other side are forgotten, and return as joiners.
    let isGreeted = event == .joined(member) && draw() % UInt64(partnerCount + 1) < Self.greeters
    if dead.remove(member.id) != nil || isGreeted { (preferred, secondsLeft) = (member.id, 0) }
  }

  private mutating func draw() -> UInt64 {
    random = Hash.mix(random)
    return random
  }
}
