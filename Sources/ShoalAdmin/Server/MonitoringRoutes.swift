#if Tools
import Foundation
import Hummingbird
import Shoal
import ShoalCore

/// Routes for monitoring systems and orchestrators.
package enum MonitoringRoutes {
  /// Routes that never need a token, not even beyond loopback. Probes say only yes, or no with a reason, and the page
  /// asks for the token itself.
  static let open = ["/", "/live", "/ready", "/safe"]
  /// The paths of the address for metrics and probes.
  static let paths = ["/metrics", "/live", "/ready", "/safe"]

  static func metrics(of mesh: Mesh, tls: WatchedFiles<AdminTLS.Served>?) -> Response {
    let text = PrometheusText.text(mesh.metrics + certificate(tls), mesh.histograms)
    return Response(
      status: .ok, headers: [.contentType: "text/plain; version=0.0.4; charset=utf-8", .cacheControl: "no-store"],
      body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
  }

  static func add(to router: Router<BasicRequestContext>, for mesh: Mesh, tls: WatchedFiles<AdminTLS.Served>?) {
    router.get("metrics") { _, _ in metrics(of: mesh, tls: tls) }
    router.get("v1/health") { request, _ in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(HealthReport(await mesh.askedHealth(), pools: mesh.rolePools))
    }
    router.get("live") { _, _ in try answer(await mesh.deadness()) }
    router.get("ready") { _, _ in try answer(mesh.unreadiness) }
    router.get("safe") { request, _ in
      guard let name = try QueryParameters(of: request, texts: ["member"]).text("member") else {
        if let risk = await risk(in: mesh) { return try answer(risk) }
        switch await mesh.askForPartitions() {
        case .told(let keys) where keys.isAtRisk: return try answer(PartitionFacts.risk)
        case .unanswered:
          return try answer("this agent runs without placement, and no agent with placement responded")
        case .told, nil: return try answer(nil)
        }
      }
      return try answer(await mesh.restartRisk(of: try mesh.livingMember(name)))
    }
  }

  private static func certificate(_ tls: WatchedFiles<AdminTLS.Served>?) -> [MeshMetric] {
    tls.map { served in
      [
        MeshMetric(
          "admin_certificate_end_timestamp_seconds", .gauge,
          "Expiry time of the HTTP API's certificate, in seconds since 1970.",
          served.current.endsAt.timeIntervalSince1970)
      ]
    } ?? []
  }

  private static func answer(_ reason: String?) throws -> Response {
    guard let reason else { return try AdminRoutes.answer(["status": "ok"]) }
    return try AdminRoutes.answer(ErrorReport(error: reason), status: .serviceUnavailable)
  }

  /// Why the next member should not be restarted yet; nil when a restart is safe.
  private static func risk(in mesh: Mesh) async -> String? {
    // A failing service beside an agent must not hold up the restart that mends it.
    let isHindered =
      !mesh.myself.impairments.isDisjoint(with: .ofMachine) || !mesh.myself.record.condition.checksOtherProcess
    if let reason = isHindered ? mesh.unreadiness : mesh.absence { return reason }
    if mesh.isHeldDead { return "other members declared it dead after it lost its network several times" }
    if let failure = mesh.stateFailure { return "its state cannot be written to disk: \(failure)" }
    if let failure = mesh.startFailure { return "this agent would not start again: \(failure)" }
    if let suspect = mesh.members.first(where: \.isSilent) {
      return "\(suspect.name) is not responding"
    }
    if let voters = mesh.voterCount(), let risk = voters.risk(ofLosing: nil) {
      guard !voters.missing.isEmpty, voters.withoutPlacement.isEmpty else { return risk }
      let effect = voters.canElect ? "one more failure loses the quorum" : "the quorum is lost"
      let missing = voters.missing.joined(separator: ", ")
      return "only \(voters.present) of \(voters.size) voters are present, so \(effect); missing: \(missing)"
    }
    if let name = RestartRisks.lastCandidate(in: mesh) { return RestartRisks.lastCandidateRisk(name) }
    if let risk = mesh.rolloutRisk { return risk }
    return await RestartRisks.commonRisk(in: mesh)
  }
}
#endif
