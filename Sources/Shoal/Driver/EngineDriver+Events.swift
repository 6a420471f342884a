import Logging
import ShoalCore

/// Publishes and logs what the engine has found out.
extension EngineDriver {
  func report(_ events: [EngineEvent], _ warnings: [OperatorWarning], addressQuery: Endpoint?) {
    reportGaps(after: events, warnings)
    observations.note(events, of: engine)
    var changed: [NodeID] = []
    if engine.suspectsRevision != suspectsRevision {
      suspectsRevision = engine.suspectsRevision
      changed = unresponsiveMembers.noteSuspects(engine.suspects)
    }
    publish(events)
    tellResponsiveness(of: changed)
    if exchange(&doubtsRevision, with: suspectsRevision + engine.doubtsRevision) != doubtsRevision {
      publisher.wakeForDoubts()
    }
    for warning in warnings {
      if case .copiedState = warning, let path = configuration.stateFile {
        StateFile.markAsCopy(path, on: runtime.disk)
      }
      if case .movedCluster(let former) = warning {
        publisher.publish([]) { $0.formerClusters = $0.formerClusters.suffix(3) + [former] }
      }
      log.write(warning, of: engine)
    }
    if let addressQuery { answerAddressQuery(towards: addressQuery) }
    observer?.stepped(events, engine)
  }

  private func publish(_ events: [EngineEvent]) {
    let now = events.isEmpty ? .zero : runtime.monotonic
    for event in events { times.observe(event, at: now) }
    let published = events.isEmpty ? [] : events.map { MeshEvent($0, judged: judged) }
    if !published.isEmpty { publisher.dropouts.follow(published, at: now) }
    publisher.publish(published) { state in
      state.security = datagrams.counters
      state.transport = reporter.counters
      state.times = times.totals
      state.membersRevision = engine.membersRevision
      state.hasJoined = engine.phase == .admitted && !engine.isFetchingMembers
      for event in events {
        switch event {
        case .joinFailed(let failure):
          state.joinFailures = state.joinFailures.filter { $0.seed != failure.seed }.suffix(63) + [failure]
        case .admitted: state.joinFailures = []
        default: break
        }
      }
    }
    for event in events {
      log.write(event, of: engine, at: now)
      outcome.observe(event)
      if case .reaped(let member) = event { datagrams.forget(member.id) }
      if case .admitted = event { settlePolicy() }
      if case .admitted = event, let peer = engine.anyPeer {
        addressWatch.begin(from: datagrams.port?.localAddress(towards: peer))
      }
    }
    if engine.isBetweenJoinRounds { outcome.roundEnded() }
  }

  /// Publishes an event for each member that has stopped answering this one, or answers again.
  private func tellResponsiveness(of ids: [NodeID]) {
    let events = ids.compactMap { id -> MeshEvent? in
      guard let member = member(id), member.status.isLiving, id != identity.id else { return nil }
      logger.debug(
        member.isResponsive ? "member is responding again" : "member is not responding",
        metadata: ["name": "\(member.name)"])
      return .responsivenessChanged(member)
    }
    if !events.isEmpty { publisher.publish(events) { _ in } }
  }

  /// Finds this machine's present address. The engine asks for it when it hears no other member, because the address
  /// may have changed.
  private func answerAddressQuery(towards endpoint: Endpoint) {
    let advertised = engine.myself.endpoint
    switch addressWatch.verdict(current: datagrams.port?.localAddress(towards: endpoint), advertised: advertised) {
    case .unchanged: return
    case .follow(let current):
      logger.notice(
        "this machine's IP address changed", metadata: ["address": "\(current)", "before": "\(advertised)"])
      step { node, now, outbox in node.engine.perform(.setEndpoint(current), now: now, into: &outbox) }
    case .unknown(let current):
      reporter.complain(
        "this machine's address has changed behind NAT, and others may not reach this node any more; restart it, or set --advertise",
        ["address": "\(current.host)", "advertise": "\(advertised)"])
    }
  }
}

extension EngineDriver: MemberOnlyMessageHooks {
  func noteSilence(of peer: NodeID, _ isSilent: Bool) {
    tellResponsiveness(of: unresponsiveMembers.noteSilence(of: peer, isSilent) ? [peer] : [])
  }

  func mayHaveMissedStart(of id: NodeID) -> Bool {
    guard let known = engine.explanation(id) else { return false }
    // The members that this one has learned of while it joined have known it since then.
    let isLate = known.statusSince > publisher.startedAt + Self.joinMilliseconds && known.member.leaveReason != .left
    return isLate || known.member.seniority > engine.myself.seniority || known.member.status == .dead
  }

  /// How long it takes at most to join a cluster without faults.
  private static let joinMilliseconds: UInt64 = 2_000

  var isFetchingMembers: Bool { engine.isFetchingMembers }
  func knows(_ id: NodeID) -> Bool { engine.knows(id) }
  func isEvicted(_ id: NodeID) -> Bool { engine.member(id)?.leaveReason == .evicted }
  func memberListPage(for query: MemberListPageRequest) -> [UInt8]? { engine.memberListPage(for: query) }
  func serve(_ request: MessageReceiver.Item) -> Bool {
    layers?.configured.contains { $0.serve(ClientRequest(item: request)) } ?? false
  }
}
