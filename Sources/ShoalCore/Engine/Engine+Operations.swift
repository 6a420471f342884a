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
    case .drain(let timeout):
      coordination.keepTerm(for: timeout, in: &context)
      publishCondition(isDrained: true)
    case .undrain:
      coordination.keepTerm(for: nil, in: &context)
      publishCondition(isDrained: false)
    case .abdicate: try coordination.abdicate(in: &context)
    case .elect: try coordination.elect(in: &context)
    case .electAbove(let epoch):
      context.members.note(epoch: epoch)
      try coordination.elect(in: &context)
    case .formQuorum: try coordination.formQuorum(in: &context)
    case .evict(let id): try evict(id)
    }
  }

  /// Records how many fencing tokens this member has issued as coordinator and not got back.
  package mutating func setOpenTokens(_ count: Int, now: Now, into outbox: inout Outbox) {
    begin(at: now, &outbox)
    defer { end(&outbox) }
    coordination.tokensChanged(to: count)
  }
}
