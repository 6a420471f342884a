/// Drains this member while it loses most of its packets, or has lost TCP; see `PacketLossDetector` and `TCPOutageDetector`.
extension Engine {
  /// The flags of about this many members show whether the loss is widespread.
  private static let lossSample = 512

  mutating func watchLoss() {
    guard context.uses(.adaptiveTimeout), mayChangeRecord, let verdict = detector.loss.beginPeriod(in: &context) else {
      return
    }
    var flags = context.members.me.flags
    if verdict == .cleared { flags.remove(.losesPackets) } else { flags.insert(.losesPackets) }
    coordination.change(flags: flags, in: &context)
    if verdict == .confirmed, !isLastCandidate, !isLossWidespread {
      if coordination.drain(because: .packetLoss, in: &context) { context.outbox.warnings.append(.losesPackets) }
    } else if coordination.undrain(after: .packetLoss, in: &context) {
      context.outbox.warnings.append(.packetLossEnded)
    }
  }

  package var doubtsStreams: Bool { detector.streams.isInDoubt }

  package mutating func noteWorkingStream() { detector.streams.noteSuccess() }

  mutating func watchStreams() {
    guard context.uses(.adaptiveTimeout), mayChangeRecord else { return }
    for index in detector.beginStreamTest(in: &context) where context.streams.count < context.settings.streamLimit {
      context.dialRepair(context.members.record(index).endpoint, peer: context.members.id(index))
    }
    let (me, watch) = (context.members.me, detector.streams)
    guard watch.isLost || me.lacksStreams else { return }
    if watch.isLost != me.lacksStreams {
      context.publish(me.with(incarnation: me.incarnation + 1).with(lacksStreams: watch.isLost), asChange: true)
    }
    let flagged = context.members.living.count {
      $0 != context.members.myIndex && context.members.record($0).lacksStreams
    }
    if watch.isConfirmed, !isLastCandidate, 2 * flagged < context.members.livingCount - 1 {
      if coordination.drain(because: .noStreams, in: &context) { context.outbox.warnings.append(.streamsLost) }
    } else if coordination.undrain(after: .noStreams, in: &context) {
      context.outbox.warnings.append(.streamsRestored)
    }
  }

  /// Whether the cluster has no coordinator while this member drains.
  private var isLastCandidate: Bool {
    context.members.me.role == .member && !context.members.me.flags.contains(.notEligible) && !isAnotherEligible
  }

  /// Whether more than an eighth of the other members in this region say that they lose many packets, too. True as well
  /// when fewer than two of them run a release that would say so.
  private var isLossWidespread: Bool {
    var home = context.hasRegions ? [] : context.members.living
    if context.hasRegions { context.members.locations.forEachMember(ofRegion: context.myRegion) { home.append($0) } }
    let others = stride(from: 0, to: home.count, by: max(1, home.count / Self.lossSample))
      .filter { home[$0] != context.members.myIndex }.map { context.members.record(home[$0]) }
      .filter { !$0.predatesRelays }
    return others.count < 2 || 8 * others.count { $0.flags.contains(.losesPackets) } > others.count
  }
}
