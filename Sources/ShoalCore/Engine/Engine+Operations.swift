extension Engine {
  /// Carries out an operator's request, such as to drain this member. If that is impossible, changes nothing and throws
  /// the reason.
  package mutating func perform(
    _ operation: OperatorRequest, now: Now, into outbox: inout Outbox
  ) throws(OperationRefusal) {
    guard context.phase == .admitted else { throw .notMember }
    begin(at: now, &outbox)
    defer { end(&outbox) }
    switch operation {
    case .drain(let timeout): coordination.drain(for: timeout, in: &context)
    case .undrain: coordination.undrain(in: &context)
    case .abdicate: try coordination.abdicate(in: &context)
    case .elect: try coordination.elect(in: &context)
    case .electAbove(let epoch):
      context.members.note(epoch: epoch)
      try coordination.elect(in: &context)
    case .formQuorum: try coordination.formQuorum(in: &context)
    case .evict(let id): try evict(id)
    }
  }

  /// Whether this member drains because its disk or its health check fails.
  package var isStandingAside: Bool { coordination.operators.drainCauses.contains(.failure) }

  /// Drains this member because its disk or its health check fails, if another member could coordinate instead.
  /// A member that may not coordinate anyway begins no such drain. With `isFailing` false, ends that drain.
  package mutating func standAside(isFailing: Bool, now: Now, into outbox: inout Outbox) {
    guard context.phase == .admitted else { return }
    begin(at: now, &outbox)
    defer { end(&outbox) }
    if !isFailing {
      _ = coordination.undrain(after: .failure, in: &context)
    } else if wouldBeEligible || !coordination.operators.drainCauses.isEmpty, isAnotherEligible {
      _ = coordination.drain(because: .failure, in: &context)
    }
  }

  /// Whether this member is eligible, or only stands back because it is no server.
  private var wouldBeEligible: Bool {
    context.settings.profile.isEligible && myself.role == .member
      && myself.flags.isDisjoint(with: [.draining, .abdicated])
  }

  /// Records how many fencing tokens this member has issued as coordinator and not got back.
  package mutating func setOpenTokens(_ count: Int, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    coordination.tokensChanged(to: count)
  }
}
