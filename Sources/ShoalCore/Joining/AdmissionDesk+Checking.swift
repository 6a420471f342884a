/// The check of an address: before a newcomer is announced, the admitting member makes sure that it can be reached
/// where its record says.
///
/// ```
/// newcomer ── hello ───▶ member          with an address, or: take the address that you see
/// newcomer ◀── check ─── member          on the same connection: the member that will ping
/// newcomer ── ping ────▶ member          opens the newcomer's own firewall for the pings
/// newcomer ◀── ping ──── member          to the address in the record; again after 20, 40, 80 … ms
/// newcomer ── ack ─────▶ member          reachable: it is let in, together with others
/// ```
/// Where datagrams are blocked, or the newcomer is too busy to answer, the member connects to the same address. An open
/// port is enough, unless another process answers there. A newcomer that is not reached is refused, and learns which
/// address was tried.
extension AdmissionDesk {
  /// The address of a newcomer that does not know its own: the one from which it has connected.
  ///
  /// A newcomer that connects over loopback runs on this machine, so it gets this member's address.
  ///
  /// - Returns: nil when the connection comes from a proxy: from the load balancer that the newcomer has dialled, or from
  ///   a sidecar on this machine. The newcomer's own guess is better then.
  static func seenEndpoint(
    of newcomer: Record, dialling dialled: Endpoint?, on id: StreamID, in context: borrowing Context
  ) -> Endpoint? {
    guard let path = context.streams.path(of: id) else { return nil }
    let host =
      path.remote.isLoopback && !context.members.me.endpoint.isLoopback ? context.members.me.endpoint : path.remote
    let seen = host.with(port: newcomer.endpoint.port)
    return seen.canBeMembers && seen != dialled && seen != context.members.me.endpoint ? seen : nil
  }

  /// Begins to check the address of a newcomer that waits for admission.
  func check(_ id: StreamID, in context: inout Context) {
    guard case .waiting(let newcomer) = context.streams[id] else { return }
    context.streams[id] = .checking(AddressCheck(newcomer: newcomer, exchange: context.drawSequence()))
    context.timers.set(.check, key: id.raw, at: context.now + AddressCheck.firstWait)
    guard newcomer.answersChecks else { return }
    context.write(.check, on: id) { [me = context.members.me] bytes in
      bytes.writeField(FieldTag.update) { me.write(to: &$0) }
    }
  }

  /// Pings a newcomer that has not answered yet, and later connects to its address as well. If no ping is answered, an
  /// open TCP port at the address is enough.
  func checkDue(_ id: StreamID, in context: inout Context) {
    guard case .checking(var check) = context.streams[id] else { return }
    let newcomer = check.newcomer.record
    guard check.attempts < Exchange.attempts else {
      // An open port is enough, unless another member has this address. That member may have opened the port, and be
      // too busy to answer.
      if check.isPortOpen, context.otherMember(atAddressOf: newcomer) == nil {
        return reached(id, hasAnswered: false, in: &context)
      }
      context.outbox.notices.append(.newcomerUnreachable(name: newcomer.name, newcomer.endpoint))
      context.refuse(id, .unreachable) { $0.writeField(newcomer.endpoint) }
      return
    }
    if check.attempts == AddressCheck.attemptsBeforeDial {
      context.dialTunnel(to: newcomer.id, at: newcomer.endpoint)
    }
    context.pingStranger(newcomer, sequence: check.exchange + check.attempts)
    // Wait longer if this process runs late, since it also reads answers late.
    context.timers.set(.check, key: id.raw, at: context.now + check.wait + context.patience)
    check.attempts += 1
    context.streams[id] = .checking(check)
  }

  /// Handles a datagram from a process that is not a member. True when it is a newcomer whose address is being checked.
  func heard(_ header: DatagramHeader, from sender: NodeID, in context: inout Context) -> Bool {
    guard let check = context.streams.addressCheck(handle: sender.handle)?.check, check.newcomer.record.id == sender
    else {
      return false
    }
    if header.type == .ack {
      answered(header.sequence, by: sender, in: &context)
    } else if header.type == .ping {
      context.pingStranger(check.newcomer.record, sequence: check.exchange)
    }
    return true
  }

  /// Ends the check of a newcomer whose ack has arrived.
  func answered(_ sequence: UInt32, by sender: NodeID, in context: inout Context) {
    guard let (id, check) = context.streams.addressCheck(handle: sender.handle), check.newcomer.record.id == sender,
      Exchange.number(of: sequence) == check.exchange
    else { return }
    reached(id, in: &context)
  }

  /// Accepts a newcomer's address. The newcomer is admitted together with others that answer at about the same time.
  private func reached(_ id: StreamID, hasAnswered: Bool = true, in context: inout Context) {
    guard case .checking(let check) = context.streams[id] else { return }
    if context.streams.checkedNewcomers.isEmpty {
      context.timers.set(.admitChecked, at: context.now + AddressCheck.gatherTime)
    }
    var newcomer = check.newcomer
    newcomer.hasAnswered = hasAnswered
    context.streams[id] = .checked(newcomer)
  }

  /// Notes how a connection to a newcomer's address goes: accepted by the kernel there, ready, or ended.
  func dialled(_ peer: NodeID, isPortOpen: Bool, isReady: Bool = false, in context: inout Context) {
    guard let (id, check) = context.streams.addressCheck(handle: peer.handle) else { return }
    var changed = check
    changed.isPortOpen = isPortOpen
    context.streams[id] = .checking(changed)
    if isReady { reached(id, in: &context) }
  }
}
