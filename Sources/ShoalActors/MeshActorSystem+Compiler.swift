public import Distributed

/// Functions for the code that the compiler generates for distributed actors. Programs do not call them.
extension MeshActorSystem {
  /// Returns an actor that is bound to this process. Returns nil for an actor with a key, so that each call looks up
  /// the member that owns the key at that time.
  public func resolve<Act: DistributedActor>(id: ActorID, as actorType: Act.Type) throws -> Act?
  where Act.ID == ActorID {
    id.node == self.id ? anchored.find(id)?.actor as? Act : nil
  }

  /// Gives an actor its identity while it is initialised.
  public func assignID<Act: DistributedActor>(_ actorType: Act.Type) -> ActorID where Act.ID == ActorID {
    let type = ActorTypeName.of(actorType)
    if let identity = ActorInstance.starting?.takeIdentity(for: type) { return identity }
    let (identity, isFirst) = anchored.name(type, in: id)
    if isFirst { answerCalls(to: actorType) }
    return identity
  }

  /// Registers an actor that is initialised, so that calls can find it.
  public func actorReady<Act: DistributedActor>(_ actor: Act) where Act.ID == ActorID {
    anchored.add(actor, as: actor.id)
  }

  /// Forgets an actor that has ended.
  public func resignID(_ id: ActorID) { anchored.remove(id) }

  /// Begins to record the arguments of a call.
  public func makeInvocationEncoder() -> ActorInvocation { ActorInvocation() }

  /// Calls an actor's method that returns a value. The actor may run in another process.
  @concurrent public func remoteCall<Act: DistributedActor, Failure: Error, Success: Codable & Sendable>(
    on actor: Act, target: RemoteCallTarget, invocation: inout ActorInvocation, throwing: Failure.Type,
    returning: Success.Type
  ) async throws -> Success where Act.ID == ActorID {
    switch await call(actor.id, target.identifier, invocation) {
    case .returned(let value):
      if let value = value?.cast(to: Success.self) { return value }
      throw ActorCallError(
        .notCodable, "the result of \(target) cannot be decoded as \(Success.self)", mayHaveRun: true)
    case .answered(let bytes):
      do { return try coder.decode(Success.self, from: bytes) } catch {
        throw ActorCallError(
          .notCodable, "the result of \(target) cannot be decoded as \(Success.self): \(error)", mayHaveRun: true)
      }
    case .threw(let error): throw error
    case .failed(let error): throw error
    }
  }

  /// Calls an actor's method that returns nothing. The actor may run in another process.
  @concurrent public func remoteCallVoid<Act: DistributedActor, Failure: Error>(
    on actor: Act, target: RemoteCallTarget, invocation: inout ActorInvocation, throwing: Failure.Type
  ) async throws where Act.ID == ActorID {
    if let error = await call(actor.id, target.identifier, invocation).error { throw error }
  }
}
