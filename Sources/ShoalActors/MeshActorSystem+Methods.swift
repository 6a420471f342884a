import Distributed

/// Runs distributed methods on actors of this process.
extension MeshActorSystem {
  /// Runs a method of an actor.
  @concurrent func execute<Act: DistributedActor>(
    _ method: String, _ arguments: ActorArguments, on actor: Act
  ) async -> ActorCallOutcome {
    var arguments = arguments
    do {
      if arguments.substitutions.isEmpty, let known = KnownMethod.find(method, of: Act.self) {
        return .returned(try await known.run(on: actor, &arguments))
      }
      guard let own = ActorTypeNameAliases.method(method, arguments.substitutions, in: Act.self) else {
        throw ExecuteDistributedTargetError(message: "another type")
      }
      guard own == method else { return await execute(own, arguments, on: actor) }
      arguments.noteTypes()
      let result = ActorResult()
      try await executeDistributedTarget(
        on: actor, target: RemoteCallTarget(method), invocationDecoder: &arguments, handler: result)
      let value = try result.get()
      if arguments.substitutions.isEmpty, let types = arguments.types {
        KnownMethod.note(method, of: Act.self, parameters: types, result: result.type)
      }
      return .returned(value)
    } catch { return ActorCallOutcome(error, of: RemoteCallTarget(method)) }
  }
}
