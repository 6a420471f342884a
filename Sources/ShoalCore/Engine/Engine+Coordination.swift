/// The steps of coordination that involve other parts of the engine.
extension Engine {
  /// Handles a datagram about coordination or a lease.
  ///
  /// - Parameter helper: the member that has relayed the datagram; nil when it came directly.
  mutating func takeCoordination(
    _ header: DatagramHeader, _ reader: inout ByteReader, from sender: NodeID, via helper: NodeID? = nil
  ) throws(WireError) {
    guard let index = context.members.find(sender), index != context.members.myIndex else {
      context.counters.rejectedUnknownSender += 1
      return
    }
    detector.heard(helper ?? sender, in: &context)
    coordination.heard(sender, via: helper)
    // An answer without a question comes from a member that expects this one to coordinate.
    if header.type == .coordinationAnswer, header.sequence == 0 { probeCandidate() }
    guard header.type.isLease else { return coordination.take(header, from: index, in: &context) }
    let isVoteNeeded = try coordination.takeLease(header, &reader, from: index, in: &context)
    if isVoteNeeded { detector.comeBackAtOnce(endsReign: coordination.role.isSuspended, in: &context) }
  }

  /// Handles a datagram of type `relayed`: as its target, or as the helper that passes it on.
  mutating func takeRelayed(_ bytes: RawSpan, _ reader: inout ByteReader, from sender: NodeID) throws(WireError) {
    let (origin, target) = (try reader.readNodeID(), try reader.readNodeID())
    guard target != context.members.me.id else {
      guard let proofs = context.proofs else { return try takeInner(&reader, from: origin, via: sender) }
      let sealed = try reader.readBytes(reader.remaining)
      guard let index = context.members.find(origin),
        let opened = proofs.open(relayed: sealed, from: context.members.record(index), now: context.time)
      else {
        context.counters.rejectedUnknownSender += 1
        return
      }
      var inner = ByteReader(opened.rawSpan)
      return try takeInner(&inner, from: origin, via: sender)
    }
    // Only the origin's own datagram is passed on, so none can travel in a circle.
    guard origin == sender, context.members.isLiving(sender), context.members.isLiving(target),
      let endpoint = context.members.find(target).flatMap({ context.members.endpoint($0) })
    else { return }
    context.counters.datagramsRelayed += 1
    let start = context.outbox.bytes.count
    context.outbox.bytes.write(bytes)
    context.endDatagram(from: start, receiver: target, endpoint: endpoint)
  }

  /// Handles the datagram that a `relayed` datagram carries for this member.
  private mutating func takeInner(_ reader: inout ByteReader, from origin: NodeID, via helper: NodeID)
    throws(WireError)
  {
    let header = try DatagramHeader(from: &reader)
    guard header.type.isCoordination || header.type.isLease else { throw .malformed }
    try takeCoordination(header, &reader, from: origin, via: helper)
  }

  /// Probes the member for which the election waits. It may be paused.
  mutating func probeCandidate() {
    if let index = coordination.awaitedMember(in: context) { detector.probeNow(index, in: &context) }
  }

  /// Takes paused members out of the election, and tells the next candidate.
  mutating func passOverPaused() {
    let before = coordination.named
    coordination.passOver(in: context, isPaused: { detector.findsPaused($0) })
    coordination.settle(in: &context)
    if coordination.named != before, coordination.passesOverAny { callCandidate() }
  }

  /// Makes sure that the member that should coordinate runs, and knows that it is expected to.
  private mutating func callCandidate() {
    guard coordination.awaitedMember(in: context) != nil,
      coordination.named?.id == context.members.me.id || coordination.hasVote(in: context)
    else { return }
    probeCandidate()
    if coordination.passesOverAny { coordination.tellNamed(in: &context) }
  }

  /// Checks once a probe period whether enough voters can be reached.
  mutating func watchVoters() {
    coordination.watchVacancy(in: &context)
    guard context.hasQuorum else {
      if mayChangeRecord { coordination.publishUID(in: &context) }
      return
    }
    if context.isProvingLinks, coordination.isVoteMissed(in: context) {
      detector.comeBackAtOnce(endsReign: coordination.role.isSuspended, in: &context)
    }
    callCandidate()
    coordination.askForPast(in: &context)
    coordination.chooseFirstVotersAsSuccessor(in: &context)
    coordination.callAbsentVoters(in: &context)
    guard mayChangeRecord else { return }
    coordination.publishUID(in: &context)
    var detoured = 0
    for index in coordination.doubtedVoters(in: context) {
      if detector.indirectRoutes[context.members.id(index)]?.helper != nil { detoured += 1 }
      detector.probeNow(index, in: &context)
    }
    coordination.stepAsideIfCutOff(from: detoured, in: &context)
  }
}
