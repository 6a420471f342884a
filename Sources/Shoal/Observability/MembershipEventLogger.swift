import Logging
import NIOCore
import ShoalCore
import Tracing

/// Logs and traces the events and notices of a member's engine. Confined to the event loop.
final class MembershipEventLogger {
  private let reporter: Reporter
  private let ownName: String
  private let ownLowercasedName: String
  private var spans: MembershipSpans
  private var summarizer = LogSummarizer()
  /// Whether a log line that sums up events about many members is scheduled.
  private var isSummingUp = false
  /// The number of members in the downloaded member list, with this one; nil once this member has joined.
  private var listedCount: Int? = 0
  private var logger: Logger { reporter.logger }

  init(_ reporter: Reporter, name: String, tracer: (any Tracer)?) {
    (self.reporter, ownName, spans) = (reporter, name, MembershipSpans(tracer: tracer))
    ownLowercasedName = name.lowercased()
  }

  func stop() { spans.stop() }

  func write(_ event: EngineEvent, of engine: borrowing Engine, at now: Instant) {
    spans.observe(event, at: now)
    switch event {
    case .joined(let member):
      if let count = listedCount { listedCount = count + 1 } else { note(.info, "member joined", member) }
      compareName(with: member)
    case .updated(let member): note(.debug, "member updated its record", member)
    case .metadataChanged(let member): note(.debug, "member's metadata changed", member)
    case .suspected(let member): note(.info, "member is suspected", member)
    case .recovered(let member): note(.info, "member is alive again", member)
    case .died(let member): note(.warning, "member died", member, Self.evidence(against: member, in: engine))
    case .left(let member): note(.info, "member left", member)
    case .reaped(let member): note(.debug, "member reaped", member)
    case .admitted(let member, let founded):
      let size: Logger.Metadata = listedCount.take().map { ["members": "\($0)"] } ?? [:]
      note(.info, founded ? "bootstrapped a new cluster" : "joined the cluster", member, size)
    case .isolated: logger.warning("no member is reachable; this node seems isolated, and will not declare others dead")
    case .isolationEnded: logger.info("no longer isolated: a member responded, or all were declared dead")
    case .coordinatorChanged(let reign?):
      logger.info(
        "coordinator changed",
        metadata: [
          "name": "\(reign.name)", "node": "\(reign.coordinator.short)", "epoch": "\(reign.epoch)",
          "reason": "\(reign.reason.name)",
        ])
    case .coordinatorChanged(nil): logger.info("no coordinator (leader)")
    case .joinFailed(let failure):
      reporter.complain("join attempt failed", ["reason": "\(failure.explanation)"], cause: failure.explanation)
    case .stopped(.left(let reason)): logger.info("stopped: left the cluster", metadata: ["reason": "\(reason.name)"])
    case .stopped(.refused(let refusal)): logger.error("stopped: refused", metadata: ["reason": "\(refusal)"])
    }
  }

  func write(_ warning: OperatorWarning, of engine: borrowing Engine) {
    func about(_ member: Member) -> Logger.Metadata { ["name": "\(member.name)", "address": "\(member.endpoint)"] }
    switch warning {
    case .seedsSilent(let patience):
      guard let patience else {
        reporter.complain(
          "no seed is reachable; waiting for one; start a seed, or set membership.foundsAloneAfter (--found-alone-after)"
        )
        return
      }
      reporter.complain(
        "no seed is reachable; will bootstrap a new cluster after a timeout",
        ["after": "\(patience / 1_000_000_000) s"])
    case .waitsToJoin:
      reporter.complain(
        "no seed is in a cluster, and this node only joins; start the first servers, or correct the seeds")
    case .fewSeedsMet:
      reporter.complain(
        "most seeds are unreachable; waiting for them (--founding-patience) before bootstrapping a new cluster; check the firewall, and set --join-only if a cluster runs"
      )
    case .movedCluster(let former):
      reporter.complain(
        "this worker moved to the cluster of its seeds, because its own has no quorum",
        ["before": "\(former)", "cluster": "\(engine.clusterUID?.description ?? "")"])
    case .datagramsBlocked(let member):
      reporter.complain("a member is reachable over TCP only; allow UDP between the two machines", about(member))
    case .connectionsBlocked(let member):
      reporter.complain(
        "cannot connect to a member, so it connects back instead; allow inbound TCP there", about(member))
    case .newcomerUnreachable(let name, let endpoint):
      reporter.complain(
        "rejected a joining node that is unreachable at its advertised address",
        ["name": "\(name)", "address": "\(endpoint)"])
    case .metadataUnavailable(let member, let attempts):
      var metadata = about(member)
      metadata["attempts"] = "\(attempts)"
      reporter.complain("cannot fetch a member's metadata; the network may drop large packets (MTU)", metadata)
    case .regionUnreachable(let cut):
      let details: Logger.Metadata = ["cut": "\(cut)", "members": "\(cut.memberCount)"]
      logger.warning(
        cut.isBypassed
          ? "a region is reachable only through a third region; check the network between the regions"
          : "a region is unreachable, and its members get no new requests; check the network between the regions",
        metadata: details)
    case .regionReached(let cut):
      logger.info("a region is reachable again", metadata: ["region": "\(cut.theirs ?? UnreachableRegion.unnamed)"])
    case .regionLost(let cut):
      logger.warning(
        "a region was unreachable for detection.crossRegionTimeout; declared its members dead",
        metadata: ["cut": "\(cut)", "members": "\(cut.memberCount)"])
    case .returnedFromDeath: break
    case .epochTooLow(let epoch, let lowest):
      reporter.complain(
        "this member has won the election with too low an epoch, and cannot lead; make the election strategy grant at least Candidacy.lowestEpoch",
        ["epoch": "\(epoch)", "lowest": "\(lowest)"])
    case .epochRefused:
      reporter.complain("rejected an implausibly high epoch; a member may be broken or hostile")
    case .addressTaken(let member, let newcomer):
      reporter.complain(
        "a member's address belongs to another process now", about(member).merging(["now": "\(newcomer)"]) { $1 })
    case .noCoordinator:
      let missing = engine.namedVoters.filter { !$0.isPresent }.map(\.description)
      reporter.complain(
        "no coordinator for several seconds; \"shoal coordinator\" says why",
        missing.isEmpty ? [:] : ["missing voters": "\(missing.joined(separator: ", "))"])
    case .steppedAside:
      reporter.complain(
        "giving up leadership, because this node cannot reach most voters; check its network")
    case .jobsAbandoned:
      reporter.complain("stepping down before the coordinator's job has ended; let the job react to its cancellation")
    case .losesPackets:
      reporter.complain("heavy packet loss; callers avoid this member until it ends; check its network")
    case .packetLossEnded: logger.notice("packet loss has ended")
    case .clustersMet(let ours, let theirs):
      reporter.complain(
        "two clusters merged, because their name and key are the same; to keep clusters apart, give them different names (--cluster)",
        about(theirs).merging(["name": "\(theirs.name)", "met by the cluster of": "\(ours)"]) { $1 })
    case .otherCluster(let contact):
      reporter.complain(
        "rejected a node of another cluster; correct the seeds that lead from one cluster to the other, or move a member with \"shoal detach\"",
        [
          "address": "\(contact.endpoint?.description ?? "a client")",
          "theirs": "\(contact.cluster?.description ?? "started from the same state file")",
          "ours": "\(engine.clusterUID?.description ?? "")",
        ])
    case .copiedState:
      logger.error(
        "this node's state file is a copy of a running member's, and will not be used again; run \"shoal detach\"")
    case .streamsLost:
      reporter.complain(
        "all TCP connections fail; callers avoid this member until they work; check its firewall or sidecar")
    case .streamsRestored: logger.notice("TCP works again")
    case .joinerTooOld(let name, let release):
      reporter.complain(
        "rejected a node with a release before 0.5; upgrade it",
        ["name": "\(name)", "release": "\(release ?? "before 0.3")"])
    case .otherElection(let name, let election):
      reporter.complain(
        "rejected a node with a different election strategy; give all members the same one",
        ["name": "\(name)", "election": "\(election ?? "built-in")"])
    case .component(let name, let warning): reporter.complain("\(warning)", ["component": "\(name)"])
    case .settingsDiffer:
      reporter.complain(
        "this node's election policy, voters or lease differ from the cluster's; the cluster's settings apply until most servers run with the new ones"
      )
    }
  }

  /// Warns of a member whose name differs from this member's only in case, or in its Unicode form.
  private func compareName(with member: Member) {
    let name = member.name
    // Most names have no capital letters, and need no conversion.
    let isLowercase = name.utf8.allSatisfy { $0 < 0x80 && !(UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
    guard (isLowercase ? name : name.lowercased()) == ownLowercasedName, !name.utf8.elementsEqual(ownName.utf8) else {
      return
    }
    reporter.complain(
      "another member's name differs from this member's only in case, and they count as two; rename one of them",
      ["name": "\(member.name)", "address": "\(member.endpoint)"])
  }

  private func note(_ level: Logger.Level, _ message: Logger.Message, _ member: Member, _ more: Logger.Metadata = [:]) {
    guard level >= logger.logLevel else { return }
    guard summarizer.admit("\(message)", about: member.name, at: reporter.runtime.monotonic) else {
      return sumUpLater()
    }
    var metadata: Logger.Metadata = [
      "name": "\(member.name)", "node": "\(member.id.short)", "status": "\(member.status.name)",
      "incarnation": "\(member.incarnation)", "address": "\(member.endpoint)",
    ]
    if let reason = member.leaveReason { metadata["reason"] = "\(reason.name)" }
    logger.log(level: level, message, metadata: metadata.merging(more) { $1 })
  }

  private static func evidence(against member: Member, in engine: borrowing Engine) -> Logger.Metadata {
    guard let evidence = engine.explanation(member.id)?.evidence else { return [:] }
    let accuser = engine.member(evidence.accuser)?.name ?? evidence.accuser.short
    return [
      "accuser": "\(accuser)", "witnesses": "\(evidence.witnesses.count)",
      "probes": "\(evidence.paths.names.joined(separator: ","))",
    ]
  }

  private func sumUpLater() {
    guard !isSummingUp, let due = summarizer.nextDeadline else { return }
    isSummingUp = true
    let delay = TimeAmount.nanoseconds(Int64(clamping: due.since(reporter.runtime.monotonic)))
    reporter.eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in
      isSummingUp = false
      for sum in summarizer.takeSums(at: reporter.runtime.monotonic) {
        let rest = sum.count > sum.names.count ? ", …" : ""
        logger.log(
          level: sum.sentence == "member died" ? .warning : .info, "\(sum.sentence): \(sum.count) more",
          metadata: ["names": "\(sum.names.joined(separator: ", "))\(rest)"])
      }
      sumUpLater()
    }
  }
}
