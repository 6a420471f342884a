#if Tools
import Hummingbird
import Shoal

/// Routes for jobs that are due later.
struct JobRoutes: Sendable {
  let jobs: JobAPIService

  func add(to router: Router<BasicRequestContext>) {
    let path: RouterPath = "v1/jobs/:scheduler/:id"
    router.put(path) { request, context in
      let parameters = try QueryParameters(of: request, texts: ["after", "every"])
      let delay = try parameters.seconds("after", in: 0...JobAPIService.longestDelay) ?? .zero
      let interval = try parameters.seconds("every", in: 1...JobAPIService.longestDelay)
      let (list, id) = try place(in: context)
      guard let body = try? await request.body.collect(upTo: ByteStore.valueLimit) else {
        throw AdminFailure(.tooLong, "The job \(id) is longer than \(ByteStore.valueLimit) bytes.")
      }
      try await jobs.plan(id, of: list, Array(body.readableBytesView), after: delay, every: interval)
      return Response(status: .noContent)
    }
    router.delete(path) { request, context in
      try QueryParameters(of: request)
      let (list, id) = try place(in: context)
      try await jobs.cancel(id, of: list)
      return Response(status: .noContent)
    }
    router.post("v1/jobs/:scheduler/take") { request, context in
      let parameters = try QueryParameters(of: request, texts: ["lease", "wait"])
      let lease = try parameters.seconds("lease", in: JobAPIService.leases)
      let wait = try parameters.seconds("wait", in: 0...ClientAPIService.longestWait) ?? .zero
      let list = try AdminRoutes.text("scheduler", in: context)
      let taken = try await ClientConnection.whileOpen {
        try await jobs.take(of: list, for: lease, waiting: wait)
      }
      return try taken.map { AdminRoutes.answer(json: try $0.json) } ?? Response(status: .noContent)
    }
    router.post("v1/jobs/:scheduler/:id/done") { request, context in
      let token = try token(in: QueryParameters(of: request, texts: ["token"]))
      let (list, id) = try place(in: context)
      try await jobs.finish(id, of: list, token)
      return Response(status: .noContent)
    }
    router.post("v1/jobs/:scheduler/:id/renew") { request, context in
      let parameters = try QueryParameters(of: request, texts: ["token", "lease"])
      let (token, lease) = (try token(in: parameters), try parameters.seconds("lease", in: JobAPIService.leases))
      let (list, id) = try place(in: context)
      return try AdminRoutes.answer(["token": try await jobs.renew(id, of: list, token, for: lease)])
    }
  }

  private func token(in parameters: QueryParameters) throws -> UInt64 {
    guard let token = try parameters.token else {
      throw AdminFailure(.invalid, "Give the fencing token that came with the job, as in token=7.")
    }
    return token
  }

  private func place(in context: BasicRequestContext) throws -> (list: String, id: String) {
    (try AdminRoutes.text("scheduler", in: context), try AdminRoutes.text("id", in: context))
  }
}
#endif
