#if Tools
import HTTPTypes
import Hummingbird

/// Routes for cluster locks.
struct LockRoutes: Sendable {
  let locks: LockAPIService

  func add(to router: Router<BasicRequestContext>) {
    let path: RouterPath = "v1/locks/:name"
    router.put(path) { request, context in
      let parameters = try QueryParameters(of: request, texts: ["lease", "wait", "token"])
      let lease = try parameters.seconds("lease", in: LockAPIService.leases)
      let wait = try parameters.seconds("wait", in: 0...ClientAPIService.longestWait) ?? .zero
      let name = try AdminRoutes.name(in: context)
      if let token = try parameters.token {
        return try AdminRoutes.answer(try await locks.prolong(name, token, by: lease))
      }
      guard wait > .zero else { return try AdminRoutes.answer(try await locks.take(name, for: lease, waiting: wait)) }
      return try AdminRoutes.answer(
        try await ClientConnection.whileOpen {
          try await locks.take(name, for: lease, waiting: wait)
        })
    }
    router.delete(path) { request, context in
      let parameters = try QueryParameters(of: request, texts: ["token"])
      let name = try AdminRoutes.name(in: context)
      guard let token = try parameters.token else {
        throw AdminFailure(.invalid, "Give the fencing token that came with the lock, as in token=7.")
      }
      try await locks.release(name, token)
      return Response(status: .noContent)
    }
  }
}
#endif
