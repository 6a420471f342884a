import Shoal
import Synchronization

extension MeshActorSystem {
  /// Runs `body` with other limits for its calls to actors. The limits do not apply to calls that the called actors
  /// make.
  ///
  /// ```swift
  /// try await actors.withCalls(timeout: .seconds(1)) { try await cart.add(item) }
  /// ```
  /// - Parameters:
  ///   - timeout: how long each call may take, with its repetitions. Default 10 s. The limit also applies to methods
  ///     that run in the caller's own process, for which calls outside of `body` wait without a limit.
  ///   - mayRunTwice: whether calls are repeated even when the method may have run. Default false.
  public func withCalls<Result>(
    timeout: Duration = defaultTimeout, mayRunTwice: Bool = false, _ body: () async throws -> Result
  ) async rethrows -> Result {
    try await CallLimits.$current.withValue(CallLimits(timeout: timeout, mayRunTwice: mayRunTwice), operation: body)
  }

  /// Calls a method of an actor, and returns the outcome.
  func call(_ identity: ActorIdentity, _ method: String, _ invocation: ActorInvocation) async -> CallOutcome {
    guard let observer else { return await repeating(identity, method, invocation) }
    return await observer.observe(identity.type, method) { await repeating(identity, method, invocation) }
  }

  /// Makes a call, and repeats it until the timeout if its method has certainly not run, or may run twice.
  private func repeating(
    _ identity: ActorIdentity, _ method: String, _ invocation: ActorInvocation
  ) async -> CallOutcome {
    let limits = CallLimits.current
    var attempts = Attempts(timeout: limits?.timeout ?? Self.defaultTimeout, clock: clock)
    var mayHaveRun = false
    while true {
      let outcome = await attempt(identity, method, invocation, until: attempts.end)
      guard case .failed(let error) = outcome else {
        CallContext.current?.noteEffect()
        return outcome
      }
      if case .client(let client) = reach { client.placement.forget() }
      mayHaveRun = mayHaveRun || error.mayHaveRun
      let isRepeated = error.mayPass || error.code == .lost && limits?.mayRunTwice == true
      guard isRepeated, outage.withLock({ $0 }) == nil, await attempts.next() else {
        if mayHaveRun { CallContext.current?.noteEffect() }
        return .failed(ActorCallError(error.code, error.message, mayHaveRun: mayHaveRun))
      }
    }
  }

  private func attempt(
    _ identity: ActorIdentity, _ method: String, _ invocation: ActorInvocation, until end: MeshClock.Instant
  ) async -> CallOutcome {
    let process: NodeID
    if let node = identity.node {
      process = node
    } else if let outage = outage.withLock({ $0 }) {
      return .failed(outage)
    } else if let owner = await owner(of: identity.key) {
      process = owner
    } else {
      return .failed(ActorCallError(.unavailable, "no member owns the key of \(identity) now"))
    }
    guard process == id else { return await send(identity, method, invocation, to: process, until: end) }
    let arguments = ActorArguments(.values(invocation.arguments), substitutions: invocation.substitutions)
    guard CallLimits.current != nil else { return await run(method, arguments, on: identity) }
    return await waiting(until: end, for: identity) { [self] in
      await CallLimits.$current.withValue(nil) { await run(method, arguments, on: identity) }
    }
  }

  /// Runs a call to an actor of this process in a task of its own, so that the caller can stop waiting at the timeout.
  private func waiting(
    until end: MeshClock.Instant, for identity: ActorIdentity,
    _ body: @escaping @Sendable () async -> CallOutcome
  ) async -> CallOutcome {
    let (outcomes, source) = AsyncStream.makeStream(of: CallOutcome.self)
    let work = clock.runtime.task { _ = source.yield(await body()) }
    let timer = clock.runtime.task { [clock] in
      guard (try? await clock.sleep(until: end)) != nil else { return }
      source.yield(.failed(ActorCallError(.timedOut, "\(identity) has not answered in time", mayHaveRun: true)))
    }
    defer {
      work.cancel()
      timer.cancel()
    }
    for await outcome in outcomes { return outcome }
    return .failed(ActorCallError(.cancelled, "the task that waited for \(identity) was cancelled", mayHaveRun: true))
  }

  // MARK: Calls between processes

  /// The name of the messages in which calls to actors of a type travel.
  static func messageName(of type: String) -> String { "actor \(type)" }

  private func send(
    _ identity: ActorIdentity, _ method: String, _ invocation: ActorInvocation, to process: NodeID,
    until end: MeshClock.Instant
  ) async -> CallOutcome {
    let call: [UInt8]
    do { call = try WireCall.bytes(invocation, of: method, on: identity, by: coder) } catch {
      return .failed(ActorCallError(.notCodable, "an argument for \(identity) cannot be encoded: \(error)"))
    }
    var options = SendOptions()
    options.name = Self.messageName(of: identity.type)
    guard let node else {
      return .failed(ActorCallError(.ended, "\(identity) is in another process, but this system has no network"))
    }
    do throws(MessageError) {
      let answer = try await node.request(call, to: process, timeout: end - clock.now, options: options)
      return CallOutcome(answer, by: coder)
    } catch { return .failed(ActorCallError(error, of: identity)) }
  }
}

extension ActorCallError {
  /// Translates the failure of a request that carried a call.
  fileprivate init(_ error: MessageError, of identity: ActorIdentity) {
    let isAnchored = identity.node != nil
    let code: Code =
      switch error.code {
      case .notMember, .refused, .leaving, .notDelivered: isAnchored ? .ended : .unavailable
      case .outboxFull: .unavailable
      case .noHandler: isAnchored ? .ended : .notHosted
      case .tooLong: .notCodable
      case .stopped: .stopped
      case .timedOut: .timedOut
      case .cancelled: .cancelled
      case .unknown: .lost
      default: .failed
      }
    self.init(code, "a call to \(identity) has failed: \(error.message)", mayHaveRun: error.mayHaveArrived)
  }
}
