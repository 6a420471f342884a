import ShoalCore

/// The absent members of a pool that served last. It follows from what is known of each process, so a pool needs no
/// memory of its own, and a caller that first asks during an outage gets the same answer as a caller that has followed the pool.
struct LostMembers {
  private typealias Process = PoolHistory.Process

  private struct Loss {
    let member: Member
    /// When the member died or left. The present time while it still lives.
    let time: Instant
    /// Whether a new process with its name waits for its first check.
    let isRestarting: Bool
  }

  private(set) var members: [Member] = []
  /// When `members` may change by time alone; nil if it cannot.
  private(set) var validUntil: Instant?

  init() {}

  init(tagged tags: [String: String], in history: PoolHistory, holdTime: Nanoseconds, now: Instant) {
    // The hold does not run out while the view is doubtful.
    let clock = history.doubtfulSince ?? now
    func isRecent(_ process: Process) -> Bool {
      holdTime > 0 && (process.member.status.isLiving || clock.since(process.since) < holdTime)
    }
    let tagged = history.processes.filter { $0.has(tags: tags) }
    let absent = tagged.filter { $0.member.standing == .absent && isRecent($0) }
    guard !absent.isEmpty, let last = tagged.compactMap({ $0.lastAvailable(now: now) }).max() else { return }
    let names = Dictionary(grouping: history.processes.sorted(by: Self.isNewer), by: \.member.name)
    let addresses = Dictionary(grouping: history.processes, by: \.member.endpoint)
    let losses = absent.compactMap { process -> Loss? in
      let (member, namesakes) = (process.member, names[process.member.name] ?? [])
      guard let newest = namesakes.first?.member, newest.has(tags: tags),
        namesakes.first(where: { $0.member.standing != .starting })?.member.id == member.id
      else { return nil }
      let neighbours = addresses[member.endpoint] ?? []
      guard !neighbours.contains(where: { $0.member.name != member.name && Self.isNewer($0, process) }) else {
        return nil
      }
      return Loss(
        member: member, time: member.status.isLiving ? now : process.since,
        isRestarting: newest.id != member.id && newest.status.isLiving)
    }
    let together = losses.filter { $0.isRestarting || last.since($0.time) < PoolRule.togetherTime }
    let newcomers = tagged.filter { $0.member.standing.isAnswering && names[$0.member.name]?.count == 1 }
    let arrivals = newcomers.map(\.since)
    let held = Self.unreplaced(together, by: arrivals)
    members = held.map(\.member)

    let departures = losses.filter { !$0.member.status.isLiving }.map(\.time)
    var ends = history.doubtfulSince == nil ? departures.map { $0 + holdTime } : []
    if last == now { ends += departures.map { $0 + PoolRule.togetherTime } }
    // A new member makes up for a silent one only for a while.
    if departures.count < losses.count { ends += arrivals.map { $0 + PoolRule.togetherTime + 1 } }
    validUntil = ends.filter { $0 > now }.min()
  }

  /// Returns the losses for which no new member makes up. So a deploy under new names leaves nothing to hold.
  ///
  /// - Parameter arrivals: when the members with new names joined. A member may join shortly before the loss.
  private static func unreplaced(_ losses: [Loss], by arrivals: [Instant]) -> [Loss] {
    var unused = arrivals.sorted()[...]
    return losses.sorted { ($0.time, $0.member.id) < ($1.time, $1.member.id) }.filter { loss in
      unused = unused.drop { $0 + PoolRule.togetherTime < loss.time }
      return unused.popFirst() == nil
    }
  }

  /// Orders processes with one name or address: the living first, and then the latest to have gone.
  private static func isNewer(_ one: Process, _ other: Process) -> Bool {
    let isLiving = one.member.status.isLiving
    guard isLiving == other.member.status.isLiving else { return isLiving }
    if !isLiving, one.since != other.since { return one.since > other.since }
    return (one.member.seniority, one.member.id) > (other.member.seniority, other.member.id)
  }
}
