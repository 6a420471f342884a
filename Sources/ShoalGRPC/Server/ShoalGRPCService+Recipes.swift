#if Tools
import GRPCCore
import ShoalAdmin
import ShoalRecipes
import SwiftProtobuf

/// Calls for locks, limits and jobs.
extension ShoalGRPCService {
  private static let waits = 0...ClientAPIService.longestWait

  func acquireLock(
    request: ServerRequest<Calls.AcquireLock.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.AcquireLock.Output> {
    let (locks, name) = (try admin.calls.locks, request.message.name)
    let lease = try seconds(request.message.leaseSeconds, in: LockAPIService.leases, "lease_seconds")
    let wait = try seconds(request.message.waitSeconds, in: Self.waits, "wait_seconds") ?? .zero
    let lock = try await obeyingClient { try await locks.take(name, for: lease, waiting: wait) }
    return ServerResponse(message: Shoal_V1_Lock(lock))
  }

  func renewLock(
    request: ServerRequest<Calls.RenewLock.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.RenewLock.Output> {
    let lease = try seconds(request.message.leaseSeconds, in: LockAPIService.leases, "lease_seconds")
    let lock = try await admin.calls.locks.prolong(request.message.name, request.message.token, by: lease)
    return ServerResponse(message: Shoal_V1_Lock(lock))
  }

  func releaseLock(
    request: ServerRequest<Calls.ReleaseLock.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.ReleaseLock.Output> {
    try await admin.calls.locks.release(request.message.name, request.message.token)
    return ServerResponse(message: .init())
  }

  func takeLimit(
    request: ServerRequest<Calls.TakeLimit.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.TakeLimit.Output> {
    let use = request.message
    guard use.limit > 0, let span = try seconds(use.perSeconds, in: RateLimitAPIService.spans, "per_seconds") else {
      throw RPCError(code: .invalidArgument, message: "Give limit and per_seconds, each above 0.")
    }
    let algorithm: RateLimiter.Algorithm =
      switch use.algorithm {
      case .unspecified, .tokenBucket: .tokenBucket
      case .slidingWindow: .slidingWindow
      case .UNRECOGNIZED(let number):
        throw RPCError(code: .invalidArgument, message: "algorithm is \(number), which this agent does not know.")
      }
    let report = try await admin.calls.limits.take(
      use.name, key: use.key, limit: Int(clamping: use.limit), per: span, algorithm: algorithm)
    return ServerResponse(
      message: .with { ($0.allowed, $0.retryAfterSeconds) = (report.allowed, report.retryAfter ?? 0) })
  }

  func planJob(
    request: ServerRequest<Calls.PlanJob.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.PlanJob.Output> {
    let job = request.message
    let delay = try seconds(job.afterSeconds, in: 0...JobAPIService.longestDelay, "after_seconds") ?? .zero
    let interval = try seconds(job.everySeconds, in: 1...JobAPIService.longestDelay, "every_seconds")
    try await admin.calls.jobs.plan(job.id, of: job.scheduler, Array(job.json.utf8), after: delay, every: interval)
    return ServerResponse(message: .init())
  }

  func forgetJob(
    request: ServerRequest<Calls.ForgetJob.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.ForgetJob.Output> {
    try await admin.calls.jobs.cancel(request.message.id, of: request.message.scheduler)
    return ServerResponse(message: .init())
  }

  func takeJob(
    request: ServerRequest<Calls.TakeJob.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.TakeJob.Output> {
    let (jobs, list) = (try admin.calls.jobs, request.message.scheduler)
    let lease = try seconds(request.message.leaseSeconds, in: JobAPIService.leases, "lease_seconds")
    let wait = try seconds(request.message.waitSeconds, in: Self.waits, "wait_seconds") ?? .zero
    var answer = Calls.TakeJob.Output()
    if let taken = try await obeyingClient({ try await jobs.take(of: list, for: lease, waiting: wait) }) {
      answer.job.id = taken.id
      answer.job.json = String(decoding: taken.job.bytes, as: UTF8.self)
      answer.job.token = taken.token
    }
    return ServerResponse(message: answer)
  }

  func finishJob(
    request: ServerRequest<Calls.FinishJob.Input>, context: ServerContext
  ) async throws -> ServerResponse<Calls.FinishJob.Output> {
    let job = request.message
    try await admin.calls.jobs.finish(job.id, of: job.scheduler, job.token)
    return ServerResponse(message: .init())
  }
}

extension Shoal_V1_Lock {
  fileprivate init(_ report: LockReport) {
    self.init()
    (token, secondsLeft) = (report.token, report.timeLeft)
  }
}
#endif
