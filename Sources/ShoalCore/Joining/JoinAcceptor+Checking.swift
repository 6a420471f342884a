/// The check of an address: before a candidate is announced, the admitting member makes sure that it can be reached
/// where its record says.
///
/// ```
/// joiner ── hello ───▶ member          with an address, or: take the address that you see
/// joiner ◀── check ─── member          on the same connection: the member that will ping
/// joiner ── ping ────▶ member          opens the joiner's own firewall for the pings
/// joiner ◀── ping ──── member          to the address in the record
/// joiner ── ack ─────▶ member          reachable: it is admitted with the next cohort
/// ```
/// Each side repeats its ping after two round trips. Where datagrams are blocked, or the candidate is too busy to answer,
/// the member connects to the same address. An open port is enough, unless another process answers there. A candidate
/// that is not reached is refused, and learns which address was tried.
extension JoinAcceptor {
  mutating func beginCheck(on id: StreamID, in context: inout EngineContext) {
    guard let candidate = candidates[id] else { return }
    candidates[id]?.step = .checking(AddressCheck(exchange: context.drawSequence(), startedAt: context.now))
    context.timers.set(.check, key: candidate.stream.raw, at: context.now + AddressCheck.firstWait)
    context.write(.check, on: candidate.stream) { [me = context.members.me] bytes in
      bytes.writeField(FieldTag.update) { me.write(to: &$0) }
    }
  }

  /// Pings a candidate that has not answered yet, and later connects to its address as well. If no ping is answered, an
  /// open TCP port at the address is enough.
  mutating func checkDue(_ id: StreamID, in context: inout EngineContext) {
    guard let candidate = candidates[id], case .checking(var check) = candidate.step else { return }
    let record = candidate.record
    guard check.attempts < DatagramAttemptNumbering.attempts else {
      // An open port is enough, unless another member has this address. That member may have opened the port, and be
      // too busy to answer.
      if check.isPortOpen,
        context.others(atAddressOf: record).allSatisfy({ context.members.record($0).hasName(of: record) })
      {
        return enqueue(id, hasAnswered: false, in: &context)
      }
      context.outbox.warnings.append(.newcomerUnreachable(name: record.name, record.endpoint))
      return refuse(id, .unreachable, in: &context) { $0.writeField(record.endpoint) }
    }
    if check.attempts == AddressCheck.attemptsBeforeDial { context.dialTunnel(to: record.id, at: record.endpoint) }
    let isOverdue = check.repeatsAt.map { $0 <= context.now } ?? false
    if isOverdue || check.attempts >= AddressCheck.attemptsBeforeDial {
      ping(candidate, sequence: check.exchange + check.attempts, in: &context)
    }
    // Wait longer if this process runs late, since it also reads answers late.
    context.timers.set(.check, key: id.raw, at: context.deadline(after: check.wait))
    check.attempts += 1
    candidates[id]?.step = .checking(check)
  }

  private func ping(_ candidate: JoinCandidate, sequence: UInt32, in context: inout EngineContext) {
    let start = context.beginDatagram(.ping, sequence: sequence)
    context.endDatagram(from: start, receiver: candidate.record.id, endpoint: candidate.record.endpoint)
  }

  /// Handles a ping or an ack of a process that is not a member. True when the process is a candidate.
  mutating func heard(_ header: DatagramHeader, from sender: NodeID, in context: inout EngineContext) -> Bool {
    guard let candidate = candidate(handle: sender.handle), candidate.record.id == sender else { return false }
    guard case .checking(var check) = candidate.step else { return true }
    if header.type == .ack {
      answered(header.sequence, by: sender, in: &context)
    } else {
      check.repeatsAt = context.now + 2 * context.now.since(check.startedAt)
      candidates[candidate.stream]?.step = .checking(check)
      ping(candidate, sequence: check.exchange, in: &context)
    }
    return true
  }

  /// Ends the check of a candidate whose ack has arrived.
  mutating func answered(_ sequence: UInt32, by sender: NodeID, in context: inout EngineContext) {
    guard let candidate = candidate(handle: sender.handle), candidate.record.id == sender,
      case .checking(let check) = candidate.step, DatagramAttemptNumbering.number(of: sequence) == check.exchange
    else { return }
    enqueue(candidate.stream, hasAnswered: true, in: &context)
  }

  /// Notes how a connection to a candidate's address goes: accepted by the kernel there, ready, or ended.
  mutating func dialled(
    _ peer: NodeID, isPortOpen: Bool, isReady: Bool = false, in context: inout EngineContext
  ) {
    guard let candidate = candidate(handle: peer.handle), case .checking(var check) = candidate.step else { return }
    check.isPortOpen = isPortOpen
    candidates[candidate.stream]?.step = .checking(check)
    if isReady { enqueue(candidate.stream, hasAnswered: true, in: &context) }
  }
}
