import Distributed
import Shoal
import Synchronization

/// Runs distributed methods on actors of this process.
extension MeshActorSystem {
  /// Runs a method of an actor.
  @concurrent func execute<Act: DistributedActor>(
    _ method: String, _ arguments: ActorArguments, on actor: Act
  ) async -> CallOutcome {
    var arguments = arguments
    do {
      if arguments.substitutions.isEmpty, let known = KnownMethod.find(method, of: Act.self) {
        return .returned(try await known.run(on: actor, &arguments))
      }
      guard ActorName.canFind(method, arguments.substitutions, in: Act.self) else {
        throw ExecuteDistributedTargetError(message: "another type")
      }
      arguments.noteTypes()
      let result = ActorResult()
      try await executeDistributedTarget(
        on: actor, target: RemoteCallTarget(method), invocationDecoder: &arguments, handler: result)
      let value = try result.get()
      if arguments.substitutions.isEmpty, let types = arguments.types {
        KnownMethod.note(method, of: Act.self, parameters: types, result: result.type)
      }
      return .returned(value)
    } catch { return CallOutcome(error, of: RemoteCallTarget(method)) }
  }

  /// Runs a method directly on an actor of this process, which is the fastest kind of call and the most frequent one.
  /// The actor must have started, the method must have returned before, and the caller must have set neither a time
  /// limit nor a tracer.
  ///
  /// - Parameters:
  ///   - type: the type of the method's result; `Void` for a method without a result.
  ///   - value: where the result is stored.
  /// - Returns: false when `call` has to make the call instead. It can also start the actor, or wait for an owner of
  ///   the key.
  @usableFromInline func callDirectly(
    _ identity: ActorIdentity, _ method: String, _ invocation: ActorInvocation, returning type: any Any.Type,
    into value: UnsafeMutableRawPointer
  ) async throws -> Bool {
    guard observer?.isTracing != true, CallLimits.current == nil, invocation.substitutions.isEmpty,
      identity.node == nil, outage.withLock({ $0 == nil }), let (instance, actor) = running.join(identity)
    else { return false }
    defer { instance.endCall() }
    // The key's owner is checked after the actor was found. If the key has moved in between, its new owner must run the
    // call.
    guard owns(identity.key), !Task.isCancelled, let known = KnownMethod.find(method, of: Swift.type(of: actor)),
      known.returns(type)
    else { return false }
    let begin = clock.runtime.stopwatch(isExact: observer != nil)
    let context = instance.newContext
    let outcome: CallOutcome
    do {
      var arguments = ActorArguments(.values(invocation.arguments), substitutions: [])
      if let context {
        try await CallContext.$current.withValue(context) {
          try await unsafe known.run(on: actor, &arguments, into: value)
        }
      } else {
        try await unsafe known.run(on: actor, &arguments, into: value)
      }
      outcome = .returned(nil)
    } catch { outcome = CallOutcome(error, of: RemoteCallTarget(method)) }
    slowCalls.note(identity.type, method, since: begin)
    if outcome.hasThrown, context?.obstacle != nil { return false }
    observer?.note(outcome, of: identity.type, method, since: begin)
    if outcome.mayHaveRun { CallContext.current?.noteEffect() }
    if let error = outcome.error { throw error }
    return true
  }
}
