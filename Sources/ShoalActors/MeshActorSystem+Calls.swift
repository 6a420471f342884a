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
  ///   - timeout: how long each call may take, including retries. Default 14 s. The limit also applies to methods that
  ///     run in the caller's own process, for which calls outside of `body` wait without a limit.
  ///   - mayRunTwice: whether calls are retried even when the method may have run. Default false.
  public func withCalls<Result>(
    timeout: Duration = defaultTimeout, mayRunTwice: Bool = false, _ body: () async throws -> Result
  ) async rethrows -> Result {
    try await ActorCallLimits.$current.withValue(
      ActorCallLimits(timeout: timeout, mayRunTwice: mayRunTwice), operation: body)
  }

  /// Runs `body` in a method of an actor, and cancels it when the method's caller gives up or the actor stops.
  ///
  /// Methods are not cancelled otherwise. Use this for waits that only serve the caller, such as a long poll, which
  /// would stay in the mailbox after its caller has gone. Let the error leave the method: if the method has changed
  /// nothing, its call is then retried at the next instance.
  ///
  /// ```swift
  /// distributed func next() async throws -> Event {
  ///   try await actorSystem.whileCallerWaits { [feed] in try await feed.next() }
  /// }
  /// ```
  public func whileCallerWaits<Result: Sendable>(
    _ body: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    guard let context = ActorCallContext.running else { return try await body() }
    let poll = context.instance?.addPoll(of: context)
    defer { if let poll { context.instance?.removePoll(poll) } }
    return try await withThrowingTaskGroup(of: Result?.self) { group in
      group.addTask { try await body() }
      group.addTask { [self] in
        await context.waitUntilAbandoned {
          context.instance?.hasStopped == true || leaveState.withLock { $0 != .staying }
        }
        return nil
      }
      for try await result in group {
        if result == nil { context.noteObstacle("the actor has stopped while the call waited") }
        group.cancelAll()
        if let result { return result }
      }
      throw CancellationError()
    }
  }

  /// Calls a method of an actor, and returns the outcome.
  func call(_ identity: ActorIdentity, _ method: String, _ invocation: ActorInvocation) async -> ActorCallOutcome {
    guard let observer else { return await repeating(identity, method, invocation) }
    return await observer.observe(identity.type, method) { await repeating(identity, method, invocation) }
  }

  /// Makes a call, and repeats it until the timeout if its method has certainly not run, or may run twice.
  private func repeating(
    _ identity: ActorIdentity, _ method: String, _ invocation: ActorInvocation
  ) async -> ActorCallOutcome {
    // The start of a unit test's member does not count against the timeout.
    if isStandalone, let placement, !owns(identity.key) {
      _ = await placement.maps.contains { _ in owns(identity.key) }
    }
    let (limits, context) = (ActorCallLimits.current, ActorCallContext.running)
    var attempts = RetryBackoff(timeout: limits?.timeout ?? Self.defaultTimeout, clock: clock)
    let call = IncomingActorCall(
      identity: identity, chain: context?.chain, deadline: limits == nil ? nil : attempts.end)
    var mayHaveRun = false
    context?.beginChange()
    var isWaiting = context?.isLate == false
    if isWaiting { context?.instance?.changeWaits(by: 1) }
    defer { if isWaiting { context?.instance?.changeWaits(by: -1) } }
    while true {
      let outcome = await attempt(call, method, invocation, until: attempts.end)
      guard case .failed(var error) = outcome else {
        context?.noteEffect()
        return outcome
      }
      if case .client(let client) = reach, !error.isOverloaded { client.placement.forget() }
      mayHaveRun = mayHaveRun || error.mayHaveRun
      if !isWaiting, let instance = context?.instance {
        isWaiting = true
        instance.changeWaits(by: 1)
      }
      // A method that has changed something waits for a whole handover, and for room in a mailbox, so that it does not
      // end halfway.
      if error.formerOwner != nil, limits == nil, context?.hasEffects == true,
        attempts.timeLeft < Self.defaultTimeout / 2
      {
        attempts = RetryBackoff(timeout: Self.defaultTimeout, clock: clock)
      }
      let isRepeated =
        error.mayPass || error.code == .lost && limits?.mayRunTwice == true
        || error.isOverloaded && context?.hasEffects == true
      guard isRepeated, outage.withLock({ $0 }) == nil, await attempts.next() else {
        if mayHaveRun { context?.noteEffect() }
        (error.mayHaveRun, error.formerOwner) = (mayHaveRun, nil)
        return .failed(error)
      }
    }
  }

  private func attempt(
    _ call: IncomingActorCall, _ method: String, _ invocation: ActorInvocation, until end: MeshClock.Instant
  ) async -> ActorCallOutcome {
    let process: NodeID
    if let node = call.identity.node {
      process = node
    } else if let outage = outage.withLock({ $0 }) {
      return .failed(outage)
    } else if let owner = await owner(of: call.identity.key, until: end) {
      process = owner
    } else {
      return .failed(ActorCallError(.unavailable, "no member owns the key of \(call.identity) now"))
    }
    let outcome = await deliver(call, method, invocation, to: process, until: end)
    guard case .failed(let error) = outcome, let former = error.formerOwner else { return outcome }
    let second = await deliver(call, method, invocation, to: former, until: end)
    if case .failed(let refusal) = second, refusal.mayPass { return outcome }
    return second
  }

  /// The name of the messages in which calls to actors of a type travel.
  static func messageName(of type: String) -> String { "actor \(type)" }

  private func deliver(
    _ call: IncomingActorCall, _ method: String, _ invocation: ActorInvocation, to process: NodeID,
    until end: MeshClock.Instant
  ) async -> ActorCallOutcome {
    if process == id, !isStandalone {
      return await run(
        method, ActorArguments(.values(invocation.arguments), substitutions: invocation.substitutions), as: call)
    }
    let bytes: [UInt8]
    do { bytes = try SerializedActorCall.bytes(invocation, of: method, as: call, by: coder) } catch {
      return .failed(ActorCallError(.notCodable, "an argument for \(call.identity) cannot be encoded: \(error)"))
    }
    if process == id, let wire = SerializedActorCall(bytes) { return await runEncoded(wire, bytes.count, as: call) }
    sentCalls.add(1, ordering: .relaxed)
    defer { sentCalls.subtract(1, ordering: .relaxed) }
    guard call.chain != nil || leaveState.withLock({ $0 }) < .refusingLocalCalls else {
      return .failed(ActorCallError(.stopped, "this member is leaving; call \(call.identity) from another one"))
    }
    var options = SendOptions()
    options.name = Self.messageName(of: call.identity.type)
    do throws(MessageError) {
      return ActorCallOutcome(
        try await node.request(bytes, to: process, timeout: end - clock.now, options: options), by: coder)
    } catch { return .failed(ActorCallError(error, of: call.identity)) }
  }

  /// Runs a call of this process with the encoding and the size limit of calls between processes.
  private func runEncoded(_ wire: SerializedActorCall, _ size: Int, as call: IncomingActorCall) async
    -> ActorCallOutcome
  {
    let limit = MessagingConfiguration().messageLimit
    guard size <= limit else {
      return .failed(ActorCallError(.notCodable, "the arguments for \(call.identity) have more than \(limit) bytes"))
    }
    let answer = await run(wire, as: call).bytes(by: coder)
    guard answer.count <= limit else {
      return .failed(
        ActorCallError(.failed, "the result of \(call.identity) has more than \(limit) bytes", mayHaveRun: true))
    }
    return ActorCallOutcome(answer, by: coder)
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
