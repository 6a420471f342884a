import ShoalCore

/// The facts from which a member judges the health of its cluster.
package struct ClusterHealthInputs: Sendable {
  /// Trouble on the network between living members.
  package struct Links: Sendable {
    /// The members to which this one sends messages through others.
    package var broken: [String] = []
    /// The members that only TCP reaches, because UDP is blocked.
    package var onlyOverTCP: [String] = []
    /// The members that answer this one's probes only through helpers.
    package var onlyThroughOthers: [String] = []
    /// All members that report a broken link.
    package var brokenEnds: [String] = []
    /// The addresses of processes of other clusters that this member has met lately.
    package var foreign: [String] = []
    /// Whether most seeds refuse this member as foreign.
    package var isOutnumbered = false
    /// Whether the others hold this member for dead, since its connection has not been stable for long enough.
    package var isHeldDead = false
    /// Whether no other member has confirmed one of the deaths.
    package var isDeathDoubted = false
    /// Whether no other member has confirmed that one of the silent members is silent.
    package var isSilenceDoubted = false
    /// Whether only a voter could confirm a failure, because this member reaches none.
    package var isCutFromVoters = false

    /// Who would have to confirm a doubted failure.
    fileprivate var witness: String { isCutFromVoters ? "voter" : "other member" }
  }

  /// What the layers of the member have reported.
  struct LayerReports: Sendable {
    var findings: [ClusterHealth.Finding] = []
    /// Findings about regions, which are listed before those about region tags.
    var regionFindings: [ClusterHealth.Finding] = []
    /// Continues the first sentence about a healthy cluster.
    var praise = ""
    /// The declared workers that were given placement, and take partitions.
    var workersWithReplicas: [String] = []
    /// What this member cannot see. It follows the summary of a healthy cluster.
    var caveat: String?
    /// The number of failures that the cluster's entries survive; nil without stores.
    var storeMargin: Int?
  }

  /// A member is in a crash loop when this many of its processes have crashed within this time: five minutes.
  static let crashLoop: (crashes: Int, milliseconds: UInt64) = (3, 300_000)

  /// The name of the member that judges the cluster's health.
  package var name: String
  /// Why this process is not a member yet; nil when it is one.
  package var joinFailure: String?
  /// Whether this member is leaving, or has stopped.
  var isDeparting = false
  package var isIsolated = false
  package var diskFailure: String?
  package var living = 1
  package var silent: [String] = []
  /// Members that died and have not returned.
  package var dead: [String] = []
  var crashLoops: [(name: String, crashes: Int)] = []
  /// The number of declared workers that died. They are not among `dead`.
  package var deadWorkers = 0
  /// Members whose policy, quorum or lease differs from the cluster's.
  package var otherRules: [String] = []
  /// Why the settings that this member would read at its next start are invalid.
  package var settingsFailure: String?
  /// The number of members that could coordinate; nil if it is not known.
  package var candidates: Int?
  /// The dead members that still run, each with what it differs in from this one, such as `key`.
  package var mismatches: [String: String] = [:]
  package var links = Links()
  /// Zones without a living member, in which at least two members died. And the number of dead members besides `dead`,
  /// whose tombstones were dropped.
  package var massFailure: (zones: [String], forgotten: Int) = ([], 0)
  var regions = RegionHealthInputs()
  var application = ApplicationHealthInputs()
  var impairments = ImpairmentHealthInputs()
  /// Findings about the pools of roles that have no healthy member.
  var poolFindings: [ClusterHealth.Finding] = []
  package var quorum: VoterCount?
  /// The number of servers that must have joined before any of them votes, those that have, and the founder if it is
  /// dead; nil once there are voters.
  package var awaitedVoters: (count: Int, joined: Int, deadFounder: String?)?
  package var mayAnybodyCoordinate = true
  package var hasCoordinator = true
  /// Whether there has been no coordinator for several seconds, so that owners lose their permission to answer.
  package var isVacancyLong = false
  var layers = LayerReports()
  /// Findings about identities: the causes of other findings, and warnings about the future.
  var identities: (causes: [ClusterHealth.Finding], warnings: [ClusterHealth.Finding]) = ([], [])

  package init(name: String) { self.name = name }

  private typealias Finding = ClusterHealth.Finding

  // MARK: Finding problems in the facts

  var ownFindings: [ClusterHealth.Finding] {
    guard !isDeparting else {
      return [
        Finding(
          level: .failing, cause: "\(name) is leaving its cluster, or has stopped.",
          effect: "It no longer follows the cluster's health.", remedy: "Ask another member.")
      ]
    }
    var findings: [Finding] = []
    if links.isOutnumbered {
      findings.append(
        Finding(
          level: .failing, cause: "Most seeds of \(name) belong to another cluster with the same name and key.",
          effect: "It is not ready, and neither votes nor coordinates.",
          remedy: "To move it there, stop it and run \"shoal detach\". Otherwise correct its seeds."))
    }
    if let joinFailure {
      findings.append(
        Finding(
          level: .failing, cause: "\(name) has not joined its cluster yet: \(joinFailure).",
          effect: "It has no member list.",
          remedy: "It keeps retrying. Fix that cause, or add a seed with \"shoal join\"."
            + (quorum?.isRemembered == true ? " If all other members are gone for good, run \"shoal recover\"." : "")))
    }
    if isIsolated {
      findings.append(
        Finding(
          level: .failing, cause: "\(name) is isolated: it cannot reach any other member.",
          effect: "Its member list is doubtful, and may be stale.",
          remedy: "Check its network. If that works, all other members are down: start them."
            + (quorum == nil ? "" : " \(VoterCount.recoveryHint)")))
    }
    if links.isHeldDead {
      findings.append(
        Finding(
          level: .failing, cause: "Other members declared \(name) dead after it lost its network several times.",
          effect: "It gets no requests and owns no keys.",
          remedy: "It rejoins by itself once its connection has been stable for a while (detection.returnProof)."))
    }
    if let settingsFailure {
      findings.append(
        Finding(
          level: .degraded, cause: "The settings of \(name) are invalid: \(settingsFailure).",
          effect: "It runs with the previous ones, but would not start again.",
          remedy: "Correct them, and run \"shoal reload\"."))
    }
    findings += impairments.ownFindings(at: name)
    if let diskFailure {
      findings.append(
        Finding(
          level: .degraded, cause: "\(name) cannot write to its disk: \(diskFailure).",
          effect: "Other members take over its leadership and keys if they can.",
          remedy: "Free disk space, or repair the disk."))
    }
    return findings
  }

  private var firstElectionFinding: ClusterHealth.Finding? {
    if let founder = awaitedVoters?.deadFounder {
      return Finding(
        level: .failing, cause: "\(founder) failed or became unreachable before it bootstrapped the quorum.",
        effect: "There is no coordinator.",
        remedy: "Start it again, or run \"shoal evict \(founder)\" if it is gone for good.")
    }
    if let (count, joined, _) = awaitedVoters, joined < count {
      return Finding(
        level: .failing,
        cause: "\(joined) of \(count) expected \(joined == living ? "members" : "servers") have started.",
        effect: joined == living
          ? "No coordinator is elected until all \(count) have joined." : "There is no coordinator.",
        remedy: "Start the others.")
    }
    return nil
  }

  var voterFindings: [ClusterHealth.Finding] {
    if let firstElectionFinding { return [firstElectionFinding] }
    let doubt =
      links.isDeathDoubted || links.isSilenceDoubted
      ? "But first check the network of \(name): no \(links.witness) confirms this, so its list is doubtful." : nil
    return quorum?.findings(hasStores: layers.storeMargin != nil, doubt: doubt) ?? []
  }

  var rulesFinding: ClusterHealth.Finding? {
    guard !otherRules.isEmpty else { return nil }
    return Finding(
      level: .degraded,
      cause: "The role, quorum, policy or lease of \(Self.list(otherRules)) differs from the cluster's.",
      effect: "The cluster keeps its own, and members that differ do not coordinate.",
      remedy: Self.settingsRemedy)
  }

  static let settingsRemedy =
    "Restart them with the cluster's settings, or finish the rolling restart that changes those."

  var foreignFinding: ClusterHealth.Finding? {
    guard !links.foreign.isEmpty, joinFailure == nil else { return nil }
    return Finding(
      level: .degraded,
      cause: "\(name) was contacted by another cluster with the same name and key, at \(Self.list(links.foreign)).",
      effect: "The two reject each other, and share no members, entries or locks.",
      remedy: "Correct the seeds that lead from one to the other. To move an agent, stop it and run \"shoal detach\".")
  }

  var coordinatorFinding: ClusterHealth.Finding? {
    guard !hasCoordinator, voterFindings.allSatisfy({ $0.level < .failing }) else { return nil }
    let stopsStores = isVacancyLong && quorum != nil && layers.storeMargin != nil
    let level: ClusterHealth.Level = stopsStores ? .failing : .degraded
    let effect = stopsStores ? "Stores are unavailable." : "The coordinator's jobs are paused."
    guard mayAnybodyCoordinate else {
      return Finding(
        level: level, cause: "No member can become coordinator: all are drained, observers or not eligible.",
        effect: effect, remedy: "Run \"shoal undrain\" at one of them.")
    }
    return Finding(
      level: level, cause: "There is no coordinator.", effect: effect,
      remedy: isVacancyLong
        ? "Run \"shoal coordinator\"."
        : "An election takes a second or two. If this persists, run \"shoal coordinator\".")
  }

  var memberFindings: [ClusterHealth.Finding] {
    var findings: [Finding] = []
    if !silent.isEmpty {
      findings.append(
        Finding(
          level: .degraded, cause: "\(Self.list(silent)) \(silent.count == 1 ? "is" : "are") not responding.",
          effect: "Calls to \(silent.count == 1 ? "it" : "them") are delayed."
            + (links.isSilenceDoubted ? " No \(links.witness) confirms this, so the member list is doubtful." : ""),
          remedy: "Run \"shoal why \(silent[0])\"."))
    }
    if !links.broken.isEmpty || !links.brokenEnds.isEmpty { findings.append(linkFinding) }
    findings += impairments.memberFindings(at: name)
    for difference in Set(mismatches.values).sorted() {
      let names = mismatches.filter { $0.value == difference }.keys.sorted()
      findings.append(
        Finding(
          level: .degraded,
          cause:
            "\(Self.list(names)) \(names.count == 1 ? "runs" : "run") with a different \(difference) than \(name).",
          effect: "Each side sees the other as dead.",
          remedy: "Give both sides the same \(difference), and restart the side that you have changed."))
    }
    let dead = dead.filter { mismatches[$0] == nil }
    if links.isDeathDoubted, !dead.isEmpty {
      findings.append(
        Finding(
          level: .degraded,
          cause: "\(Self.list(dead, further: massFailure.forgotten)) died, but no \(links.witness) confirms this.",
          effect: "The member list is doubtful: a firewall or a broken link at \(name) looks the same.",
          remedy: "Run \"shoal status\" on \(dead[0]). If it runs, check the network between the two. "
            + "Otherwise restart it."))
    } else if !massFailure.zones.isEmpty, !dead.isEmpty {
      findings.append(
        Finding(
          level: .degraded,
          cause:
            "All members of zone \(Self.list(massFailure.zones)) are dead: \(Self.list(dead, further: massFailure.forgotten)).",
          effect: "They may still be running behind a network partition.",
          remedy: "Check the network between the zones. If that works, restart them, "
            + "or run \"shoal evict NAME\" for each that is gone for good."))
    } else if !dead.isEmpty {
      findings.append(
        Finding(
          level: .degraded, cause: "\(Self.list(dead, further: massFailure.forgotten)) died.",
          effect: "\(living) \(living == 1 ? "member remains" : "members remain").",
          remedy:
            "\"shoal why \(dead[0])\" shows the evidence. Restart it, or run \"shoal evict \(dead[0])\" if it is gone for good."
        )
      )
    }
    return findings
  }

  private var linkFinding: ClusterHealth.Finding {
    let cause =
      switch (links.broken.count, links.brokenEnds.count) {
      case (1, _): "The link between \(name) and \(links.broken[0]) is broken."
      case (2..., _): "The links between \(name) and \(Self.list(links.broken)) are broken."
      case (_, 2): "The link between \(links.brokenEnds[0]) and \(links.brokenEnds[1]) is broken."
      default: "Links of \(Self.list(links.brokenEnds)) are broken; \"shoal status\" there names the other ends."
      }
    return Finding(
      level: .degraded, cause: cause, effect: "Other members relay their messages.",
      remedy: "Check the network and the firewalls between them.")
  }

  private var replicaRemark: String {
    guard layers.storeMargin != nil, !layers.workersWithReplicas.isEmpty else { return "" }
    return " Workers hold replicas: \(Self.list(layers.workersWithReplicas)). Drain them before you remove them."
  }

  var praise: String {
    let seats = quorum.map { ", \($0.size) of \($0.size) voters are up" } ?? ""
    let workers = deadWorkers == 0 ? "" : " \(deadWorkers) \(deadWorkers == 1 ? "worker has" : "workers have") died."
    let margin = toleratedFailures.map { " The cluster tolerates \(VoterCount.failures($0))." } ?? ""
    return (living == 1 ? "1 member is alive" : "\(deadWorkers == 0 ? "All " : "")\(living) members are alive")
      + "\(seats)\(layers.praise).\(workers)\(replicaRemark)\(impairments.remark)\(warningSigns)\(margin)"
  }

  /// Sentences about trouble that the cluster copes with, so that it stays healthy.
  private var warningSigns: String {
    var signs = crashLoops.prefix(5).map { " \($0.name) has crashed \($0.crashes) times in the last 5 minutes." }
    if !links.onlyOverTCP.isEmpty {
      signs.append(" Only TCP reaches \(Self.list(links.onlyOverTCP)); check the firewall for UDP.")
    }
    if !links.onlyThroughOthers.isEmpty {
      let names = Self.list(links.onlyThroughOthers)
      signs.append(" \(name) reaches \(names) only through other members; check the firewalls between them.")
    }
    return signs.joined()
  }

  /// How many members of any kind may fail at once; nil without a quorum and stores. A majority of the voters with
  /// placement, a replica of each key, and a member that may coordinate must remain.
  private var toleratedFailures: Int? {
    guard let margin = [quorum?.margin, layers.storeMargin].compactMap(\.self).min() else { return nil }
    return max(0, min(margin, (candidates ?? .max) - 1))
  }

  /// Returns the first five names, and the number of others.
  static func list(_ names: [String], further: Int = 0) -> String {
    let unnamed = max(0, names.count - 5) + further
    let rest = unnamed > 0 ? " and \(unnamed) more" : ""
    return names.prefix(5).joined(separator: ", ") + rest
  }
}
