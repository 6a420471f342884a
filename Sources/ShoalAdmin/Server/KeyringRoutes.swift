#if Tools
import Hummingbird
import NIOCore
import Shoal

/// Serves requests that show or change the encryption keys of a running cluster.
struct KeyringRoutes: Sendable {
  let mesh: Mesh

  /// Longest body, in bytes: far more than a key takes. A longer one is refused.
  private static let bodyLimit = 4_096

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/keys") { request, _ in
      try QueryParameters(of: request)
      return try await answer { () async throws(MeshError) in try await mesh.checkKeys() }
    }
    router.post("v1/keys") { request, _ in
      try QueryParameters(of: request)
      let key: ClusterKey
      do {
        key = try ClusterKey(base64: String(buffer: try await request.body.collect(upTo: Self.bodyLimit)))
      } catch let error as KeyError {
        throw AdminFailure(.invalid, "This is not a cluster key: \(error).")
      } catch {
        throw AdminFailure(.invalid, "This is not a cluster key: it is truncated, or is too long.")
      }
      return try await answer { () async throws(MeshError) in try await mesh.installKey(key) }
    }
    router.post("v1/keys/:id/use") { request, context in
      let id = try id(of: request, context)
      return try await answer { () async throws(MeshError) in try await mesh.useKey(id) }
    }
    router.post("v1/keys/:id/remove") { request, context in
      let id = try id(of: request, context)
      return try await answer { () async throws(MeshError) in try await mesh.removeKey(id) }
    }
  }

  private func id(of request: Request, _ context: BasicRequestContext) throws -> ClusterKey.ID {
    try QueryParameters(of: request)
    let text = try context.parameters.require("id")
    guard let id = ClusterKey.ID(text) else {
      throw AdminFailure(.invalid, "\(text.debugDescription) is not a key ID; \"shoal keys list\" shows them.")
    }
    return id
  }

  private func answer(_ body: () async throws(MeshError) -> KeyStatus) async throws -> Response {
    try mesh.requireJoined()
    do {
      return try AdminRoutes.answer(KeysReport(try await body(), mesh))
    } catch let error as MeshError {
      throw AdminFailure(.refused, "\(error).")
    }
  }
}
#endif
