public import Distributed
import Synchronization

/// The outcome of a call to an actor.
enum ActorCallOutcome: Sendable {
  /// The method has run in this process and returned this value; nil for a method without a result.
  case returned((any Codable & Sendable)?)
  /// The method has run in another process and returned this value, still encoded; empty for a method without a result.
  case answered([UInt8])
  /// The method has thrown this error.
  case threw(any Error)
  /// The call has no result, for the reason that this error gives.
  case failed(ActorCallError)

  /// Whether the method has ended with an error.
  var hasThrown: Bool {
    switch self {
    case .threw: true
    case .failed(let error): error.code == .failed
    case .returned, .answered: false
    }
  }

  /// The error with which the call has ended; nil when the method has returned.
  var error: (any Error)? {
    switch self {
    case .returned, .answered: nil
    case .threw(let error): error
    case .failed(let error): error
    }
  }

  /// Whether the method may have run, at least in part.
  var mayHaveRun: Bool { if case .failed(let error) = self { error.mayHaveRun } else { true } }

  /// Distinguishes errors that the method has thrown from errors that kept it from running.
  init(_ error: any Error, of target: RemoteCallTarget) {
    switch error {
    case is ExecuteDistributedTargetError:
      self = .failed(
        ActorCallError(
          .noSuchMethod,
          "the actor has no method \(target) with these parameters; its program may be of another release"))
    case let error as ActorArguments.Unreadable:
      self = .failed(ActorCallError(.notCodable, "\(target) cannot be called: \(error)"))
    // Only errors that can travel to other processes keep their type, so that all callers get equal errors.
    case is any Codable where WireTypeNameMapper.name(of: type(of: error)) != nil: self = .threw(error)
    default: self = .failed(ActorCallError(.failed, "\(target) has thrown an error: \(error)", mayHaveRun: true))
    }
  }
}

/// Takes the result of a distributed method.
///
/// Only the code that the compiler generates for distributed methods uses this type.
public final class ActorResult: DistributedTargetInvocationResultHandler {
  /// The protocols to which arguments and results of distributed methods must conform.
  public typealias SerializationRequirement = Codable & Sendable

  private struct State {
    var result: Result<(any Codable & Sendable)?, any Error> = .success(nil)
    var type: (any (Codable & Sendable).Type)?
  }

  private let state = Mutex(State())

  func get() throws -> (any Codable & Sendable)? { try state.withLock { $0.result }.get() }

  /// The type of the method's result; nil for a method without a result.
  var type: (any (Codable & Sendable).Type)? { state.withLock { $0.type } }

  /// Records the value that the method has returned.
  public func onReturn<Success: Codable & Sendable>(value: Success) async throws {
    state.withLock { $0 = State(result: .success(value), type: Success.self) }
  }

  /// Does nothing: the method has no result.
  public func onReturnVoid() async throws {}

  /// Records the error that the method threw, or that kept it from running.
  public func onThrow<Failure: Error>(error: Failure) async throws {
    state.withLock { $0.result = .failure(error) }
  }
}
