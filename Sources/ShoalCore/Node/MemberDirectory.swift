/// The living members by NodeID and by name, as a component learns them from events.
struct MemberDirectory: Sendable {
  private var members: [NodeID: Member] = [:]
  /// A name has two holders for a moment after a restart, and during a name conflict.
  private var holders: [String: [NodeID]] = [:]

  subscript(id: NodeID) -> Member? { members[id] }

  subscript(name: String) -> Member? { holders[name]?.last.flatMap { members[$0] } }

  mutating func follow(_ member: Member) {
    if member.status.isLiving {
      if members.updateValue(member, forKey: member.id) == nil { holders[member.name, default: []].append(member.id) }
    } else if members.removeValue(forKey: member.id) != nil {
      let others = holders[member.name, default: []].filter { $0 != member.id }
      holders[member.name] = others.isEmpty ? nil : others
    }
  }
}
