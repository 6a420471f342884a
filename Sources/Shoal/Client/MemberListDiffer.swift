import ShoalCore

/// Turns the lists of members that a client gets into events.
struct MemberListDiffer {
  private var revision: UInt64 = 0
  /// Sorted by NodeID.
  private var known: [Member] = []

  /// Returns the events that lead from the previous list to this one, with those of departed members first.
  ///
  /// - Parameter members: sorted by NodeID.
  mutating func follow(_ members: [Member], revision: UInt64) -> [MeshEvent] {
    guard exchange(&self.revision, with: revision) != revision else { return [] }
    var former = exchange(&known, with: members)[...]
    var (gone, changes) = ([Member](), [MeshEvent]())
    for member in members.map({ $0.with(isResponsive: $0.status == .alive) }) {
      while let first = former.first, first.id < member.id { gone.append(former.removeFirst()) }
      guard let before = former.first, before.id == member.id else {
        changes.append(.joined(member))
        continue
      }
      former.removeFirst()
      if before.status != member.status {
        changes.append(member.status == .alive ? .recovered(member) : .suspected(member))
      } else if before != member {
        changes.append(.updated(member))
      }
    }
    let departed = (gone + former).map {
      Member($0.record, status: .left, leaveReason: .left).with(isResponsive: false)
    }
    return departed.flatMap { [.left($0), .reaped($0)] } + changes
  }
}
