/// Checks reports about other members before this member believes them. It first pings a process that may be dead only in
/// the eyes of a partition's other side, and an unknown process that may have died.
///
/// When two halves of a split cluster meet again, each half considers the members of the other half dead. These deaths
/// come by comparisons of member lists, and by gossip that was on its way. Without the pings, both halves would believe
/// them. With the pings, each member refutes its own death.
extension Engine {
  /// Pings an unknown process that others report, up to three times. One ping may not be enough: if both sides have
  /// forgotten each other, the protection against replays drops the first ping and the first ack.
  mutating func verify(_ record: MemberRecord) {
    guard !context.pings.isFull, !context.pings.isVerifying(record.id),
      let sequence = context.expectAck(
        record.id, for: .hearsay(record), timeout: context.settings.probeTimeout, retries: 2)
    else { return }
    context.pingNonMember(record, sequence: sequence)
  }

  /// Pings a member that is reported dead, and tells it of the report. If it lives, its ack refutes the death. If it
  /// stays silent, the death is confirmed. When too many other pings wait for acks, nothing is sent until the next
  /// comparison of member lists.
  mutating func askAccused(
    _ index: SlotIndex, claim: MembershipUpdate.Claim, evidence: Evidence
  ) {
    guard !context.pings.isFull, !context.pings.isAsking(claim.id),
      let sequence = context.expectAck(
        claim.id, for: .accused(claim, evidence), timeout: context.roundTripTimeout(toMember: index),
        retries: Self.accusedRetries)
    else { return }
    tellAccused(index, claim: claim, evidence: evidence, sequence: sequence)
  }

  /// How often the ping to an accused member is repeated before its silence confirms the death.
  private static var accusedRetries: Int { 4 }

  mutating func tellAccused(
    _ index: SlotIndex, claim: MembershipUpdate.Claim, evidence: Evidence, sequence: UInt32
  ) {
    guard let endpoint = context.members.endpoint(index) else { return }
    let start = context.beginDatagram(.ping, sequence: sequence)
    context.outbox.bytes.writeField(FieldTag.update) { MembershipUpdate.dead(claim, evidence).write(to: &$0) }
    context.members.writeMyself(to: &context.outbox.bytes)
    context.endDatagram(from: start, receiver: claim.id, endpoint: endpoint)
  }

  /// Accepts a reported death, because the accused member has not answered this member's pings.
  mutating func accusedSilent(_ claim: MembershipUpdate.Claim, evidence: Evidence) {
    mergeAccusation(claim, status: .dead, evidence: evidence, from: UpdateOrigin(source: .piggyback), isVerified: true)
    followChanges()
  }

  /// Probe intervals after an accuser's return for which its verdicts may stem from the time when it was cut off.
  private static var returnPeriods: UInt64 { 5 }

  /// Whether a verdict may come from the other side of a network partition that has just healed: its accuser is suspected
  /// or dead here, or has only just returned. Gossip from that side may still be on its way.
  func mayComeFromOtherSide(_ evidence: Evidence) -> Bool {
    guard context.uses(.hearsayVerification), let accuser = context.members.find(evidence.accuser),
      accuser != context.members.myIndex
    else { return false }
    let span = Self.returnPeriods * context.settings.probeInterval / .milliseconds(1)
    // A member returns by a refutation, which raises its incarnation. A new member has made no refutation.
    return context.members.status(accuser) != .alive
      || context.members.incarnation(accuser) > 1
        && context.members.table.statusSince(accuser) &+ span > context.time.wallMilliseconds
  }
}
