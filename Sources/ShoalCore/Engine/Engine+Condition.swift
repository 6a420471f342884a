/// Finds out whether this member loses most of its packets or has lost TCP, and publishes its `OwnCondition`.
extension Engine {
  /// The flags of about this many members show whether the loss is widespread.
  private static let lossSample = 512

  /// Brings this member's record up to date with its impairments, and with those of the other members.
  mutating func watchCondition() {
    guard context.phase == .admitted, !context.isDownloading, mayChangeRecord else { return }
    publishCondition(isDrained: context.members.me.isDrained)
  }

  mutating func publishCondition(isDrained: Bool) {
    guard
      let record = condition.record(isDrained: isDrained, vacantPeriods: coordination.terms.vacantPeriods, in: context)
    else { return }
    context.publish(record, asChange: true)
  }

  mutating func watchLoss() {
    guard context.uses(.adaptiveTimeout), mayChangeRecord, let verdict = detector.loss.beginPeriod(in: &context) else {
      return
    }
    var flags = context.members.me.flags
    if verdict == .cleared { flags.remove(.losesPackets) } else { flags.insert(.losesPackets) }
    coordination.change(flags: flags, in: &context)
    let isImpaired = verdict == .confirmed && !isLossWidespread
    if condition.set(.packetLoss, isPresent: isImpaired, at: context.now) {
      context.outbox.warnings.append(isImpaired ? .losesPackets : .packetLossEnded)
    }
  }

  package var networkProvenUntil: Instant { detector.networkProof.validUntil }

  /// The members that UDP has not reached for several probes, while TCP does. If this member reaches no other over UDP,
  /// it is the only one in the list.
  package var reachedOnlyOverTCP: [NodeID] {
    guard !context.tunnels.isEmpty else { return [] }
    if detector.indirectRoutes.streak >= 5, livingCount > 2 { return [context.members.me.id] }
    return detector.indirectRoutes.entries.filter { $0.count >= 3 && context.tunnels.stream(to: $0.id) != nil }.map(
      \.id)
  }

  /// The members that have answered this one only through helpers in the last two minutes. A few such answers may come from packet loss,
  /// so a member counts from its second in a row, or when there are several such members.
  package var reachedOnlyThroughOthers: [NodeID] {
    let entries = detector.indirectRoutes.entries.filter {
      $0.helper != nil && $0.count > 0 && $0.latest &+ 120_000 > context.time.wallMilliseconds && isLivingPeer($0.id)
    }
    return entries.filter { $0.count >= 2 || entries.count >= 4 }.map(\.id)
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
    if condition.set(.tcp, isPresent: watch.isConfirmed, at: context.now) {
      context.outbox.warnings.append(watch.isConfirmed ? .streamsLost : .streamsRestored)
    }
  }

  /// Whether more than an eighth of the other members in this region say that they lose many packets, too. The
  /// network is then at fault. True as well when there are fewer than two of them.
  private var isLossWidespread: Bool {
    var home = context.hasRegions ? [] : context.members.living
    if context.hasRegions { context.members.locations.forEachMember(ofRegion: context.myRegion) { home.append($0) } }
    let others = stride(from: 0, to: home.count, by: max(1, home.count / Self.lossSample))
      .filter { home[$0] != context.members.myIndex }.map { context.members.record(home[$0]) }
    return others.count < 2 || 8 * others.count { $0.flags.contains(.losesPackets) } > others.count
  }
}
