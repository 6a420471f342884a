/// Publication that this member is sending or relaying, and which members are known to have it.
struct InFlightBroadcast {
  /// A member that gets the publication directly (`child`), and the members to which it relays the publication
  /// (`rest`).
  struct Branch {
    let child: BroadcastTarget
    /// Whether the direct receiver has acknowledged the publication, or will never get it.
    var isChildSettled = false
    /// Number of the message that carries the publication to the direct receiver; 0 while the messenger has no room for
    /// it.
    var message: UInt64 = 0
    /// Members to which the direct receiver relays the publication, as long as it has not reported their outcomes.
    var rest: [BroadcastTarget]
    /// When the direct receiver counts as silent. The time is put off whenever it reports on the members that it relays
    /// to.
    var checkAt: Instant

    var isSettled: Bool { isChildSettled && rest.isEmpty }
  }

  let publication: Publication
  /// Member that the publication came from; nil for this member's own.
  var parent: NodeID?
  var branches: [Branch] = []
  /// Members that are known to have the publication; `failed` lists those that never get it. A relay empties both lists
  /// when it reports them to the member that sent the publication.
  var acknowledged: [NodeID] = []
  var failed: [(id: NodeID, failure: BroadcastFailure)] = []
  /// Whether a report to the member that sent the publication is scheduled.
  var isReportDue = false

  init(_ publication: Publication, parent: NodeID?) {
    self.publication = publication
    self.parent = parent
  }

  var isOwn: Bool { parent == nil }
  /// Whether the topic is totally ordered. Then the publisher learns the outcome from the sequencer's `settled`
  /// message.
  var isOrdered: Bool { publication.stamp != nil }
  var isSettled: Bool { branches.isEmpty }

  var pending: [NodeID] {
    branches.flatMap { branch in (branch.isChildSettled ? [] : [branch.child.id]) + branch.rest.map(\.id) }
  }

  func isPending(_ id: NodeID) -> Bool {
    branches.contains { ($0.child.id == id && !$0.isChildSettled) || $0.rest.contains { $0.id == id } }
  }

  /// Notes that a member has the publication, or never gets it.
  ///
  /// - Returns: whether that was unknown before.
  mutating func settle(_ id: NodeID) -> Bool {
    for position in branches.indices {
      if branches[position].child.id == id, !branches[position].isChildSettled {
        branches[position].isChildSettled = true
      } else if let place = branches[position].rest.firstIndex(where: { $0.id == id }) {
        branches[position].rest.remove(at: place)
      } else {
        continue
      }
      if branches[position].isSettled { branches.remove(at: position) }
      return true
    }
    return false
  }

  /// Notes the outcomes of many members in one pass over the branches.
  ///
  /// - Returns: the members whose outcomes were unknown before, in the given order.
  mutating func settle(_ ids: [NodeID]) -> [NodeID] {
    let named = Set(ids)
    var settled: Set<NodeID> = []
    for position in branches.indices {
      let child = branches[position].child.id
      if !branches[position].isChildSettled, named.contains(child), settled.insert(child).inserted {
        branches[position].isChildSettled = true
      }
      branches[position].rest.removeAll { named.contains($0.id) && settled.insert($0.id).inserted }
    }
    branches.removeAll(where: \.isSettled)
    return ids.filter { settled.remove($0) != nil }
  }

  /// Removes and returns the members to which a direct receiver was to relay the publication. They now get it another
  /// way.
  mutating func takeRest(ofBranch position: Int) -> [BroadcastTarget] {
    let rest = branches[position].rest
    branches[position].rest = []
    if branches[position].isSettled { branches.remove(at: position) }
    return rest
  }

  /// The most members in one group. The envelope that lists them must stay below `PublicationEnvelope.limit`.
  private static let arcLimit = 8_192

  /// Divides members into at most `fanOut` groups, or more if these would exceed `arcLimit`. The first member of each
  /// group relays to the others.
  static func arcs(of targets: [BroadcastTarget], fanOut: Int) -> [(child: BroadcastTarget, rest: [BroadcastTarget])] {
    let count = max(min(fanOut, targets.count), (targets.count + arcLimit - 1) / arcLimit)
    return (0..<count).map { arc in
      let start = arc * targets.count / count
      let end = (arc + 1) * targets.count / count
      return (targets[start], Array(targets[start + 1..<end]))
    }
  }
}
