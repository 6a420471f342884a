#if Tools
import HTTPTypes
import Hummingbird

/// Routes for cluster locks.
struct LockRoutes: Sendable {
  let locks: LockAPIService

  func add(to router: Router<BasicRequestContext>) {
    router.get("v1/locks") { request, _ in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(try await locks.list())
    }
    let path: RouterPath = "v1/locks/:name"
    router.get(path) { request, context in
      try QueryParameters(of: request)
      return try AdminRoutes.answer(try await locks.status(of: try AdminRoutes.name(in: context)))
    }
    router.put(path) { request, context in
      let parameters = try QueryParameters(of: request, texts: ["lease", "wait", "token"])
      let lease = try parameters.seconds("lease", in: LockAPIService.leases)
      let wait = try parameters.seconds("wait", in: 0...ClientAPIService.longestWait) ?? .zero
      let name = try AdminRoutes.name(in: context)
      if let token = try parameters.token {
        return try AdminRoutes.answer(try await locks.prolong(name, token, by: lease))
      }
      // This is a header, because agents of 0.5 refuse unknown parameters.
      let holder = HTTPField.Name("Shoal-Holder").flatMap { request.headers[$0] }
      guard wait > .zero else {
        return try AdminRoutes.answer(try await locks.take(name, for: lease, waiting: wait, as: holder))
      }
      return try AdminRoutes.answer(
        try await ClientConnection.whileOpen {
          try await locks.take(name, for: lease, waiting: wait, as: holder)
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
