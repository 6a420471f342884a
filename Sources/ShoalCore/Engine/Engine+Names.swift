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
    let isSenior = (adopted.seniority, adopted.id) < (context.members.me.seniority, context.members.me.id)
    if adopted.hasName(of: context.members.me), isSenior, context.members.me.supersedes != adopted.id {
      rival = adopted.id
      checkRival()
    }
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
    context.queueNews(myIndex)
    dissemination.gossipNow(fanout: context.settings.farewellFanout, in: &context)
    stop(.left(.nameConflict))
  }
}
