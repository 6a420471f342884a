#if Tools
import Hummingbird
import NIOCore
import Shoal

/// Serves requests about the identities of members, and about bans.
struct IdentityRoutes: Sendable {
  let mesh: Mesh

  /// Longest body, in bytes: far more than a signed ban takes. A longer one is refused.
  private static let bodyLimit = 4_096

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/identities") { request, _ in
      try QueryParameters(of: request)
      return try await answer { CertificateModeReport(try await mesh.checkIdentities(), mesh) }
    }
    router.post("v1/identities/require") { request, _ in
      try QueryParameters(of: request)
      return try await answer { CertificateModeReport(try await mesh.requireIdentities(), mesh) }
    }
    router.post("v1/identities/accept") { request, _ in
      try QueryParameters(of: request)
      return try await answer { CertificateModeReport(try await mesh.acceptIdentities(), mesh) }
    }
    router.get("v1/bans") { request, _ in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(BansReport(mesh))
    }
    router.post("v1/bans") { request, _ in
      try QueryParameters(of: request)
      guard let body = try? await request.body.collect(upTo: Self.bodyLimit) else {
        throw AdminFailure(.invalid, "This is not a signed ban: it is truncated, or is too long.")
      }
      return try await answer { BansReport(mesh, unconfirmed: try await mesh.apply(signedBan: String(buffer: body))) }
    }
    router.post("v1/members/:name/ban") { request, context in
      try QueryParameters(of: request)
      let name = try AdminRoutes.name(in: context)
      let member = mesh.latestMember(named: name)
      return try await answer { BansReport(mesh, unconfirmed: try await mesh.ban(member?.name ?? name)) }
    }
    router.post("v1/members/:name/unban") { request, context in
      let onlyNew = try QueryParameters(of: request, flags: ["onlyNew"]).flag("onlyNew")
      guard (try? await request.body.collect(upTo: 0)) != nil else {
        throw AdminFailure(.invalid, "This request takes no body; write ?onlyNew=true to keep old certificates banned.")
      }
      let name = try AdminRoutes.name(in: context)
      return try await answer {
        BansReport(mesh, unconfirmed: try await mesh.unban(name, onlyNewCertificates: onlyNew))
      }
    }
  }

  private func answer(_ report: () async throws -> some Encodable & Sendable) async throws -> Response {
    try mesh.requireJoined()
    do { return try AdminRoutes.answer(try await report()) } catch let error as MeshError {
      throw AdminFailure(error.code == .invalidConfiguration ? .invalid : .refused, "\(error).")
    }
  }
}
#endif
