public import Distributed

/// The arguments of one call. They are encoded only when the call leaves the process.
///
/// Only the code that the compiler generates for distributed methods uses this type.
public struct ActorInvocation: DistributedTargetInvocationEncoder, Sendable {
  /// The protocols to which arguments and results of distributed methods must conform.
  public typealias SerializationRequirement = Codable & Sendable

  @usableFromInline var arguments: [any Codable & Sendable] = []
  @usableFromInline var substitutions: [any Any.Type] = []

  /// Records the type that a call of a generic method uses for its next type parameter.
  public mutating func recordGenericSubstitution<Substitution>(_ type: Substitution.Type) throws {
    substitutions.append(type)
  }
  /// Records the next argument of the call.
  @inlinable  // Without this, Swift looks up the argument's conformances in each call.
  public mutating func recordArgument<Value: Codable & Sendable>(_ argument: RemoteCallArgument<Value>) throws {
    // Methods do not ask for arguments whose types have only one value, as an enumeration with one case. Generic
    // parameters are the exception.
    guard MemoryLayout<Value>.size > 0 || substitutions.contains(where: { $0 == Value.self }) else { return }
    arguments.append(argument.value)
  }
  /// Does nothing: an error that the method throws is sent together with the name of its type.
  public mutating func recordErrorType<Failure: Error>(_ type: Failure.Type) throws {}
  /// Does nothing: the caller and the actor both know which type the method returns.
  public mutating func recordReturnType<Value: Codable & Sendable>(_ type: Value.Type) throws {}
  /// Does nothing: this is called after all arguments have been recorded.
  public mutating func doneRecording() throws {}
}

/// The arguments of a call for the method that runs. From the same process they come as they are; from another process
/// they come encoded, and are decoded here.
///
/// Only the code that the compiler generates for distributed methods uses this type.
public struct ActorArguments: DistributedTargetInvocationDecoder, Sendable {
  /// The protocols to which arguments and results of distributed methods must conform.
  public typealias SerializationRequirement = Codable & Sendable

  /// An argument that is not of the type that the method expects.
  struct Unreadable: Error, CustomStringConvertible {
    let description: String
  }

  enum Source: Sendable {
    case values([any Codable & Sendable])
    case encoded([[UInt8]], ActorCoder)
  }

  let source: Source
  let substitutions: [any Any.Type]
  /// The types of the arguments that the method has asked for; nil when they are not needed.
  private(set) var types: [any Any.Type]?
  private var next = 0

  init(_ source: Source, substitutions: [any Any.Type]) {
    self.source = source
    self.substitutions = substitutions
  }

  /// Returns the types that a call of a generic method uses for the method's type parameters.
  public mutating func decodeGenericSubstitutions() throws -> [any Any.Type] {
    // Calls of generic methods through a protocol are refused, because Swift 6.3 crashes in them.
    guard substitutions.count < 2 || !substitutions.contains(where: { $0 is any _DistributedActorStub.Type }) else {
      throw Unreadable(description: "generic methods cannot be called through a protocol")
    }
    return substitutions
  }

  /// Returns the next argument of the call, for the method that is about to run.
  public mutating func decodeNextArgument<Argument: Codable & Sendable>() throws -> Argument {
    defer { next += 1 }
    types?.append(Argument.self)
    switch source {
    case .values(let values):
      guard next < values.count, let value = values[next].cast(to: Argument.self) else {
        throw missing(Argument.self)
      }
      return value
    case .encoded(let parts, let coder):
      guard next < parts.count else { throw missing(Argument.self) }
      do { return try coder.decode(Argument.self, from: parts[next]) } catch {
        throw Unreadable(description: "argument \(next + 1) cannot be decoded as \(Argument.self): \(error)")
      }
    }
  }

  /// From now on, records in `types` the type of each argument that the method asks for.
  mutating func noteTypes() { types = [] }

  private func missing(_ type: any Any.Type) -> Unreadable {
    Unreadable(description: "argument \(next + 1) is missing, or not a \(type)")
  }

  /// Always nil: an error that the method throws is sent together with the name of its type.
  public mutating func decodeErrorType() throws -> (any Any.Type)? { nil }
  /// Always nil: the caller and the actor both know which type the method returns.
  public mutating func decodeReturnType() throws -> (any Any.Type)? { nil }
}

extension Encodable {
  /// Does what `as?` does, but faster if the value's type is exactly `type`, as in nearly all calls.
  func cast<Target>(to type: Target.Type) -> Target? {
    Self.self == type ? unsafe unsafeBitCast(self, to: type) : self as? Target
  }
}
