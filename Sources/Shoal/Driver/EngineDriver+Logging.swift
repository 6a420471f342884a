import Logging
import NIOCore
import ShoalCore
import ShoalStore

#if canImport(Glibc)
  import Glibc
#elseif canImport(Darwin)
  import Darwin
#endif

/// Log messages about members, with the member's name, NodeID, status and incarnation.
extension EngineDriver {
  func log(_ event: Event) {
    switch event {
    case .joined(let member): note(.info, "member joined", member)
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
      complain("join attempt failed", ["reason": "\(failure.explanation)"], cause: failure.explanation)
    case .stopped(.left(let reason)): logger.info("stopped: left the cluster", metadata: ["reason": "\(reason.name)"])
    case .stopped(.refused(let refusal)): logger.error("stopped: refused", metadata: ["reason": "\(refusal)"])
    }
  }

  /// Logs a warning, for each cause at most once a minute.
  ///
  /// - Parameter cause: identifies the cause; by default the message.
  func complain(_ message: Logger.Message, _ metadata: Logger.Metadata = [:], cause: String? = nil) {
    guard let passedOver = complaints.admit(cause ?? "\(message)", at: SystemClock.now().monotonic) else { return }
    var metadata = metadata
    if passedOver > 0 { metadata["times"] = "\(passedOver + 1)" }
    logger.warning(message, metadata: metadata)
  }

  /// Logs why the system refuses to send datagrams: full buffers, another address family, or a fault of the network or
  /// firewall.
  func complain(_ code: CInt, sendingTo endpoint: Endpoint) {
    switch code {
    case EAGAIN, ENOBUFS:
      complain("datagrams are dropped, since the system's buffers for them are full; this machine is overloaded")
    case EAFNOSUPPORT:
      complain(
        "members of another address family cannot be reached; bind [::] instead of an IPv4 address, or give them addresses of this family",
        ["to": "\(endpoint)", "bound": "\(boundEndpoint)"])
    default:
      complain(
        "datagrams cannot be sent; look at this machine's network and firewall",
        ["to": "\(endpoint)", "error": "\(unsafe String(cString: strerror(code)))"])
    }
  }

  func complain(_ failure: PlacementFailure) {
    func name(_ id: NodeID?) -> String { id.map { engine.member($0)?.name ?? $0.short } ?? "nobody" }
    func complain(_ message: Logger.Message, _ key: MoveKey) {
      self.complain(
        message,
        [
          "partition": "\(key.partition)", "member": "\(name(key.move.target))", "from": "\(name(key.move.source))",
        ], cause: "partitions \(key.move.target.short)")
    }
    switch failure {
    case .silent(let key): complain("a member did not copy a partition in time; others are asked for a while", key)
    case .failed(let key): complain("a member could not copy a partition; another one is asked", key)
    case .damagedRecords:
      self.complain(
        "some entries of stores that this node had kept on disk are damaged; it gets them from other members")
    case .olderDisk(let member):
      self.complain(
        "this node's disk has older entries of stores than another member's, and takes over the later ones",
        ["member": "\(name(member))"])
    case .unread(let member):
      self.complain(
        "a member cannot read what this node says about stores; bring both to one version of Shoal",
        ["member": "\(name(member))"])
    case .setAside(let partition, let entries):
      self.complain(
        "this node had entries of stores that the other members do not have, and has set them aside; run shoal recover",
        [
          "partition": "\(partition)", "entries": "\(entries)",
          "files":
            "\(configuration.stateFile.map { "\($0).set-aside-*" } ?? "none, since this node has no state file")",
        ])
    case .lostEntries(let partitions):
      // Each loss is logged, however soon it follows another one.
      logger.error(
        "partitions restart without their complete replicas, and may have lost entries; run shoal recover",
        metadata: [
          "count": "\(partitions.count)",
          "partitions": "\(partitions.prefix(32).map { "\($0)" }.joined(separator: " "))",
        ])
    case .awaitsVoters:
      self.complain(
        "stores wait for absent voters, since other voters have lost their disks; start them, or run shoal recover --accept-data-loss"
      )
    case .hotKey(let key):
      self.complain(
        "most calls to this member's entries are about one key, which one member alone serves; keep its value at hand, or spread it over several keys",
        ["key": "\(key)"])
    case .otherPartitions(let count):
      self.complain(
        "this cluster has another number of partitions than this node's settings, and keeps it for its whole life",
        ["partitions": "\(count)", "configured": "\(configuration.placement?.partitions ?? count)"])
    case .noMap(let coordinator):
      self.complain(
        "keys have no places, since the coordinator does not place them; set MeshConfiguration.placement (--copies) on all members",
        ["coordinator": "\(name(coordinator))"])
    }
  }

  func log(_ notice: Notice) {
    func about(_ member: Member) -> Logger.Metadata { ["name": "\(member.name)", "address": "\(member.endpoint)"] }
    switch notice {
    case .seedsSilent(let patience):
      guard let patience else {
        complain(
          "no seed answers, and this node does not found a cluster alone; start a seed, or set membership.foundsAloneAfter (--found-alone-after)"
        )
        return
      }
      complain(
        "no seed answers; this node founds a cluster alone when it has searched for long enough",
        ["after": "\(patience / 1_000_000_000) s"])
    case .datagramsBlocked(let member):
      complain("a member is reached over TCP only; let UDP pass between the two", about(member))
    case .connectionsBlocked(let member):
      complain("a member takes no connections and connects itself instead; let TCP pass to it", about(member))
    case .newcomerUnreachable(let name, let endpoint):
      complain(
        "a newcomer was turned away, since it does not answer at its address",
        ["name": "\(name)", "address": "\(endpoint)"])
    case .metadataUnavailable(let member, let attempts):
      var metadata = about(member)
      metadata["attempts"] = "\(attempts)"
      complain("a member's metadata cannot be pulled; a path may swallow long packets", metadata)
    case .firstRelease(let member): firstRelease.insert(member)
    case .epochRefused:
      complain("an epoch was refused, since it is higher than any clock; a member may be broken or hostile")
    case .addressTaken(let member, let newcomer):
      complain(
        "a member's address belongs to another process now", about(member).merging(["now": "\(newcomer)"]) { $1 })
    case .noCoordinator:
      let missing = engine.namedSeats.filter { !$0.isPresent }.map(\.description)
      complain(
        "no member has coordinated for a while; \"shoal coordinator\" says why",
        missing.isEmpty ? [:] : ["missing voters": "\(missing.joined(separator: ", "))"])
    case .steppedAside:
      complain(
        "this node lets another member coordinate, since its links to most voters are broken; look at its network")
    case .clustersMet(let ours, let theirs):
      complain(
        "two clusters that did not know each other have become one, since their name and key are the same; if they should be two, give one of them another name (--cluster)",
        about(theirs).merging(["name": "\(theirs.name)", "met by the cluster of": "\(ours)"]) { $1 })
    case .settingsDiffer:
      complain(
        "most members were started with another policy, other voters or another lease than this node; theirs hold until more agents are restarted"
      )
    }
  }

  private func note(_ level: Logger.Level, _ message: Logger.Message, _ member: Member) {
    guard level >= logger.logLevel else { return }
    guard memberNews.admit("\(message)", about: member.name, at: SystemClock.now().monotonic) else {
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
    let delay = TimeAmount.nanoseconds(Int64(clamping: due.since(SystemClock.now().monotonic)))
    eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in
      isSummingUp = false
      for sum in memberNews.takeSums(at: SystemClock.now().monotonic) {
        let rest = sum.count > sum.names.count ? ", …" : ""
        logger.log(
          level: sum.sentence == "member died" ? .warning : .info, "\(sum.sentence): \(sum.count) more",
          metadata: ["names": "\(sum.names.joined(separator: ", "))\(rest)"])
      }
      sumUpLater()
    }
  }
}
