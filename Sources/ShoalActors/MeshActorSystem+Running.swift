import Distributed
import Shoal
import Synchronization

/// Runs calls on the actors of this process.
extension MeshActorSystem {
  /// The actor that has taken a call into its mailbox.
  private enum Receiver {
    /// `isLate` says whether the instance has stopped already.
    case keyed(ActorInstance, isLate: Bool = false)
    case anchored(any DistributedActor, ActorMailbox)

    var mailbox: ActorMailbox {
      switch self {
      case .keyed(let instance, _): instance.mailbox
      case .anchored(_, let mailbox): mailbox
      }
    }

    func actor() async throws(ActorCallError) -> any DistributedActor {
      switch self {
      case .keyed(let instance, _): try await instance.actor()
      case .anchored(let actor, _): actor
      }
    }

    var instance: ActorInstance? { if case .keyed(let instance, _) = self { instance } else { nil } }
    var isLate: Bool { if case .keyed(_, let isLate) = self { isLate } else { false } }
  }

  /// Answers the calls that other processes make to actors of a type.
  func answerCalls(to type: any Any.Type) {
    node.handlers.onRequestUntilStopped(named: Self.messageName(of: ActorTypeName.of(type))) { [self] message in
      guard let wire = SerializedActorCall(message.bytes) else {
        return ActorCallOutcome.failed(ActorCallError(.notCodable, "the call cannot be decoded")).bytes(by: coder)
      }
      // The timeout arrives in whole milliseconds, rounded down. The deadline must not come before the caller's.
      let call = IncomingActorCall(
        identity: wire.identity, chain: wire.chain, cost: ReceivedMessage.runningCost(of: message.bytes.count),
        deadline: message.timeout.map { clock.now + $0 + .milliseconds(1) })
      return await run(wire, as: call).bytes(by: coder) {
        ActorTypeNameAliases.name(of: $0, thrownBy: type, for: wire.method)
      }
    }
  }

  /// Runs a call whose arguments are encoded.
  func run(_ wire: SerializedActorCall, as call: IncomingActorCall) async -> ActorCallOutcome {
    await run(wire.method, ActorArguments(.encoded(wire.arguments, coder), substitutions: wire.substitutions), as: call)
  }

  /// Runs a method of an actor of this process, and starts the actor if necessary.
  func run(_ method: String, _ arguments: ActorArguments, as call: IncomingActorCall) async -> ActorCallOutcome {
    await visit(call) { [self] actor in
      let begin = clock.runtime.stopwatch(isExact: false)
      defer { slowCalls.note(call.identity.type, method, since: begin) }
      return await execute(method, arguments, on: actor)
    }
  }

  /// Runs `body` with an actor of this process, and starts the actor if necessary.
  ///
  /// This returns early when the present task is cancelled, or at the deadline of a call from this process. `body` then
  /// runs to its end if it has begun, and not at all otherwise.
  func visit(
    _ call: IncomingActorCall, _ body: @escaping @Sendable (any DistributedActor) async -> ActorCallOutcome
  ) async -> ActorCallOutcome {
    // The map's number is read before the actor is found, so that it is lower than that of a map that stops the actor.
    let chain = min(call.chain ?? .max, formerOwners.mapNumber)
    let receiver: Receiver
    do throws(ActorCallError) { receiver = try admit(call) } catch { return .failed(error) }
    let context = ActorCallContext(
      call.identity, on: receiver.instance, chain: chain, isLate: receiver.isLate, deadline: call.deadline, clock: clock
    )
    return await context.outcome {
      // A caller in another process has a timer of its own.
      methods.start(context, cost: call.cost, deadline: call.cost == 0 ? call.deadline : nil) {
        defer {
          receiver.mailbox.remove(call)
          receiver.instance?.endCall()
        }
        return await Self.serve(call, at: receiver, context, body)
      }
    }
  }

  /// Runs a hook or a timer callback of an actor, which has no caller.
  ///
  /// - Parameter chain: see `ActorCallContext.chain`. Default: the oldest, since a hook may run long after its instance
  ///   has stopped.
  @discardableResult
  func runInBackground(
    _ instance: ActorInstance, chain: MapNumber = 0, _ body: @escaping @Sendable () async -> Void
  ) -> Task<Void, Never> {
    let context = ActorCallContext(instance.identity, on: instance, chain: chain, clock: clock)
    return methods.start(context, isDetached: true) {
      await body()
      return .returned(nil)
    }
  }

  /// Puts a call into the mailbox of its actor.
  private func admit(_ call: IncomingActorCall) throws(ActorCallError) -> Receiver {
    let refusal: LeaveState = call.chain != nil ? .finished : call.cost > 0 ? .refusingRemoteCalls : .refusingLocalCalls
    if leaveState.withLock({ $0 }) >= refusal {
      throw ActorCallError(
        call.identity.node == nil ? .unavailable : .ended, "the member of \(call.identity) is leaving")
    }
    let receiver = try receiver(of: call)
    guard receiver.mailbox.add(call, load: methods.load) else {
      receiver.instance?.endCall()
      throw .overloaded("\(call.identity) has too many calls in flight; make fewer at once, and try again later")
    }
    return receiver
  }

  private func receiver(of call: IncomingActorCall) throws(ActorCallError) -> Receiver {
    let identity = call.identity
    if identity.node != nil {
      guard let (actor, mailbox) = anchored.find(identity) else {
        throw ActorCallError(.ended, "\(identity) has ended: nothing in its process refers to it any more")
      }
      return .anchored(actor, mailbox)
    }
    if let chain = call.chain, let instance = running.beginAtStopped(identity, chain: chain) {
      return .keyed(instance, isLate: true)
    }
    guard owns(identity.key) else { throw .moved(identity) }
    guard let instance = running.begin(identity, in: self) else {
      throw ActorCallError(
        .notHosted, "the owner of \(identity) does not host its type; call host(\(identity.type).self) there")
    }
    return .keyed(instance)
  }

  /// Waits until the actor has started and is free, and runs `body`.
  private static func serve(
    _ call: IncomingActorCall, at receiver: Receiver, _ context: ActorCallContext,
    _ body: @Sendable (any DistributedActor) async -> ActorCallOutcome
  ) async -> ActorCallOutcome {
    let actor: any DistributedActor
    do throws(ActorCallError) { actor = try await receiver.actor() } catch {
      var error = error
      // Only calls that actors make may go to a former instance.
      if call.chain == nil { error.formerOwner = nil }
      return .failed(error)
    }
    guard await receiver.mailbox.waitForTurn(of: actor, context) else {
      return .failed(ActorCallError(.timedOut, "\(call.identity) has not begun the call in time"))
    }
    // The limits that the caller has set do not apply to the calls of the method.
    let outcome =
      ActorCallLimits.current == nil
      ? await body(actor) : await ActorCallLimits.$current.withValue(nil) { await body(actor) }
    guard outcome.hasThrown, let obstacle = context.obstacle else { return outcome }
    return .failed(ActorCallError(.unavailable, obstacle))
  }
}
