/// The end of a suspicion: a final probe, and the decision whether the suspect is dead.
extension FailureDetector {
  /// Returns when the final probe of a suspect begins, so that it ends at the deadline. Members that confirm the
  /// suspicion probe one after the other. A delayed process begins earlier, because its probe takes longer.
  func finalProbeStart(of suspicion: Suspicion, in context: borrowing EngineContext) -> Instant {
    let deadline = suspicion.deadline
    let lead = min(
      5 * context.roundTripTimeout(to: nil) + context.probePatience,
      suspicion.timeout / 2)
    let start = Instant(nanoseconds: deadline.nanoseconds - min(lead, deadline.nanoseconds))
    guard case .witness(let rank) = suspicion.role else { return start }
    return start + UInt64(rank) * context.settings.finalProbeStagger
  }

  /// Probes a suspect for the last time before it is declared dead.
  mutating func startFinalProbe(_ index: SlotIndex, in context: inout EngineContext) {
    let subject = context.members.id(index)
    suspicions[subject]?.nextLook = context.now + context.settings.finalProbeInterval
    guard !probes.entries.contains(where: { $0.target == subject && $0.purpose == .final }),
      probes.entries.count(where: { $0.purpose == .final }) < DeathConfirmation.limit
    else { return }
    startProbe(index, for: .final, in: &context)
  }

  mutating func finalProbeFailed(_ index: SlotIndex, _ probe: Probe, in context: inout EngineContext) {
    let subject = context.members.id(index)
    guard var suspicion = suspicions[subject], suspicion.isPublic else { return }
    let isConnected = connectivity(in: context) == .connected
    if probe.nackCount == 0 { suspicion.inconclusiveTries += 1 }
    if !isConnected { suspicion.inconclusiveTries = 0 }
    let wasWitnessed = suspicion.evidence.isWitnessed
    if context.uses(.nackWitnesses) { suspicion.evidence.add(nacksOf: probe) }
    if wasWitnessed != suspicion.evidence.isWitnessed { doubts.noteFirstWitness() }
    suspicion.nextLook = context.now + context.settings.finalProbeInterval
    suspicions[subject] = suspicion
    let findings = DeathConfirmation.Findings(
      nacks: probe.nackCount, possibleWitnesses: max(0, context.members.livingCount - 2),
      inconclusiveTries: suspicion.inconclusiveTries)
    if DeathConfirmation.judge(findings) == .dead, context.now >= suspicion.deadline || suspicion.role != .bystander {
      declareDead(index, because: .silent, in: &context)
    } else {
      scheduleSuspicion(index, in: &context)
    }
  }

  /// Declares a suspected member dead at once if it refused two connections, and another member got no answer from it
  /// either.
  mutating func declareDeadIfRefused(_ index: SlotIndex, in context: inout EngineContext) -> Bool {
    guard context.uses(.streamEvidence), context.uses(.shortWindow), context.now >= distrustsRefusalsUntil,
      let suspicion = suspicions[context.members.id(index)],
      suspicion.role == .accuser, suspicion.evidence.paths.contains(.refused), !suspicion.evidence.witnessList.isEmpty
    else { return false }
    declareDead(index, because: .silent, in: &context)
    return true
  }
}
