/// Links that did not work at one moment, as a graph of members.
struct BrokenLinks {
  private var neighbours: [String: Set<String>] = [:]

  init(_ links: some Sequence<(String, String)>) {
    for (one, other) in links where one != other {
      neighbours[one, default: []].insert(other)
      neighbours[other, default: []].insert(one)
    }
  }

  func peers(of name: String) -> Set<String> { neighbours[name] ?? [] }

  /// Returns a cheap set of members that has an end of each link: a vertex cover. Each member in it has a broken link
  /// to a member outside of it.
  ///
  /// The members outside are grown from several starts, and the cheapest result wins. That is exact for one network
  /// partition, and for single members that are cut off.
  func smallestCause(cost: (String) -> Double) -> Set<String> {
    let costs = Dictionary(uniqueKeysWithValues: neighbours.keys.map { ($0, cost($0)) })
    func total(_ names: Set<String>) -> Double { names.sorted().reduce(0) { $0 + (costs[$1] ?? 1) } }
    return components.reduce(into: []) { cause, component in
      let sorted = component.sorted { (peers(of: $0).count, $0) < (peers(of: $1).count, $1) }
      let starts = sorted.prefix(4) + sorted.prefix(2).flatMap { peers(of: $0).sorted().prefix(2) }
      let covers =
        starts.map { cover(of: sorted, sparing: $0, isGuided: true) } + [
          cover(of: sorted, sparing: sorted[0], isGuided: false)
        ]
      var best = covers.min { total($0) < total($1) } ?? []
      // Blaming one more member may clear several others.
      for name in sorted.reversed() where !best.contains(name) {
        var other = best.union([name])
        for peer in peers(of: name).sorted() where peers(of: peer).isSubset(of: other) { other.remove(peer) }
        if other.count <= best.count, total(other) < total(best) - 1e-9 { best = other }
      }
      cause.formUnion(best)
    }
  }

  /// Spares one member after the other, and blames its peers.
  ///
  /// - Parameter isGuided: whether the next member is the one whose broken links are explained best, and not the next in order.
  private func cover(of members: [String], sparing first: String, isGuided: Bool) -> Set<String> {
    var (blamed, open, explained) = (Set<String>(), members, [String: Double]())
    var next: String? = first
    while let spared = next {
      for peer in peers(of: spared) where blamed.insert(peer).inserted && isGuided {
        for other in peers(of: peer) { explained[other, default: 0] += 1 / Double(peers(of: other).count) }
      }
      open.removeAll { $0 == spared || blamed.contains($0) }
      next = open.max { explained[$0] ?? 0 < (explained[$1] ?? 0) - 1e-9 }
    }
    return blamed
  }

  private var components: [[String]] {
    var seen: Set<String> = []
    return neighbours.keys.sorted().compactMap { first in
      guard seen.insert(first).inserted else { return nil }
      var (component, place) = ([first], 0)
      while place < component.count {
        component += peers(of: component[place]).filter { seen.insert($0).inserted }
        place += 1
      }
      return component
    }
  }
}
