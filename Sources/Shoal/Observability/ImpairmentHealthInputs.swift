import ShoalCore

/// What a member knows about impaired members, for the health of its cluster.
struct ImpairmentHealthInputs: Sendable {
  private var own: Impairments = []
  /// The error of this member's latest failed health check.
  private var lastFailure: String?
  /// The names of the impaired members, for each impairment.
  private var names: [Impairments: [String]] = [:]
  private var shared: Impairments = []
  private var drained: [String] = []
  /// Whether most members lose many packets, so that none of them takes itself for impaired.
  private var isLossShared = false

  init() {}

  init(of living: [Member], at me: Member, lastFailure: String?) {
    (own, self.lastFailure, shared) = (me.impairments, lastFailure, .shared(by: living.lazy.map(\.record)))
    for member in living {
      let impairments = member.impairments
      for (one, _) in Impairments.named where impairments.contains(one) { names[one, default: []].append(member.name) }
    }
    drained = living.filter(\.isDrained).map(\.name)
    names[.tcp] = living.filter(\.lacksStreams).map(\.name)
    // Earlier releases show their packet loss by two flags.
    names[.packetLoss] =
      living.filter { $0.losesPackets && $0.record.predatesRoles && $0.isDrained }.map(\.name)
      + names[.packetLoss, default: []]
    isLossShared = 2 * living.count(where: \.losesPackets) > living.count
  }

  private func list(_ impairment: Impairments) -> String { ClusterHealthInputs.list(names[impairment] ?? []) }

  /// Sentences for the summary of a healthy cluster. Drains and a few unhealthy services do not degrade the cluster.
  var remark: String {
    (names[.service] == nil ? "" : " The service is unhealthy at \(list(.service)).")
      + (names[.starting] == nil ? "" : " The service is starting at \(list(.starting)).")
      + (drained.isEmpty ? "" : " \(ClusterHealthInputs.list(drained)) \(drained.count == 1 ? "is" : "are") drained.")
  }

  /// Findings about services, and about causes that hit most members.
  func ownFindings(at name: String) -> [ClusterHealth.Finding] {
    var findings: [ClusterHealth.Finding] = []
    func suspect(_ cause: String, _ remedy: String) {
      let effect =
        "A shared dependency has probably failed. All members get calls if too few are healthy."
      findings.append(.init(level: .degraded, cause: cause, effect: effect, remedy: remedy))
    }
    if shared.contains(.service), let first = names[.service]?.first {
      let failing = ClusterHealthInputs.list((names[.service, default: []] + names[.starting, default: []]).sorted())
      suspect(
        "Most members fail their health check: \(failing).",
        "Check what their services have in common, such as a database. \"shoal why \(first)\" shows the error.")
    }
    if shared.contains(.disk) {
      suspect("Most members cannot write to their disks: \(list(.disk)).", "Check the storage that they share.")
    }
    if shared.contains(.tcp) {
      suspect(
        "TCP is failing on \(list(.tcp)), although UDP works.", "Check the firewall or the sidecars that they share.")
    }
    if isLossShared { suspect("Most members lose many packets.", "Check the switches and the load of their network.") }
    if own.contains(.service) {
      findings.append(
        .init(
          level: .degraded, cause: "The service at \(name) is unhealthy: \(lastFailure ?? "its check fails").",
          effect: "While enough members are healthy, they take over its requests and its leadership.",
          remedy: "Check that service."))
    }
    if own.contains(.starting) {
      findings.append(
        .init(
          level: .degraded,
          cause: "The service at \(name) has not passed its health check yet\(lastFailure.map { ": \($0)" } ?? "").",
          effect: "It gets no requests.", remedy: "Wait for that service, or check it."))
    }
    return findings
  }

  /// Findings about the disks and networks of single members.
  func memberFindings(at name: String) -> [ClusterHealth.Finding] {
    let disks = names[.disk, default: []].filter { $0 != name }
    let all: [(Impairments, [String], cause: String, effect: String, remedy: String)] = [
      (
        .disk, disks, "The disk is failing on \(ClusterHealthInputs.list(disks)).",
        "Other members take over the work if they can.", "Free disk space, or repair the disk there."
      ),
      (
        .tcp, names[.tcp] ?? [], "TCP is failing on \(list(.tcp)), although UDP works.",
        "No message arrives there, so other members take over the work if they can.",
        "Check the firewall, the sidecar and the limit of open files there."
      ),
      (
        .packetLoss, names[.packetLoss] ?? [], "Heavy packet loss on \(list(.packetLoss)).",
        "Other members get the work until the loss has ended.",
        "Check the network card, the cable and the switch port there."
      ),
    ]
    return all.filter { !shared.contains($0.0) && !$0.1.isEmpty }.map {
      .init(level: .degraded, cause: $0.cause, effect: $0.effect, remedy: $0.remedy)
    }
  }
}
