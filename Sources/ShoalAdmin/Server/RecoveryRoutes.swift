#if Tools
import Hummingbird
import Shoal

/// Routes for operators who have lost members for good. They also work at an agent that has not joined its cluster.
struct RecoveryRoutes: Sendable {
  let mesh: Mesh

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/recovery") { request, _ in try await recover(request) {} }
    router.post("v1/recovery/acknowledge") { request, _ in
      try await recover(request) { () async throws(MeshError) in
        if mesh.placement.isEnabled { try await mesh.placement.acknowledgeLosses() }
      }
    }
    router.post("v1/recovery/accept-data-loss") { request, _ in
      try await recover(request) { () async throws(MeshError) in try await mesh.acceptDataLoss() }
    }
  }

  /// Carries out an operator's request, and answers with what the cluster has lost or waits for afterwards.
  private func recover(_ request: Request, _ body: () async throws(MeshError) -> Void) async throws -> Response {
    try QueryParameters(of: request)
    if !mesh.mayFoundAgain { try mesh.requireJoined() }
    if !mesh.mayFoundAgain, mesh.lostVoters == nil, let other = mesh.otherMemberWithPlacement {
      throw AdminFailure(
        .notFound, "Key placement is disabled on this agent; ask an agent with --copies, such as \(other).")
    }
    do { try await body() } catch { throw AdminFailure(.refused, "\(error).") }
    return try AdminRoutes.answer(await RecoveryReport(mesh))
  }
}

extension Mesh {
  /// The name of a member that runs placement, if this member does not.
  var otherMemberWithPlacement: String? { placement.isEnabled ? nil : members.first { $0.runsPlacement }?.name }
}
#endif
