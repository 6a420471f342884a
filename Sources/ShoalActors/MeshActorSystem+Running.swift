import Distributed
import Shoal

/// Runs calls on the actors of this process.
extension MeshActorSystem {
  /// Answers the calls that other processes make to actors of a type.
  func answerCalls(to type: String) {
    node?.handlers.onRequest(named: Self.messageName(of: type)) { [self] message in
      guard let call = WireCall(message.bytes) else {
        return CallOutcome.failed(ActorCallError(.notCodable, "the call cannot be understood")).bytes(by: coder)
      }
      let arguments = ActorArguments(.encoded(call.arguments, coder), substitutions: call.substitutions)
      return await run(call.method, arguments, on: call.identity).bytes(by: coder)
    }
  }

  /// Runs a method of an actor of this process, and starts the actor if necessary.
  func run(_ method: String, _ arguments: ActorArguments, on identity: ActorIdentity) async -> CallOutcome {
    await visit(identity) { actor in
      let begin = clock.runtime.stopwatch(isExact: false)
      defer { slowCalls.note(identity.type, method, since: begin) }
      return await execute(method, arguments, on: actor)
    }
  }

  /// Runs `body` with an actor of this process, and starts the actor if necessary.
  func visit(_ identity: ActorIdentity, _ body: (any DistributedActor) async -> CallOutcome) async -> CallOutcome {
    if identity.node != nil {
      guard let actor = anchored.find(identity) else {
        return .failed(ActorCallError(.ended, "\(identity) has ended: nothing in its process refers to it any more"))
      }
      return await body(actor)
    }
    guard owns(identity.key) else {
      return .failed(ActorCallError(.unavailable, "\(identity) has moved to another member"))
    }
    guard let (instance, stage) = running.begin(identity, in: self) else {
      return .failed(
        ActorCallError(
          .notHosted, "the owner of \(identity) does not host its type; call host(\(identity.type).self) there"))
    }
    defer { instance.endCall() }
    // The key may have moved just before the actor was started. `stopActors` may then have missed the actor, so it is
    // stopped here.
    guard owns(identity.key) else {
      running.stop(instance)
      return .failed(ActorCallError(.unavailable, "\(identity) has moved to another member"))
    }
    let actor: any DistributedActor
    switch stage {
    case .running(let running): actor = running
    case .failed(let error, _): return .failed(.cannotStart(identity, error))
    case .starting(let start):
      do { actor = try await start.value } catch {
        guard let error = error as? StoreError, error.mayPass else {
          running.note(.failed(error, clock.now), of: instance)
          return .failed(.cannotStart(identity, error))
        }
        running.stop(instance)
        return .failed(ActorCallError(.unavailable, "the state of \(identity) cannot be read now: \(error)"))
      }
      running.note(.running(actor), of: instance)
    }
    // A caller that no longer waits may have made its next call already. The earlier call must not run after that one.
    guard !Task.isCancelled else { return .failed(ActorCallError(.cancelled, "the caller no longer waits")) }
    let context = CallContext()
    let outcome = await CallContext.$current.withValue(context) { await body(actor) }
    guard let obstacle = context.obstacle, outcome.hasThrown else { return outcome }
    return .failed(ActorCallError(.unavailable, obstacle))
  }
}

extension ActorCallError {
  fileprivate static func cannotStart(_ identity: ActorIdentity, _ error: any Error) -> ActorCallError {
    ActorCallError(.cannotStart, "\(identity) cannot start: \(error)")
  }
}
