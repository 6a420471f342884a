import ShoalCore

/// Balances the partitions and their owners among the members, by weight.
extension PlacementPlanner {
  /// Moves single partitions from the fullest members to the emptiest, until no move makes their loads more equal.
  mutating func even() {
    var held: [[Int]] = Array(repeating: [], count: nodes.count)
    for (number, partition) in partitions.enumerated() where partition.moves.isEmpty && !isBlocked(number) {
      for node in partition.holders.compactMap({ places[$0] }) { held[node].append(number) }
    }
    while let (number, from, to) = nextTransfer(held) {
      let holder = nodes[from].id
      move(number, to: to, replacing: holder)
      for other in partitions[number].holders.compactMap({ places[$0] }) { held[other].removeAll { $0 == number } }
    }
  }

  private func nextTransfer(_ held: [[Int]]) -> (partition: Int, from: Int, to: Int)? {
    let targets = nodes.indices.filter { isHealthyTaker($0) && hasRoom($0) }.sorted {
      let (left, right) = ((loads[$0] + 1) * nodes[$1].weight, (loads[$1] + 1) * nodes[$0].weight)
      return (left, $0) < (right, $1)
    }
    guard !targets.isEmpty else { return nil }
    let sources = nodes.indices.filter { nodes[$0].weight > 0 }.sorted {
      let (left, right) = (loads[$0] * nodes[$1].weight, loads[$1] * nodes[$0].weight)
      return (-left, $0) < (-right, $1)
    }
    for from in sources {
      // Zones to which none of this member's partitions may go, so that their other members need no look.
      var barred: Set<[String?]> = []
      for to in targets {
        // A transfer helps only if the target is then less full than the source was.
        guard (loads[to] + 1) * nodes[from].weight < loads[from] * nodes[to].weight else { break }
        let zone = [nodes[to].region, nodes[to].zone]
        guard !barred.contains(zone) else { continue }
        if let number = transferable(held[from], from: from, to: to) { return (number, from, to) }
        if !held[from].contains(where: { staysSpread($0, from: from, to: to) }) { barred.insert(zone) }
      }
    }
    return nil
  }

  /// A partition that can go from one member to another and stays spread. Partitions that the first member does not own
  /// come first.
  private func transferable(_ held: [Int], from: Int, to: Int) -> Int? {
    var owned: Int?
    for number in held {
      let partition = partitions[number]
      guard !partition.holders.contains(nodes[to].id), mayTake(number, nodes[to].id) else { continue }
      guard staysSpread(number, from: from, to: to) else { continue }
      if partition.owner != nodes[from].id { return number }
      owned = owned ?? number
    }
    return owned
  }

  /// Whether moving a copy from one member to another puts no more copies into one region or zone.
  func staysSpread(_ number: Int, from: Int, to: Int) -> Bool {
    let others = others(partitions[number].holders, besides: nodes[from].id)
    return crowd(to, among: others) <= crowd(from, among: others)
  }

  /// Balances the numbers of owned partitions once all copies are made. Other members with a copy become owners, so
  /// nothing is copied.
  mutating func evenOwners() {
    guard partitions.allSatisfy({ $0.moves.isEmpty }) else { return }
    while let path = ownerPath() {
      for (number, next) in path { handOver(number, to: next) }
    }
  }

  private func ownerPath() -> [(partition: Int, next: Int)]? {
    let takers = nodes.indices.filter(isHealthyTaker)
    guard
      let emptiest = takers.min(by: { (owned[$0] + 1) * nodes[$1].weight < (owned[$1] + 1) * nodes[$0].weight })
    else { return nil }
    // Members that own too many partitions compared with the emptiest one, the fullest first.
    let full = takers.filter { (owned[emptiest] + 1) * nodes[$0].weight < owned[$0] * nodes[emptiest].weight }
      .sorted { (-owned[$0] * nodes[$1].weight, $0) < (-owned[$1] * nodes[$0].weight, $1) }
    guard !full.isEmpty else { return nil }
    var property: [[Int]] = Array(repeating: [], count: nodes.count)
    for (number, partition) in partitions.enumerated() {
      if let owner = partition.owner.flatMap({ places[$0] }) { property[owner].append(number) }
    }
    for from in full { if let path = ownerPath(from: from, property) { return path } }
    return nil
  }

  /// The shortest chain of ownership changes after which a member with too many partitions owns one less, and a member
  /// with too few owns one more.
  private func ownerPath(from: Int, _ property: [[Int]]) -> [(partition: Int, next: Int)]? {
    var steps: [Int: (partition: Int, before: Int)] = [:]
    var reached = [from]
    var next = 0
    while next < reached.count {
      let node = reached[next]
      next += 1
      if node != from, (owned[node] + 1) * nodes[from].weight < owned[from] * nodes[node].weight {
        var path: [(partition: Int, next: Int)] = []
        var place = node
        while let step = steps[place] {
          path.append((step.partition, place))
          place = step.before
        }
        return path
      }
      for number in property[node] {
        for other in partitions[number].holders.dropFirst().compactMap({ places[$0] })
        where other != from && steps[other] == nil && isHealthyTaker(other)
          && (isPreferred(other) || !isPreferred(node))
        {
          steps[other] = (number, node)
          reached.append(other)
        }
      }
    }
    return nil
  }
}
