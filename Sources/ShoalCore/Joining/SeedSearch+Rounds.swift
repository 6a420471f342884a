/// Search in rounds for a seed that admits this process, and later for seeds that are not among the members.
///
/// Most functions here return whether this process must found the cluster itself.
extension SeedSearch {
  /// Begins a round of the search for a cluster: resolves and dials all seeds at once, and asks the first that answers
  /// for admission.
  mutating func search(in context: inout Context) -> Bool {
    planRound(at: nil)
    guard context.phase == .joining || context.phase == .admitted, resolving.isEmpty, !context.streams.isSearching
    else { return false }
    beginRound(now: context.now)
    if context.phase == .joining { context.counters.joinAttempts += 1 }
    for address in addresses { look(for: address, in: &context) }
    for endpoint in formerPeers where context.phase == .joining && isFormerPeer(endpoint) {
      dial(DialledSeed(address: endpoint.description, endpoint: endpoint), expected: .unknown, in: &context)
    }
    return endRound(in: &context)
  }

  private mutating func look(for address: SeedAddress, in context: inout Context) {
    switch address {
    case .endpoint(let endpoint): found(endpoint, seed: address.description, in: &context)
    case .host(let host, let port):
      let id = beginLookUp(of: address.description)
      context.outbox.streamActions.append(.resolve(id, host: host, port: port))
    }
  }

  /// Adds a seed, and asks it at once: in the round that is under way, or in a new round.
  mutating func add(_ address: SeedAddress, in context: inout Context) -> Bool {
    guard context.phase == .joining || context.phase == .admitted else { return false }
    prepend(address)
    guard !resolving.isEmpty || context.streams.isSearching else { return search(in: &context) }
    look(for: address, in: &context)
    return false
  }

  /// Looks for a seed soon after its member has died or left.
  mutating func follow(_ change: MemberChange, in context: inout Context) {
    guard change.kind == .died || change.kind == .left, change.wasLiving, context.phase == .admitted,
      let endpoint = context.members.endpoint(change.index), found.contains(endpoint)
    else { return }
    eagerUntil = context.now + Self.eagerTime
    let wait = eagerWait(in: &context)
    if nextRound.map({ context.now + wait < $0 }) ?? false { planRound(in: wait, isWoken: true, &context) }
  }

  /// The wait between two looks for a departed seed: up to a second, and longer in large clusters, so that all members
  /// together dial it about ten times a second at most.
  private func eagerWait(in context: inout Context) -> Nanoseconds {
    let longest = max(Nanoseconds.seconds(1), UInt64(context.members.livingCount) * .milliseconds(125))
    return longest / 2 + context.random.jitter(longest / 2)
  }

  /// Begins the next round of the search if it is due. A member checks this in its probe period, so that no timer needs
  /// to wake it.
  mutating func searchIfDue(in context: inout Context) -> Bool {
    guard let due = nextRound, due <= context.now else { return false }
    return search(in: &context)
  }

  /// Handles the result of a DNS look-up. If `endpoints` is nil, the look-up has failed, and a later one may still find
  /// the seed.
  mutating func resolved(_ id: ResolveID, endpoints: [Endpoint]?, in context: inout Context) -> Bool {
    guard let seed = endLookUp(id, isResolved: endpoints != nil) else { return false }
    if endpoints == nil, context.phase == .joining {
      context.outbox.events.append(.joinFailed(JoinFailure(seed: seed, cause: .unresolvable)))
    }
    for endpoint in endpoints ?? [] { found(endpoint, seed: seed, in: &context) }
    return endRound(in: &context)
  }

  /// Dials an address of a seed, unless that was done already. `seed` is the address as the user wrote it; evaluated
  /// only for a dial.
  private mutating func found(_ endpoint: Endpoint, seed: @autoclosure () -> String, in context: inout Context) {
    guard endpoint != context.members.me.endpoint else { return findsItself() }
    guard finds(endpoint) else { return }
    if context.phase == .admitted {
      if !holdsLivingSeed(endpoint, in: context) { context.dialRepair(endpoint, peer: .unknown) }
      return
    }
    dial(DialledSeed(address: seed(), endpoint: endpoint), expected: .unknown, in: &context)
  }

  @discardableResult
  private func dial(_ seed: DialledSeed, expected: NodeID, in context: inout Context) -> StreamID {
    let id = context.streams.drawID()
    context.streams[id] = .dialing(seed: seed)
    context.timers.set(.stream, key: id.raw, at: context.now + patience(context.settings.joinTimeout))
    context.outbox.streamActions.append(.dial(id, seed.endpoint, expected: expected))
    return id
  }

  /// Whether a living member has a seed's address. Checks the member that had it in an earlier round first, then all
  /// members.
  private mutating func holdsLivingSeed(_ endpoint: Endpoint, in context: borrowing Context) -> Bool {
    if let holder = holders[endpoint], let index = context.members.find(holder),
      context.members.status(index).isLiving, context.members.endpoint(index) == endpoint
    {
      return true
    }
    guard let index = context.members.living.first(where: { context.members.endpoint($0) == endpoint }) else {
      return false
    }
    noteHolder(context.members.id(index), of: endpoint)
    return true
  }

  /// Ends a round of the search once nothing is under way, and plans the next one. Returns true when this process must
  /// found the cluster: other seeds leave this to it, all seeds are this process itself, or it has searched alone for
  /// long enough.
  mutating func endRound(in context: inout Context) -> Bool {
    if context.phase == .joining, resolving.isEmpty, leaveFoundingToUs { return true }
    guard resolving.isEmpty, !context.streams.isSearching else { return false }
    switch context.phase {
    case .joining:
      if found.isEmpty, selves > 0 || addresses.isEmpty { return true }
      if isAlone {
        if let patience = context.settings.foundsAloneAfter, duration(at: context.now) >= patience { return true }
        context.outbox.notices.append(.seedsSilent(foundsAloneAfter: context.settings.foundsAloneAfter))
      }
      planRound(in: nextWait(now: context.now, random: &context.random), isWoken: true, &context)
    case .admitted:
      guard !addresses.isEmpty else { return false }
      // Wait until the connections of this round have ended.
      let wait = max(nextWait(now: context.now, random: &context.random), context.settings.joinTimeout)
      if context.now < eagerUntil, context.streams.isDiallingSeed || found.isEmpty && selves == 0 {
        planRound(in: min(wait, eagerWait(in: &context)), isWoken: true, &context)
      } else {
        planRound(in: wait, isWoken: wait < context.settings.probeInterval, &context)
      }
    case .idle, .leaving, .stopped: break
    }
    return false
  }

  /// Plans the next round of the search for seeds. A member begins the round in one of its probe periods. With
  /// `isWoken`, a timer begins the round, because no probe period comes in time.
  private mutating func planRound(in wait: Nanoseconds, isWoken: Bool, _ context: inout Context) {
    let due = context.now + wait
    planRound(at: due)
    if isWoken { context.timers.set(.seeds, at: due) }
  }

  /// Closes the streams of the search after admission, except the stream that brings the member table.
  func close(except kept: StreamID?, in context: inout Context) {
    for entry in context.streams.entries where entry.id != kept {
      switch entry.role {
      case .dialing, .standby, .asking: context.drop(entry.id)
      case .pulling, .dialingRepair, .comparing, .repairing, .probing, .accepted, .checking, .checked, .waiting,
        .admitting, .serving, .dialingMetadata, .pullingMetadata, .servingMetadata, .awaitingMetadata,
        .dialingChannel, .client, .dialingTunnel, .tunnel, .answeringRequest, .overtaken:
        break
      }
    }
  }

  // MARK: Asking seeds for admission in turn

  /// Asks a connected seed for admission, or keeps it in reserve while another one is being asked.
  mutating func opened(_ id: StreamID, seed: DialledSeed, peer: NodeID, in context: inout Context) -> Bool {
    guard peer != context.members.me.id else {
      // The seed's address belongs to this process itself, or to a load balancer with this process behind it.
      context.drop(id)
      if isFormerPeer(seed.endpoint) { fails(seed.endpoint, .wrongPeer) } else { dialAgain(seed, in: &context) }
      return endRound(in: &context)
    }
    if context.phase != .joining {
      context.drop(id)
    } else if context.streams.isAskingSeed {
      context.streams[id] = .standby(seed: seed, peer: peer)
    } else {
      ask(id, seed: seed, peer: peer, in: &context)
    }
    return false
  }

  /// Dials an address again that has led to this process, or takes it for this process's own after enough attempts.
  private mutating func dialAgain(_ seed: DialledSeed, isSlow: Bool = false, in context: inout Context) {
    if context.phase == .joining, balancers.wantsAnotherAttempt(at: seed.endpoint, isSlow: isSlow) {
      dial(seed, expected: .unknown, in: &context)
    } else {
      findsItself(at: seed.endpoint)
    }
  }

  /// Handles a connection to a seed that has failed before admission.
  mutating func failed(_ seed: DialledSeed, _ failure: StreamFailure, in context: inout Context) {
    guard balancers.contains(seed.endpoint), failure.mayBeFirewall || failure == .closedByPeer || failure == .reset
    else {
      balancers.restart(at: seed.endpoint)
      return fails(seed.endpoint, failure)
    }
    dialAgain(seed, isSlow: failure == .timedOut || failure == .unreachable, in: &context)
  }

  private mutating func ask(_ id: StreamID, seed: DialledSeed, peer: NodeID, in context: inout Context) {
    context.streams[id] = .asking(seed: seed, peer: peer)
    context.members.draft(context.members.me.with(incarnation: ask()))
    context.write(.hello(context.members.me.versions), on: id) {
      [
        me = context.members.me, followsSeenAddress = context.followsSeenAddress
      ] bytes in
      bytes.writeField(FieldTag.update) { me.write(to: &$0) }
      bytes.writeField(FieldTag.answersChecks) { _ in }
      if followsSeenAddress { bytes.writeField(FieldTag.seenAddress) { _ in } }
    }
  }

  /// Handles a seed's refusal after which this process may ask other seeds.
  mutating func refused(
    _ id: StreamID, seed: DialledSeed, peer: NodeID, refusal: Refusal, in context: inout Context
  ) {
    context.drop(id)
    let defers = refusal == .notAdmitted && context.members.me.id < peer
    if defers, balancers.contains(seed.endpoint) { return dialAgain(seed, in: &context) }
    balancers.restart(at: seed.endpoint)
    if refusal == .notAdmitted { isSearching(seed.endpoint, defers: defers) }
  }

  /// Asks the next seed for admission: a member that a redirect named, or a seed that is connected already.
  mutating func askNext(in context: inout Context) -> Bool {
    if dialNextTarget(in: &context) { return false }
    if !context.streams.isAskingSeed, context.phase == .joining {
      for entry in context.streams.entries {
        if case .standby(let seed, let peer) = entry.role {
          ask(entry.id, seed: seed, peer: peer, in: &context)
          return false
        }
      }
    }
    return endRound(in: &context)
  }

  // MARK: Following redirects to other members

  /// Follows a seed's redirect: the members that it names are tried in turn. After too many redirects, a new round
  /// begins.
  mutating func redirected(_ id: StreamID, reader: inout ByteReader, in context: inout Context) throws(WireError) {
    var targets: [RedirectTarget] = []
    while let target = try reader.nextTarget(), targets.count < AdmissionDesk.redirectTargets {
      if target.id != context.members.me.id, target.endpoint != context.members.me.endpoint { targets.append(target) }
    }
    if case .asking(let seed, _) = context.streams[id] { balancers.restart(at: seed.endpoint) }
    context.drop(id)
    redirected(to: targets)
  }

  /// Connects to the next member that a redirect named; false when there is none.
  private mutating func dialNextTarget(in context: inout Context) -> Bool {
    guard context.phase == .joining, let target = nextTarget() else { return false }
    let seed = DialledSeed(address: target.endpoint.description, endpoint: target.endpoint)
    let id = dial(seed, expected: target.id, in: &context)
    let patience = patience(context.settings.probeTimeout) + context.patience
    context.timers.set(.redirect, key: id.raw, at: context.now + patience)
    return true
  }

  // MARK: The check of this process's address

  /// Prepares for the pings by which the asked member checks this process's address. Sends a ping to that member, so
  /// that this machine's own firewall lets the member's pings in.
  mutating func checkAnnounced(
    by member: NodeID, reader: inout ByteReader, in context: inout Context
  ) throws(WireError) {
    guard context.phase == .joining, case .alive(let checker)? = try reader.nextUpdate(), checker.id == member else {
      throw .malformed
    }
    isChecked(by: checker)
    let start = context.beginDatagram(.ping, sequence: context.drawSequence())
    context.endDatagram(from: start, receiver: checker.id, endpoint: checker.endpoint)
  }

  /// Answers the pings of the member that checks this joiner's address, and nothing else.
  func answerCheck(_ bytes: RawSpan, from sender: NodeID, by way: DatagramWay, in context: inout Context) {
    guard let checker, checker.id == sender, context.streams.isAsking(sender) else { return }
    var reader = ByteReader(bytes)
    guard let header = try? DatagramHeader(from: &reader), header.type == .ping else { return }
    context.counters.datagramsReceived += 1
    let start = context.beginDatagram(.ack, sequence: header.sequence)
    context.endDatagram(from: start, receiver: sender, endpoint: checker.endpoint, by: way)
  }
}
