import ShoalCore

/// A fault that is not repaired while the cluster is judged. A majority of the voters stays connected under each one,
/// directly or through one member.
package enum PermanentFault: String, CaseIterable, Sendable {
  /// Two members do not reach each other.
  case brokenLink
  /// One member does not hear another one.
  case oneWayLink
  /// Two halves reach each other only through one member.
  case bridge
  /// The members form a ring, in which each reaches just enough neighbours for a majority.
  case ring
  /// All members reach only one of them.
  case star
  /// The coordinator reaches only one member.
  case halfCutCoordinator
  /// Connections between two members deliver nothing, while datagrams pass.
  case blockedConnections
  /// The smaller side is cut off for ten seconds, four times.
  case partitionsInARow
  /// A voter is cut off alone and held back on its return. Then other voters crash, and its vote is needed.
  case neededVoter
  /// A member joins over a link of 400 kB/s, and copies its share of 10 MB.
  case slowLink

  /// The faults of links that make up this one. `names` are all members, the coordinator first.
  func cuts(among names: [String], random: inout PRNG) -> [Fault] {
    var order = names
    random.shuffle(&order)
    func cut(_ some: some Sequence<String>, _ others: some Sequence<String>) -> Fault {
      .cut(.between(.named(Array(some)), and: .named(Array(others))))
    }
    let half = names.count / 2
    switch self {
    case .brokenLink: return [cut([order[0]], [order[1]])]
    case .oneWayLink: return [.cut(.from(.named([order[0]]), to: .named([order[1]])))]
    case .bridge: return [cut(order[..<half], order[(half + 1)...])]
    case .ring:
      let reach = (half + 1) / 2
      return order.indices.map { place in
        cut([order[place]], stride(from: reach + 1, through: half, by: 1).map { order[(place + $0) % order.count] })
      }
    case .star: return order.indices.dropFirst().map { cut([order[$0]], order[($0 + 1)...]) }
    case .halfCutCoordinator: return [cut([names[0]], order.filter { $0 != names[0] }.dropFirst())]
    case .blockedConnections: return [.stallStreams(.between(.named([order[0]]), and: .named([order[1]])))]
    case .partitionsInARow: return [.split([Array(order[..<half])])]
    case .neededVoter, .slowLink: return []
    }
  }
}
