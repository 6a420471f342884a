import Logging
import NIOCore
import ShoalCore
import Tracing

/// Logs and traces the events and notices of a member's engine. Confined to the event loop.
final class MembershipEventLogger {
  private let reporter: NodeLoggerAndCounters
  private let ownName: String
  private let ownLowercasedName: String
  private var spans: MembershipSpans
  private var memberNews = MassEventLogSummarizer()
  /// Whether a log line that sums up events about many members is scheduled.
  private var isSummingUp = false
  private var logger: Logger { reporter.logger }

  init(_ reporter: NodeLoggerAndCounters, name: String, tracer: (any Tracer)?) {
    (self.reporter, ownName, spans) = (reporter, name, MembershipSpans(tracer: tracer))
    ownLowercasedName = name.lowercased()
  }

  func stop() { spans.stop() }

  func write(_ event: MembershipEngineEvent, at now: Instant) {
    spans.observe(event, at: now)
    switch event {
    case .joined(let member):
      note(.info, "member joined", member)
      compareName(with: member)
    case .updated(let member): note(.debug, "member updated its record", member)
    case .metadataChanged(let member): note(.debug, "member's metadata changed", member)
    case .suspected(let member): note(.info, "member is suspected", member)
    case .recovered(let member): note(.info, "member is alive again", member)
    case .died(let member): note(.warning, "member died", member)
    case .left(let member): note(.info, "member left", member)
    case .reaped(let member): note(.debug, "member forgotten", member)
    case .admitted(let member, let founded): note(.info, founded ? "founded the cluster" : "joined the cluster", member)
    case .isolated: logger.warning("no member answers: this node seems to be isolated, and declares none dead")
    case .isolationEnded: logger.info("no longer isolated: a member answers again, or none is left")
    case .coordinatorChanged(let reign?):
      logger.info(
        "coordinator changed",
        metadata: [
          "name": "\(reign.name)", "node": "\(reign.coordinator.short)", "epoch": "\(reign.epoch)",
          "reason": "\(reign.reason.name)",
        ])
    case .coordinatorChanged(nil): logger.info("there is no coordinator at the moment")
    case .joinFailed(let failure):
      reporter.complain("join attempt failed", ["reason": "\(failure.explanation)"], cause: failure.explanation)
    case .stopped(.left(let reason)): logger.info("stopped: left the cluster", metadata: ["reason": "\(reason.name)"])
    case .stopped(.refused(let refusal)): logger.error("stopped: refused", metadata: ["reason": "\(refusal)"])
    }
  }

  func write(_ notice: OperatorWarning, of engine: borrowing Engine) {
    func about(_ member: Member) -> Logger.Metadata { ["name": "\(member.name)", "address": "\(member.endpoint)"] }
    switch notice {
    case .seedsSilent(let patience):
      guard let patience else {
        reporter.complain(
          "no seed answers, and this node does not found a cluster alone; start a seed, or set membership.foundsAloneAfter (--found-alone-after)"
        )
        return
      }
      reporter.complain(
        "no seed answers; this node founds a cluster alone when it has searched for long enough",
        ["after": "\(patience / 1_000_000_000) s"])
    case .datagramsBlocked(let member):
      reporter.complain("a member is reached over TCP only; let UDP pass between the two", about(member))
    case .connectionsBlocked(let member):
      reporter.complain("a member takes no connections and connects itself instead; let TCP pass to it", about(member))
    case .newcomerUnreachable(let name, let endpoint):
      reporter.complain(
        "a newcomer was turned away, since it does not answer at its address",
        ["name": "\(name)", "address": "\(endpoint)"])
    case .metadataUnavailable(let member, let attempts):
      var metadata = about(member)
      metadata["attempts"] = "\(attempts)"
      reporter.complain("a member's metadata cannot be pulled; a path may swallow long packets", metadata)
    case .regionUnreachable(let cut):
      let details: Logger.Metadata = ["cut": "\(cut)", "members": "\(cut.memberCount)"]
      logger.warning(
        cut.isBypassed
          ? "another region answers only through a third one; look at the network between the regions"
          : "another region does not answer, and its members get no new work; look at the network between the regions",
        metadata: details)
    case .regionReached(let cut):
      logger.info("another region answers again", metadata: ["region": "\(cut.theirs ?? UnreachableRegion.unnamed)"])
    case .regionLost(let cut):
      logger.warning(
        "another region has not answered for detection.crossRegionTimeout, and its members are declared dead",
        metadata: ["cut": "\(cut)", "members": "\(cut.memberCount)"])
    case .firstRelease, .returnedFromDeath: break
    case .epochTooLow(let epoch, let lowest):
      reporter.complain(
        "this member has won the election with too low an epoch, and does not coordinate; make the election strategy grant at least Candidacy.lowestEpoch",
        ["epoch": "\(epoch)", "lowest": "\(lowest)"])
    case .epochRefused:
      reporter.complain("an epoch was refused, since it is higher than any clock; a member may be broken or hostile")
    case .addressTaken(let member, let newcomer):
      reporter.complain(
        "a member's address belongs to another process now", about(member).merging(["now": "\(newcomer)"]) { $1 })
    case .noCoordinator:
      let missing = engine.namedVoters.filter { !$0.isPresent }.map(\.description)
      reporter.complain(
        "no member has coordinated for a while; \"shoal coordinator\" says why",
        missing.isEmpty ? [:] : ["missing voters": "\(missing.joined(separator: ", "))"])
    case .steppedAside:
      reporter.complain(
        "this node lets another member coordinate, since its links to most voters are broken; look at its network")
    case .losesPackets:
      reporter.complain("this member loses most of its packets, and drains until that ends; check its network")
    case .packetLossEnded: logger.notice("lost packets are no longer a reason for this member to drain")
    case .clustersMet(let ours, let theirs):
      reporter.complain(
        "two clusters that did not know each other have become one, since their name and key are the same; if they should be two, give one of them another name (--cluster)",
        about(theirs).merging(["name": "\(theirs.name)", "met by the cluster of": "\(ours)"]) { $1 })
    case .otherCluster(let contact):
      reporter.complain(
        "a process of another cluster was refused; correct the seeds that lead from one cluster to the other, or move a member with \"shoal detach\"",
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
        "no TCP connection of this member works, and it drains until that ends; check its firewall or sidecar")
    case .streamsRestored: logger.notice("TCP is no longer a reason for this member to drain")
    case .otherElection(let name, let election):
      reporter.complain(
        "a process with another election strategy was refused; give all members the same one",
        ["name": "\(name)", "election": "\(election ?? "built-in")"])
    case .component(let name, let warning): reporter.complain("\(warning)", ["component": "\(name)"])
    case .settingsDiffer:
      reporter.complain(
        "most members were started with another policy, other voters or another lease than this node; theirs hold until more agents are restarted"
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

  private func note(_ level: Logger.Level, _ message: Logger.Message, _ member: Member) {
    guard level >= logger.logLevel else { return }
    guard memberNews.admit("\(message)", about: member.name, at: reporter.runtime.monotonic) else {
      return sumUpLater()
    }
    var metadata: Logger.Metadata = [
      "name": "\(member.name)", "node": "\(member.id.short)", "status": "\(member.status.name)",
      "incarnation": "\(member.incarnation)", "address": "\(member.endpoint)",
    ]
    if let reason = member.leaveReason { metadata["reason"] = "\(reason.name)" }
    logger.log(level: level, message, metadata: metadata)
  }

  private func sumUpLater() {
    guard !isSummingUp, let due = memberNews.nextDeadline else { return }
    isSummingUp = true
    let delay = TimeAmount.nanoseconds(Int64(clamping: due.since(reporter.runtime.monotonic)))
    reporter.eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in
      isSummingUp = false
      for sum in memberNews.takeSums(at: reporter.runtime.monotonic) {
        let rest = sum.count > sum.names.count ? ", …" : ""
        logger.log(
          level: sum.sentence == "member died" ? .warning : .info, "\(sum.sentence): \(sum.count) more",
          metadata: ["names": "\(sum.names.joined(separator: ", "))\(rest)"])
      }
      sumUpLater()
    }
  }
}
