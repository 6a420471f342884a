/// Keeps names unique among living members. A restarted process replaces its predecessor, and of two members with one
/// name, the later one leaves.
extension Engine {
  /// Checks the name in another member's new or changed record. If that member replaces an older one of the same name,
  /// the older one counts as left. If that member has this member's name and was admitted earlier, this member must
  /// leave.
  mutating func followNames(_ change: MemberChange) {
    guard change.kind == .joined || change.kind == .updated || change.kind == .recovered,
      change.index != context.members.myIndex
    else { return }
    let adopted = context.members.record(change.index)
    if let older = adopted.supersedes {
      context.members.noteSuperseded(older)
      guard older != context.members.me.id else { return stop(.left(.superseded)) }
      if let index = context.members.find(older), context.members.status(index) != .left {
        context.supersede(index, by: adopted.id, from: change.origin)
      }
    }
    let me = context.members.me
    if adopted.hasName(of: me), Self.keepsName(adopted, against: me), me.supersedes != adopted.id {
      rival = adopted.id
      checkRival()
    }
  }

  /// Whether a member keeps its name against another. The more senior one does, unless it has founded a cluster from a
  /// copy of the other's state file.
  private static func keepsName(_ one: MemberRecord, against other: MemberRecord) -> Bool {
    func rank(_ record: MemberRecord) -> (Int, UInt64, NodeID) {
      let isCopy = one.isTwin(of: other) && record.seniority == 1 && record.origin != record.id.low
      return (isCopy ? 1 : 0, record.seniority, record.id)
    }
    return rank(one) < rank(other)
  }

  /// Refuses to merge with the cluster of a process that has the state file of a living member. Returns whether it does.
  mutating func refuseIfTwin(_ caller: MemberRecord, on id: StreamID) -> Bool {
    guard let index = context.members.table.livingNamesake(of: caller), !context.members.isLiving(caller.id),
      caller.isTwin(of: context.members.record(index)), caller.supersedes != context.members.id(index)
    else { return false }
    // The member may have moved, and be about to be declared dead at its former address.
    if index != context.members.myIndex { detector.probeNow(index, in: &context) }
    context.report(ForeignClusterContact(endpoint: caller.endpoint, cluster: nil, time: context.now))
    context.write(.refused(.nameTaken), on: id)
    context.drop(id)
    return true
  }

  /// Pings the earlier admitted member that has this member's name. If it answers, it is alive, and this member leaves.
  mutating func checkRival() {
    guard let rival else { return }
    guard let index = context.members.find(rival), context.members.status(index).isLiving else {
      self.rival = nil
      return
    }
    context.ping(index, for: .rival, timeout: context.settings.probeTimeout)
  }

  /// Leaves the cluster, because an earlier admitted member with the same name is alive.
  mutating func yieldName() {
    guard let myIndex = context.members.myIndex, context.phase == .admitted else { return }
    context.leave(myIndex, for: .nameConflict, from: .here)
    context.queueUpdate(myIndex)
    dissemination.gossipNow(fanout: context.settings.farewellFanout, in: &context)
    stop(.left(.nameConflict))
  }
}
