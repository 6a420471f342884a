/// Drains this member while it loses most of its packets; see `LossWatch`.
extension Engine {
  /// Number of members whose flags show whether the loss is widespread.
  private static let lossSample = 64

  mutating func watchLoss() {
    guard context.uses(.adaptiveTimeout), let verdict = detector.loss.beginPeriod(in: &context) else { return }
    var flags = context.members.me.flags
    if verdict == .cleared { flags.remove(.losesPackets) } else { flags.insert(.losesPackets) }
    coordination.change(flags: flags, in: &context)
    guard verdict == .confirmed, !isLossWidespread() else {
      guard detector.loss.isDraining else { return }
      detector.loss.isDraining = false
      context.outbox.notices.append(.packetLossEnded)
      return coordination.undrain(in: &context)
    }
    let isLastCandidate =
      CoordinatorCandidate.isEligible(context.members.me) && !coordination.isAnotherEligible(in: context)
    guard !flags.contains(.draining), !isLastCandidate else { return }
    detector.loss.isDraining = true
    context.outbox.notices.append(.losesPackets)
    coordination.drain(for: 0, in: &context)
  }

  /// Whether more than an eighth of the other members say that they lose most of their packets, too.
  private mutating func isLossWidespread() -> Bool {
    let count = context.members.livingCount
    let first = context.random.below(count)
    let sample = (0..<min(count, Self.lossSample)).map {
      context.members.living[(first + $0 * max(1, count / Self.lossSample)) % count]
    }
    let others = sample.filter { $0 != context.members.myIndex }
    return 8 * others.count { context.members.record($0).flags.contains(.losesPackets) } > others.count
  }
}
