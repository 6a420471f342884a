extension Coordination {
  /// Whether the member with this hash of its name has a vote that a server which stays can take over, or that
  /// is on its way there. O(members).
  func hasVoteToHandOver(_ name: UInt64, in context: borrowing EngineContext) -> Bool {
    guard case .expectedSize(let size) = quorum(in: context), let seats = votes.list, hasLivingMajority(in: context)
    else { return false }
    let coordinator = reign.flatMap { context.members.find($0.coordinator) }.map { context.members.record($0) }
    guard coordinator?.hasQuorumSetting != false else { return false }
    let zones = VoterZones(seats, in: context)
    if seats.contains(name), seats.size > size || zones.departing(in: context) != nil { return true }
    guard seats.size > seats.majority else { return false }
    if seats.names.count < seats.size { return zones.next(wanted: size, in: context)?.isRetiring == false }
    return seats.contains(name) && zones.successor(of: name, in: context)?.isRetiring == false
  }

  /// The quorum's voters with their names, sorted. After them come voters whose names are unknown, and then the free
  /// votes. Empty without a quorum, and before the first voters are chosen. O(members).
  func namedVoters(in context: borrowing EngineContext) -> [Seat] {
    guard let list = seats(in: context) else { return [] }
    var known: [UInt64: String] = [:]
    if case .voters(let names) = context.settings.quorum {
      for name in names { known[StableHash.hash(of: name)] = name }
    }
    for name in votes.names.all { known[StableHash.hash(of: name)] = name }
    for past in terms.history.reigns { known[StableHash.hash(of: past.reign.name)] = past.reign.name }
    for position in 0..<context.members.table.slotCount where context.members.isOccupied(SlotIndex(position)) {
      let record = context.members.record(SlotIndex(position))
      known[record.nameHash] = record.name
    }
    let others = context.members.living.map { context.members.record($0) }.filter { !list.contains($0.nameHash) }
    let unseated = others.map(\.name).sorted()
    let taken = list.names.map { hash in
      let isPresent = hash == context.members.me.nameHash || context.members.table.livingHolder(ofName: hash) != nil
      let name = known[hash]
      let similar = isPresent ? nil : name.flatMap { name in unseated.first { $0.isSpelledAlmost(like: name) } }
      return Seat(name: name, isPresent: isPresent, similarName: similar)
    }
    let free = Seat(name: nil, isPresent: false, similarName: nil, isVacant: true)
    return taken.filter { $0.name != nil }.sorted { $0.name ?? "" < $1.name ?? "" } + taken.filter { $0.name == nil }
      + Array(repeating: free, count: list.size - taken.count)
  }
}
