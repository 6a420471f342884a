/// Coordination with a plugged-in election strategy. The winner's mandate becomes the claim in its record, which other
/// members follow as they follow any claim.
extension Coordination {
  /// What this member's election strategy has given it.
  struct Elected {
    /// The epoch of the present mandate; nil without one.
    var epoch: UInt64?
    var validUntil = Instant.zero
    /// The latest epoch under which this process has coordinated.
    var claimed: UInt64?
  }

  func candidacy(in context: borrowing EngineContext) -> Candidacy {
    Candidacy(
      isWilling: context.phase == .admitted
        && (CoordinatorCandidate.isEligible(context.members.me) || keepsTermForJobs(in: context)),
      lowestEpoch: isForced ? context.members.highestEpoch &+ 1 : lowestEpoch(in: context))
  }

  private func lowestEpoch(in context: borrowing EngineContext) -> UInt64 {
    let highest = context.members.highestEpoch
    return elected.claimed == highest ? highest : highest &+ 1
  }

  /// The epoch of a mandate that is ignored because it is too low, and the lowest usable epoch. Nil while there is a
  /// coordinator, and during a failover, when a former winner may still have its old mandate.
  func lowEpoch(in context: borrowing EngineContext) -> (epoch: UInt64, lowest: UInt64)? {
    guard terms.vacantPeriods >= Self.lowEpochPeriods, let epoch = elected.epoch, epoch != elected.claimed,
      epoch < lowestEpoch(in: context)
    else { return nil }
    return (epoch, lowestEpoch(in: context))
  }

  /// Probe periods without a coordinator after which a mandate with too low an epoch is reported.
  private static let lowEpochPeriods = 3

  mutating func take(_ mandate: Mandate?) {
    if mandate?.epoch != elected.epoch { operators.version += 1 }
    elected.epoch = mandate?.epoch
    elected.validUntil = Instant(nanoseconds: mandate?.validUntil.map { Nanoseconds($0) } ?? .max)
  }

  /// Makes this member's record agree with its mandate, and names the claimant with the highest epoch.
  mutating func followMandate(in context: inout EngineContext) {
    followJobs(isChosen: CoordinatorCandidate.isEligible(context.members.me), in: &context)
    if context.phase == .admitted { publishMandate(in: &context) }
    context.members.forgetCandidates()
    let members = context.members.table.coordination.claimants.map {
      ($0, context.members.record($0).reign?.epoch ?? 0)
    }
    named = members.max { $0.1 < $1.1 }.map { Named(id: context.members.id($0.0), index: $0.0) }
  }

  private mutating func publishMandate(in context: inout EngineContext) {
    let published = context.members.me.reign?.epoch
    let epoch = mayCoordinate(in: context) ? usableEpoch(in: &context) : nil
    if role.isCoordinator, epoch != published { context.counters.reignsEnded += 1 }
    guard mayCoordinate(in: context) else {
      if published == nil { role.stepDown() } else { role.suspend() }
      return
    }
    if let epoch, epoch != published {
      elected.claimed = epoch
      beginCoordinating(TermClaim(epoch: epoch, reason: reasonToClaim(in: context)), in: &context)
    } else if epoch != published {
      publishTerm(nil, in: &context)
    }
    if epoch == nil { role.stepDown() } else { role.becomeCoordinator() }
    // The strategy may be unable to elect any other member, so an abdication also ends after a vacancy.
    let flags = context.members.me.flags
    if flags.contains(.abdicated),
      terms.highestEpoch > operators.abdicatedAfter || terms.vacantPeriods >= Self.abdicationPeriods
    {
      change(flags: flags.subtracting(.abdicated), in: &context)
    }
  }

  /// Probe periods without a coordinator after which a member that has stepped down stands for election again.
  static let abdicationPeriods = 5

  private func usableEpoch(in context: inout EngineContext) -> UInt64? {
    guard let epoch = elected.epoch, candidacy(in: context).isWilling, epoch >= lowestEpoch(in: context) else {
      return nil
    }
    if context.members.table.coordination.accepts(epoch: epoch) { return epoch }
    context.outbox.warnings.append(.epochRefused)
    return nil
  }
}
