import Shoal
import ShoalCore
import Testing

/// The pure rule behind pools, lists and picks.
@Suite struct PoolRuleTests {
  private enum State: CaseIterable {
    case available, impaired, silent, suspect, leaving, dead, left, starting, drained, evicted

    var isLiving: Bool { ![.dead, .left, .evicted].contains(self) }
  }

  private static let tags = ["role": "web"]
  private static let hold = Duration.seconds(100)

  private static func member(_ number: Int, _ state: State, name: String? = nil, address: Int? = nil) -> Member {
    var condition = MemberCondition()
    condition.impairments = state == .impaired ? .service : state == .starting ? .starting : []
    let flags: [State: MemberFlags] = [.leaving: .leaving, .drained: .draining]
    let plain = Member(
      name: name ?? "web-\(number)", id: NodeID(high: 1, low: UInt64(number)),
      endpoint: Endpoint(v4: UInt32(address ?? number), port: 1), tags: tags, flags: flags[state] ?? [])
    let status: [State: MemberStatus] = [.suspect: .suspect, .dead: .dead, .left: .left, .evicted: .left]
    let reason: [State: LeaveReason] = [.left: .left, .evicted: .evicted]
    let record = plain.record.with(condition: condition)
    let member = Member(record, status: status[state] ?? .alive, leaveReason: reason[state])
    return member.with(isResponsive: member.status == .alive && state != .silent)
  }

  private static func instant(_ seconds: Int) -> Instant { Instant(nanoseconds: .seconds(UInt64(1_000 + seconds))) }

  /// - Parameter members: each with the second at which it got its status.
  private static func pool(
    _ members: [(Member, Int)], at now: Int, threshold: Double = 0, doubtfulSince: Int? = nil
  ) -> MemberPool {
    var view = PoolView(
      living: MemberLists.sorted(members.map(\.0).filter(\.status.isLiving), keepingResponsiveness: true))
    view.now = instant(now)
    view.history = {
      PoolHistory(
        processes: members.map {
          .init($0, since: instant($1), droppedOutAt: !$0.isDrained && $0.impairments.isEmpty ? nil : .zero)
        }, doubtfulSince: doubtfulSince.map(instant))
    }
    return PoolRule(panicThreshold: threshold, holdTime: hold).shownPool(tagged: tags, in: view)
  }

  private static func names(_ pool: MemberPool) -> [String] { pool.members.map(\.name) }

  private static var allStates: [[State]] {
    (0..<4).reduce([[]]) { lists, _ in lists.flatMap { list in State.allCases.map { list + [$0] } } }
  }

  @Test("in every state of four members, a pool has the available ones, or all that served", arguments: [0, 0.5, 1])
  func everyState(threshold: Double) {
    for states in Self.allStates {
      let members = states.enumerated().map { (Self.member($0, $1), $1.isLiving ? -500 : 0) }
      func names(_ isWanted: (State) -> Bool) -> [String] {
        states.indices.filter { isWanted(states[$0]) }.map { "web-\($0)" }
      }
      func expected(from served: [String]) -> [String] {
        let available = names { $0 == .available }
        let isEnough = !available.isEmpty && Double(available.count) >= threshold * Double(served.count)
        return isEnough ? available : served
      }
      let served = names { ![.starting, .drained, .evicted].contains($0) }
      let pool = Self.pool(members, at: 1, threshold: threshold)
      #expect(Self.names(pool) == expected(from: served), "\(states)")
      #expect(pool.isHeld == pool.members.contains { !$0.isAvailable }, "\(states)")

      let living = names { $0.isLiving && $0 != .starting && $0 != .drained }
      #expect(Self.names(Self.pool(members, at: 100, threshold: threshold)) == expected(from: living), "\(states)")
    }
  }

  @Test("in every state, picks agree with the pool, and silence moves no key", arguments: [0, 0.5])
  func picks(threshold: Double) {
    let rule = PoolRule(panicThreshold: threshold)
    for states in Self.allStates {
      let members = states.enumerated().map { (Self.member($0, $1), 0) }
      let (living, candidates) = (members.map(\.0).filter(\.status.isLiving), CandidatePools(rule: rule))
      let picked = (0..<4).compactMap { candidates.pick(.roundRobin, tagged: Self.tags, among: living, turn: $0)?.name }
      let plain = rule.pool(tagged: Self.tags, in: PoolView(living: living))
      #expect(Set(picked).sorted() == Self.names(plain), "\(states)")

      let pool = Self.pool(members, at: 1, threshold: threshold)
      let owners = pool.owners(of: "key").map(\.name)
      #expect(Set(owners).count == owners.count && Set(owners).isSuperset(of: Self.names(pool)), "\(states)")
      let heard = rule.pool(tagged: Self.tags, in: PoolView(living: living.map { $0.with(isResponsive: true) }))
      #expect(owners.starts(with: heard.owners(of: "key").map(\.name)), "\(states)")
      #expect(pool.owner(of: "key")?.name == owners.first, "\(states)")
    }
  }

  @Test("a key moves to its next owner", arguments: [5, 256, 300])
  func ranking(count: Int) {
    let members = (0..<count).map { (Self.member($0, .available), 0) }
    let pool = Self.pool(members, at: 1)
    var misses = 0
    for key in (0..<50).map({ "key-\($0)" }) {
      let owners = pool.owners(of: key)
      #expect(Set(owners.map(\.id)).count == count && pool.owners(of: key, count: 3) == Array(owners.prefix(3)))
      if Self.pool(members.filter { $0.0 != owners[0] }, at: 1).owner(of: key) != owners[1] { misses += 1 }
    }
    // Above 256 members, a further member enters the key's window, and may win.
    #expect(misses <= (count > 256 ? 2 : 0) && pool.owners(of: "key", count: -1).isEmpty)
  }

  @Test("only the members that were lost last are held")
  func servedLast() {
    let members = [(Self.member(0, .left), 0), (Self.member(1, .dead), 30), (Self.member(2, .left), 40)]
    #expect(Self.names(Self.pool(members, at: 50)) == ["web-1", "web-2"])
    #expect(Self.names(Self.pool(members, at: 135)) == ["web-2"])
  }

  @Test("a member that restarts is held until its check passes, unless it is drained or has other tags")
  func restart() {
    let old = [(Self.member(0, .left), 0), (Self.member(1, .left), 40)]
    let starting = (Self.member(2, .starting, name: "web-0", address: 0), 1)
    #expect(Self.pool(old + [starting], at: 50).members.map(\.id.low) == [0, 1])
    #expect(Self.pool(old + [(Self.member(2, .available, name: "web-0", address: 0), 1)], at: 50).members.count == 1)
    #expect(
      Self.names(Self.pool(old + [(Self.member(2, .drained, name: "web-1", address: 1), 41)], at: 50)).isEmpty)
    let other = Member(name: "web-1", id: NodeID(high: 2, low: 2), endpoint: Endpoint(v4: 1, port: 1))
    #expect(Self.pool([old[1], (other, 41)], at: 50).members.isEmpty)
  }

  @Test("the hold ends for good when another member takes the address", arguments: [true, false])
  func addressTaken(lives: Bool) {
    let plain = Member(
      name: "other", id: NodeID(high: 2, low: 2), endpoint: Endpoint(v4: 0, port: 1), status: lives ? .alive : .dead)
    let members = [(Self.member(0, .dead), 0), (Self.member(1, .dead), 0), (plain, 5)]
    #expect(Self.names(Self.pool(members, at: 10)) == ["web-1"])
  }

  @Test("a doubt stops the hold's clock, but revives no hold that has ended")
  func doubt() {
    let members = [(Self.member(0, .dead), 0)]
    #expect(Self.pool(members, at: 5_000, doubtfulSince: 99).isHeld)
    #expect(Self.pool(members, at: 5_000, doubtfulSince: 100).members.isEmpty)
  }

  @Test("in every state of three members, a pool stays the same until the time that it names", arguments: [0, 1])
  func validity(threshold: Double) {
    for states in Self.allStates where states[3] == .available {
      let members = states.prefix(3).enumerated().map { (Self.member($0, $1), -4 * $0) }
      let first = Self.pool(members, at: 1, threshold: threshold)
      for now in [5, 8, 12, 16, 93, 97, 101] where first.validUntil.map({ Self.instant(now) < $0 }) ?? true {
        #expect(Self.pool(members, at: now, threshold: threshold) == first, "\(states) at \(now) s")
      }
    }
    let replaced = [(Self.member(0, .silent), -500), (Self.member(1, .available), 0)]
    #expect(Self.pool(replaced, at: 16, threshold: 1) != Self.pool(replaced, at: 1, threshold: 1))
    #expect(Self.pool(replaced, at: 1, threshold: 1).validUntil == Self.instant(15) + 1)
  }

  @Test("a deploy under new names holds nothing, whether the new members come first or last", arguments: [-5, 5])
  func deploy(offset: Int) {
    let old = (0..<4).map { (Self.member($0, .left), $0) }
    let new = (4..<8).map { (Self.member($0, .available), $0 - 4 + offset) }
    #expect(!Self.pool(old + new, at: 20, threshold: 1).isHeld)
    #expect(Self.pool(old + new.prefix(1), at: 20, threshold: 0.5).members.count == 4)
  }
}
