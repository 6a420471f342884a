/// Search in rounds for a seed that admits this process, and later for seeds that are not among the members.
///
/// Most functions here return whether this process must found the cluster itself.
extension SeedSearch {
  /// Begins a round of the search for a cluster: resolves and dials all seeds at once, and asks the first that answers
  /// for admission.
  mutating func search(in context: inout EngineContext) -> Bool {
    planRound(at: nil)
    guard context.phase == .joining || context.phase == .admitted, !isInRound(context) else { return false }
    beginRound(now: context.now)
    if context.phase == .joining { context.counters.joinAttempts += 1 }
    for address in sample(of: addresses, in: &context) { look(for: address, in: &context) }
    for endpoint in formerPeers where context.phase == .joining && isFormerPeer(endpoint) {
      dial(DialledSeed(address: endpoint.description, endpoint: endpoint), in: &context)
    }
    return endRound(in: &context)
  }

  /// Returns all seeds for a joiner. A member takes the first and a few random ones in each round.
  private func sample<Seed>(of seeds: [Seed], in context: inout EngineContext) -> [Seed] {
    guard context.phase == .admitted, seeds.count > DialQueue.batch else { return seeds }
    return [seeds[0]] + (1..<DialQueue.batch).map { _ in seeds[context.random.below(seeds.count)] }
  }

  private mutating func look(for address: SeedAddress, in context: inout EngineContext) {
    switch address {
    case .endpoint(let endpoint): found(endpoint, seed: address.description, in: &context)
    case .host(let host, let port):
      // A command or a web server may be slow, or limit its calls. So members ask it less often than they dial.
      if port == 0, let endpoints = watch.recentAnswer(of: host, at: context.now) {
        for endpoint in endpoints { found(endpoint, seed: host, in: &context) }
        return
      }
      let id = beginLookUp(of: address.description)
      context.outbox.streamActions.append(.resolve(id, host: host, port: port))
    }
  }

  /// Adds a seed, and asks it at once: in the round that is under way, or in a new round.
  mutating func add(_ address: SeedAddress, in context: inout EngineContext) -> Bool {
    guard context.phase == .joining || context.phase == .admitted else { return false }
    prepend(address)
    guard isInRound(context) else { return search(in: &context) }
    look(for: address, in: &context)
    return false
  }

  /// Looks for a seed soon after its member has died or left.
  mutating func follow(_ change: MemberChange, in context: inout EngineContext) {
    guard change.kind == .died || change.kind == .left, change.wasLiving, context.phase == .admitted,
      let endpoint = context.members.endpoint(change.index), found.contains(endpoint)
    else { return }
    watch.hurry(for: SeedRedialTracker.departureTime, now: context.now)
    let wait = SeedRedialTracker.drawWait(in: &context)
    if nextRound.map({ context.now + wait < $0 }) ?? false { planRound(in: wait, isWoken: true, &context) }
  }

  /// Looks for a seed at once, because another process has answered at its member's address. That process may have no
  /// disk, and found a second quorum before the member is declared dead. In a mass join, it would take the remaining
  /// joiners.
  mutating func isReplaced(_ id: NodeID, inMassJoin: Bool, in context: inout EngineContext) {
    guard context.phase == .admitted, context.hasQuorum || inMassJoin, nextRound != nil,
      let endpoint = context.members.find(id).flatMap({ context.members.endpoint($0) }), found.contains(endpoint),
      watch.isHeld(endpoint, in: context)
    else { return }
    watch.noteReplaced(id)
    if !watch.isHeld(endpoint, in: context) { planRound(in: 0, isWoken: true, &context) }
  }

  /// Looks for the seeds again soon, because this process has moved to their cluster.
  mutating func moved(in context: inout EngineContext) {
    watch.forgetAnswers()
    guard context.phase == .admitted else { return }
    watch.hurry(for: SeedRedialTracker.departureTime, now: context.now)
    planRound(in: SeedRedialTracker.drawWait(in: &context), isWoken: true, &context)
  }

  /// Notes the end of a stream by which a member has looked for a seed, and returns the seed's address.
  @discardableResult
  mutating func dialEnded(_ id: StreamID, hasAnswered: Bool) -> Endpoint? {
    watch.dialEnded(id, hasAnswered: hasAnswered)
  }

  /// Begins the next round of the search if it is due. A member checks this in its probe period, so that no timer needs
  /// to wake it.
  mutating func searchIfDue(in context: inout EngineContext) -> Bool {
    if let due = queue.due, due <= context.now { dialBatch(in: &context) }
    guard let due = nextRound, due <= context.now else { return false }
    return search(in: &context)
  }

  /// Dials further addresses of a long list, unless a seed is being asked.
  private mutating func dialBatch(in context: inout EngineContext) {
    let next = context.deadline(after: patience(DialQueue.interval))
    if context.streams.isAskingSeed {
      queue.postponeBatch(to: next)
    } else {
      for seed in queue.nextBatch(thenAt: next, random: &context.random) {
        dial(seed, in: &context)
      }
    }
    if let due = queue.due { context.timers.set(.seeds, at: due) }
    for entry in context.streams.entries.dropLast(DialQueue.openLimit) {
      guard case .dialing(let seed) = entry.role else { continue }
      context.drop(entry.id)
      fails(seed.endpoint, .timedOut)
    }
  }

  /// Handles the result of a DNS look-up. If `endpoints` is nil, the look-up has failed, and a later one may still find
  /// the seed.
  mutating func resolved(_ id: DNSLookupID, endpoints: [Endpoint]?, in context: inout EngineContext) -> Bool {
    guard let seed = endLookUp(id, isResolved: endpoints != nil) else { return false }
    if endpoints == nil, context.phase == .joining {
      context.outbox.events.append(.joinFailed(JoinFailure(seed: seed, cause: .unresolvable)))
    }
    let sampled = sample(of: endpoints ?? [], in: &context)
    if context.phase == .admitted {
      watch.keep(sampled, of: seed, until: context.now + context.settings.joinRetryLimit / 2)
    }
    for endpoint in sampled {
      found(endpoint, seed: endpoints?.count == 1 ? seed : "\(endpoint) (from \(seed))", in: &context)
    }
    return endRound(in: &context)
  }

  /// Dials an address of a seed, unless that was done already. `seed` is the address as the user wrote it; evaluated
  /// only for a dial.
  private mutating func found(
    _ endpoint: Endpoint, seed: @autoclosure () -> String, in context: inout EngineContext
  ) {
    guard endpoint != context.members.me.endpoint else { return findsItself() }
    guard noteSeed(endpoint) else { return }
    guard context.phase != .admitted else { return watch.look(for: endpoint, in: &context) }
    let (seed, wasEmpty) = (DialledSeed(address: seed(), endpoint: endpoint), queue.isEmpty)
    if !queue.postponeIfLate(seed, now: context.now) { dial(seed, in: &context) }
    if wasEmpty, let due = queue.due { context.timers.set(.seeds, at: due) }
  }

  @discardableResult
  private func dial(
    _ seed: DialledSeed, earlierDials: Int = 0, in context: inout EngineContext
  ) -> StreamID {
    let id = context.streams.drawID()
    let seed = DialledSeed(address: seed.address, endpoint: seed.endpoint, earlierDials: earlierDials)
    context.streams[id] = .dialing(seed: seed)
    context.timers.set(.stream, key: id.raw, at: context.now + patience(context.settings.joinTimeout))
    context.outbox.streamActions.append(.dial(id, seed.endpoint, expected: .unknown))
    if seed.earlierDials + 1 < Self.dialLimit {
      let wait = patience(Self.redialWait) * UInt64(1 + seed.earlierDials)
      context.timers.set(.redial, key: id.raw, at: context.deadline(after: wait))
    }
    return id
  }

  /// Dials a seed once more if no seed has accepted a connection yet, because a packet may be lost. Long lists of seeds
  /// need no second dial.
  func redial(_ id: StreamID, in context: inout EngineContext) {
    guard case .dialing(let seed) = context.streams[id], found.count <= DialQueue.batch, !context.streams.isAskingSeed,
      !context.streams.entries.contains(where: {
        if case .dialing(let other) = $0.role { other.isConnected } else { false }
      })
    else { return }
    dial(seed, earlierDials: seed.earlierDials + 1, in: &context)
  }

  /// Notes that a seed's kernel has accepted a connection.
  func connected(_ id: StreamID, seed: DialledSeed, in context: inout EngineContext) {
    dropDials(of: seed, except: id, in: &context)
    context.streams[id] = .dialing(seed: DialledSeed(address: seed.address, endpoint: seed.endpoint, isConnected: true))
  }

  /// Ends the other dials of a seed, because one dial has shown whether the seed answers.
  private func dropDials(of seed: DialledSeed, except kept: StreamID? = nil, in context: inout EngineContext) {
    for entry in context.streams.entries where entry.id != kept {
      if case .dialing(let other) = entry.role, other.endpoint == seed.endpoint { context.drop(entry.id) }
    }
  }

  /// Ends a round of the search once nothing is under way, and plans the next one. Returns true when this process must
  /// found the cluster: other seeds leave this to it, all seeds are this process itself, or it has searched alone for
  /// long enough.
  mutating func endRound(in context: inout EngineContext) -> Bool {
    if context.phase == .joining, mustFound(in: context) { return true }
    guard !isInRound(context) else { return false }
    switch context.phase {
    case .joining:
      if mayFound(in: context), found.isEmpty, selves > 0 || addresses.isEmpty { return true }
      if context.joinsOnly {
        if isAlone { context.outbox.warnings.append(.waitsToJoin) }
      } else if isAlone {
        let patience = context.settings.foundsAloneAfter
        if let patience, duration(at: context.now) >= patience { return true }
        context.outbox.warnings.append(
          awaitsMoreSeeds(in: context) ? .fewSeedsMet : .seedsSilent(foundsAloneAfter: patience))
      }
      planRound(in: nextWait(now: context.now, random: &context.random), isWoken: true, &context)
    case .admitted:
      guard !addresses.isEmpty else { return false }
      planWatch(in: &context)
    case .idle, .leaving, .stopped: break
    }
    return false
  }

  /// Plans a member's next look for seeds that are not among the members.
  private mutating func planWatch(in context: inout EngineContext) {
    var (unheld, absent) = (found.isEmpty && selves == 0 ? 1 : 0, found.isEmpty && selves == 0 ? 1 : 0)
    for endpoint in found where !watch.isHeld(endpoint, in: context) {
      unheld += 1
      if watch.isAbsent(endpoint, in: context) { absent += 1 }
    }
    let isHurried = watch.isHurried(at: context.now) && (unheld > 0 || found.isEmpty && !balancers.isEmpty)
    guard isHurried || absent > 0 && context.hasQuorum else {
      // Wait until the connections of this round have ended.
      let usual = max(nextWait(now: context.now, random: &context.random), context.settings.joinTimeout)
      let wait =
        context.members.livingCount > Self.manyMembers ? max(usual, SeedRedialTracker.drawWait(in: &context)) : usual
      return planRound(in: wait, isWoken: wait < context.settings.probeInterval, &context)
    }
    // A list with many dead addresses is a registry, in which fresh members find the living ones by themselves.
    planRound(in: SeedRedialTracker.drawWait(in: &context) * UInt64(1 + absent / 8), isWoken: true, &context)
  }

  /// Above this size, members look for seeds less often than `joinRetryLimit` says, to spare name servers and
  /// registries.
  private static let manyMembers = 128

  /// Plans the next round of the search for seeds. A member begins the round in one of its probe periods. With
  /// `isWoken`, a timer begins the round, because no probe period comes in time.
  private mutating func planRound(in wait: Nanoseconds, isWoken: Bool, _ context: inout EngineContext) {
    let due = context.now + wait
    planRound(at: due)
    if isWoken { context.timers.set(.seeds, at: due) }
  }

  /// Closes the streams of the search after admission, except the stream that brings the member table.
  mutating func close(except kept: StreamID?, in context: inout EngineContext) {
    queue.dropWaiting()
    for entry in context.streams.entries where entry.id != kept {
      switch entry.role {
      case .dialing, .standby, .asking: context.drop(entry.id)
      case .pulling, .dialingRepair, .comparing, .repairing, .probing, .accepted, .applying, .awaitingList,
        .dialingSource, .dialingFeed, .feeding, .serving, .dialingMetadata, .pullingMetadata, .servingMetadata,
        .awaitingMetadata,
        .dialingChannel, .client, .dialingTunnel, .tunnel, .answeringRequest, .overtaken:
        break
      }
    }
  }

  // MARK: Asking seeds for admission in turn

  /// Chooses a connected seed as the one to ask for admission, or keeps it in reserve while another one is being asked.
  mutating func opened(_ id: StreamID, seed: DialledSeed, peer: NodeID, in context: inout EngineContext) -> Bool {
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
      context.streams[id] = .asking(seed: seed, peer: peer)
    }
    return false
  }

  /// Dials an address again that has led to this process, or takes it for this process's own after enough attempts.
  private mutating func dialAgain(_ seed: DialledSeed, isSlow: Bool = false, in context: inout EngineContext) {
    if context.phase == .joining, balancers.countAttempt(at: seed.endpoint, isSlow: isSlow) {
      dial(seed, in: &context)
    } else {
      findsItself(at: seed.endpoint)
    }
  }

  /// Handles a connection to a seed that has failed before admission.
  mutating func failed(_ seed: DialledSeed, _ failure: StreamFailure, in context: inout EngineContext) {
    dropDials(of: seed, in: &context)
    guard balancers.contains(seed.endpoint), failure.mayBeFirewall || failure == .closedByPeer || failure == .reset
    else {
      balancers.restart(at: seed.endpoint)
      return fails(seed.endpoint, failure)
    }
    dialAgain(seed, isSlow: failure == .timedOut || failure == .unreachable, in: &context)
  }

  /// Handles a seed's refusal after which this process may ask other seeds.
  mutating func refused(
    _ id: StreamID, seed: DialledSeed, peer: NodeID, refusal: Refusal, fields: FrameFields,
    in context: inout EngineContext
  ) {
    context.drop(id)
    // The address at which this process was not reached, or else the seed's own address.
    let endpoint = fields.endpoint
    let defers = refusal == .notAdmitted && (context.members.me.id < peer || fields.joinsOnly)
    if defers, balancers.contains(seed.endpoint) || endpoint.map({ $0 != seed.endpoint }) == true,
      !seed.endpoint.isLoopback
    {
      guard balancers.countAttempt(at: seed.endpoint, isSlow: false) else {
        return asksUs(seed.endpoint, defers: true)
      }
      dial(seed, in: &context)
      return
    }
    balancers.restart(at: seed.endpoint)
    if refusal == .notAdmitted { isSearching(seed.endpoint, defers: defers) }
    // When many seeds start together, the one with the lowest NodeID goes through the long list for all others. If that
    // takes long, it may have another list.
    if refusal == .notAdmitted, !defers, duration(at: context.now) < .seconds(3) {
      queue.shorten(random: &context.random)
    }
    guard refusal == .unreachable, context.followsSeenAddress else { return }
    // The seed may have seen the address of a proxy.
    usesGuessedAddress = !usesGuessedAddress && endpoint != context.members.me.endpoint
    if usesGuessedAddress { dial(seed, in: &context) }
  }

  /// Chooses the next seed to ask for admission among those that are connected already.
  mutating func askNext(in context: inout EngineContext) -> Bool {
    if !context.streams.isAskingSeed, context.phase == .joining {
      for entry in context.streams.entries {
        if case .standby(let seed, let peer) = entry.role {
          context.streams[entry.id] = .asking(seed: seed, peer: peer)
          return false
        }
      }
    }
    return endRound(in: &context)
  }
}
