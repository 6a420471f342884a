import ShoalCore

/// The members among which a `PickRule` chooses. A choice costs at most a binary search.
///
/// Each rule builds its index when it is first used. Adding or removing a member costs a copy of the arrays behind it.
struct LoadBalancingCandidates {
  /// The sources of a choice, besides the members.
  struct Dice {
    let runtime: any NodeRuntime
    /// Returns the next number of a counter.
    let turn: () -> Int
    /// Returns the number of unanswered requests from this process to a member.
    let load: (NodeID) -> Int
    /// Returns nil if all members are equally near.
    let proximity: () -> Proximity?
  }

  /// How many members the rule `hash` compares: those that follow the string on the ring.
  private static let hashWindow = 256

  /// Sorted by name and NodeID.
  private(set) var members: [Member]
  private var weights: [UInt64]?
  /// For each member, the sum of the weights up to and including its own. Nil after a change.
  private var weightSums: [UInt64]?
  /// The members of each zone, sorted as `members` is.
  private var zones: [(location: MemberLocation, members: [Member])]?
  /// The members, sorted by their positions.
  private var ring: [Point]?
  /// Whether a member's position on the ring is a hash of its name. Otherwise it is the low half of its NodeID.
  private let hashesNames: Bool

  private struct Point {
    let position: UInt64
    let member: Member
  }

  /// - Parameter members: sorted by name and NodeID.
  init(_ members: [Member], hashesNames: Bool = false) { (self.members, self.hashesNames) = (members, hashesNames) }

  private func point(of member: Member) -> Point {
    Point(position: hashesNames ? StableHash.finalize(StableHash.hash(of: member.name)) : member.id.low, member: member)
  }

  // MARK: Changing the members

  /// Adds, replaces or removes a member.
  mutating func set(_ member: Member, isIncluded: Bool) {
    let name = member.name
    let place = members.firstPlace { ($0.name, $0.id) >= (name, member.id) }
    if place < members.count, members[place].id == member.id { remove(at: place) }
    guard isIncluded else { return }
    members.insert(member, at: place)
    weights?.insert(UInt64(member.weight), at: place)
    weightSums = nil
    let point = point(of: member)
    if let spot = ring?.firstPlace(where: { $0.position >= point.position }) { ring?.insert(point, at: spot) }
    if zones?.contains(where: { $0.location == member.location }) == false { zones?.append((member.location, [])) }
    changeZone(of: member) { $0.insert(member, at: $1) }
  }

  private mutating func remove(at place: Int) {
    let member = members.remove(at: place)
    weights?.remove(at: place)
    weightSums = nil
    let position = point(of: member).position
    if let from = ring?.firstPlace(where: { $0.position >= position }),
      let spot = ring?[from...].firstIndex(where: { $0.member.id == member.id })
    {
      ring?.remove(at: spot)
    }
    changeZone(of: member) { $0.remove(at: $1) }
    zones?.removeAll { $0.members.isEmpty }
  }

  /// Calls `change` with the list of a member's zone, and with the member's place in it.
  private mutating func changeZone(of member: Member, _ change: (inout [Member], Int) -> Void) {
    guard let zone = zones?.firstIndex(where: { $0.location == member.location }), var all = zones.take() else {
      return
    }
    let name = member.name
    let place = all[zone].members.firstPlace { ($0.name, $0.id) >= (name, member.id) }
    change(&all[zone].members, place)
    zones = all
  }

  // MARK: Choosing a member

  mutating func choose(by rule: PickRule, with dice: Dice) -> Member? {
    guard !members.isEmpty else { return nil }
    switch rule {
    case .roundRobin: return members[dice.turn() % members.count]
    case .weighted: return weighted(by: dice.runtime)
    case .leastLoaded: return Self.leastLoaded(of: members.count, with: dice) { members[$0] }
    case .nearest: return nearest(with: dice)
    case .hash(let text): return owner(of: StableHash.hash(of: text))
    case .custom(let choose): return choose(members)
    }
  }

  private static func leastLoaded(of count: Int, with dice: Dice, _ member: (Int) -> Member) -> Member {
    let place = Int(dice.runtime.randomNumber() % UInt64(count))
    let first = member(place)
    guard count > 1 else { return first }
    let second = member((place + 1 + Int(dice.runtime.randomNumber() % UInt64(count - 1))) % count)
    return dice.load(second.id) < dice.load(first.id) ? second : first
  }

  private mutating func weighted(by runtime: any NodeRuntime) -> Member? {
    if weightSums == nil {
      weights = weights ?? members.map { UInt64($0.weight) }
      var sum: UInt64 = 0
      weightSums = weights?.map { weight in
        sum += weight
        return sum
      }
    }
    guard let sums = weightSums, let total = sums.last, total > 0 else { return nil }
    let drawn = runtime.randomNumber() % total
    return members[sums.firstPlace { $0 > drawn }]
  }

  private mutating func nearest(with dice: Dice) -> Member {
    guard let proximity = dice.proximity() else {
      return Self.leastLoaded(of: members.count, with: dice) { members[$0] }
    }
    let all =
      zones
      ?? Dictionary(grouping: members, by: \.location).map { (location: $0.key, members: $0.value) }
      .sorted { ($0.location.region, $0.location.zone) < ($1.location.region, $1.location.zone) }
    zones = all
    let best = all.lazy.map { proximity.rank(of: $0.location) }.min()
    let near = all.filter { proximity.rank(of: $0.location) == best }.map(\.members)
    return Self.leastLoaded(of: near.reduce(0) { $0 + $1.count }, with: dice) { place in
      var (zone, place) = (0, place)
      while place >= near[zone].count { (zone, place) = (zone + 1, place - near[zone].count) }
      return near[zone][place]
    }
  }

  /// Rendezvous hashing (Thaler and Ravishankar 1998) among the members that follow the hash on the ring.
  private mutating func owner(of hash: UInt64) -> Member {
    let (points, start) = locate(onRing: hash)
    var place = start
    var best: (place: Int, score: UInt64) = (0, 0)
    for _ in 0..<min(Self.hashWindow, points.count) {
      if place == points.count { place = 0 }
      let score = StableHash.combine(hash, points[place].position)
      if score >= best.score { best = (place, score) }
      place += 1
    }
    return points[best.place].member
  }

  /// Returns the owner of a hash, and then its successors: the other members of the window by their scores, and the rest
  /// in the order of the ring.
  mutating func ranking(of hash: UInt64, count: Int) -> [Member] {
    guard !members.isEmpty else { return [] }
    guard count > 1 else { return [owner(of: hash)] }
    let (points, start) = locate(onRing: hash)
    func point(_ step: Int) -> Point { points[(start + step) % points.count] }
    let scores = (0..<min(Self.hashWindow, points.count)).map { StableHash.combine(hash, point($0).position) }
    let window = scores.indices.sorted { (scores[$0], $0) > (scores[$1], $1) }
    let rest = window.count..<max(window.count, min(count, points.count))
    return (window.prefix(count) + rest).map { point($0).member }
  }

  /// Returns the ring, and the place of the first member that follows a hash on it.
  private mutating func locate(onRing hash: UInt64) -> (points: [Point], start: Int) {
    let points = ring ?? members.map(point(of:)).sorted { $0.position < $1.position }
    ring = points
    let position = StableHash.finalize(hash)
    return (points, points.firstPlace { $0.position >= position })
  }
}

extension Array {
  /// The first index whose element meets a condition that all later elements meet too; `count` if there is none.
  fileprivate func firstPlace(where isBehind: (Element) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if isBehind(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
