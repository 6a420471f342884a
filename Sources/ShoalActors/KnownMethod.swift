import Distributed
import Synchronization

/// A distributed method without type parameters that has returned once, so that the types of its parameters and of its
/// result are known.
///
/// Swift's `executeDistributedTarget` derives these types from the method's mangled name, which takes 5 µs in each
/// call. So they are noted at the first call, and later calls go to the function of Swift's runtime that
/// `executeDistributedTarget` itself uses.
/// ```
/// first call of a method ─▶ executeDistributedTarget ─▶ types are noted
/// further calls ──────────▶ swift_distributed_execute_target, with these types
/// ```
@safe final class KnownMethod: Sendable {
  private struct Key: Hashable {
    let actor: ObjectIdentifier
    let method: String

    /// Of the method's name, only the length is hashed. That is quick, and few methods of one type have equally long
    /// names.
    func hash(into hasher: inout Hasher) {
      hasher.combine(actor)
      hasher.combine(method.utf8.count)
    }
  }

  private static let known = Mutex<[Key: KnownMethod]>([:])

  // These two buffers are kept until the program ends. There is one pair for each distributed method.
  private nonisolated(unsafe) let name: UnsafeBufferPointer<UInt8>
  private nonisolated(unsafe) let parameters: UnsafeBufferPointer<any Any.Type>
  /// The type of the method's result; nil for a method without a result.
  private let result: (any (Codable & Sendable).Type)?

  private init(_ method: String, _ parameters: [any Any.Type], _ result: (any (Codable & Sendable).Type)?) {
    unsafe name = Self.lasting(Array(method.utf8))
    unsafe self.parameters = Self.lasting(parameters)
    self.result = result
  }

  private static func lasting<Element>(_ elements: [Element]) -> UnsafeBufferPointer<Element> {
    // There is room for one more element, so that the buffer has an address even without elements.
    let copy = UnsafeMutableBufferPointer<Element>.allocate(capacity: elements.count + 1)
    _ = unsafe copy.initialize(from: elements)
    return unsafe UnsafeBufferPointer(rebasing: copy[..<elements.count])
  }

  /// Finds a method of an actor's type; nil until a call of the method has returned.
  static func find(_ method: String, of actor: any Any.Type) -> KnownMethod? {
    known.withLock { $0[Key(actor: ObjectIdentifier(actor), method: method)] }
  }

  /// Remembers the types of a method that `executeDistributedTarget` has run, for later calls.
  static func note(
    _ method: String, of actor: any Any.Type, parameters: [any Any.Type], result: (any (Codable & Sendable).Type)?
  ) {
    guard canRunTarget, parameters.count == parameterCount(of: method) else { return }
    let key = Key(actor: ObjectIdentifier(actor), method: method)
    known.withLock { known in
      if known[key] == nil { known[key] = KnownMethod(method, parameters, result) }
    }
  }

  /// Returns the number of a method's parameters. The method has not asked for all of them if the types of some have
  /// only one value; its types are not completely known then.
  private static func parameterCount(of method: String) -> Int {
    let name = Array(method.utf8)
    return unsafe name.withUnsafeBufferPointer { name in
      unsafe name.baseAddress.map { unsafe Int(__getParameterCount($0, UInt(name.count))) } ?? 0
    }
  }

  /// Runs the method. Throws the method's error, or an error about an argument that is missing or has the wrong type.
  ///
  /// - Returns: nil for a method without a result.
  func run(
    on actor: any AnyObject & Sendable, _ arguments: inout ActorArguments
  ) async throws -> (any Codable & Sendable)? {
    guard let result else {
      _ = try await run(on: actor, &arguments, returning: Void.self)
      return nil
    }
    return try await run(on: actor, &arguments, returning: result)
  }

  private func run<Value: Sendable>(
    on actor: any AnyObject & Sendable, _ arguments: inout ActorArguments, returning type: Value.Type
  ) async throws -> Value {
    let value = UnsafeMutablePointer<Value>.allocate(capacity: 1)
    defer { unsafe value.deallocate() }
    try await unsafe run(on: actor, &arguments, into: value)
    return unsafe value.move()
  }

  /// Runs the method, and stores its result at `value`, where there must be room for a value of the result's type.
  private func run(
    on actor: any AnyObject & Sendable, _ arguments: inout ActorArguments, into value: UnsafeMutableRawPointer
  ) async throws {
    nonisolated(unsafe) let value = unsafe value
    try await unsafe runTarget(
      on: actor, name.baseAddress, UInt(name.count), arguments: &arguments, types: parameters.baseAddress,
      result: value, substitutions: nil, witnessTables: nil, witnessTableCount: 0)
  }
}

// `swift_distributed_execute_target` is called only with the versions of Swift in which it is known to have this form.
#if os(Linux) && compiler(<6.4)
private let canRunTarget = true

/// Runs a distributed method with arguments from a decoder, and stores its result.
@_silgen_name("swift_distributed_execute_target")
@concurrent private func runTarget<Arguments: DistributedTargetInvocationDecoder>(
  on actor: any AnyObject & Sendable, _ name: UnsafePointer<UInt8>?, _ nameLength: UInt,
  arguments: inout Arguments, types: UnsafePointer<any Any.Type>?, result: UnsafeMutableRawPointer,
  substitutions: UnsafeRawPointer?, witnessTables: UnsafeRawPointer?, witnessTableCount: UInt
) async throws
#else
private let canRunTarget = false

@concurrent private func runTarget<Arguments: DistributedTargetInvocationDecoder>(
  on actor: any AnyObject & Sendable, _ name: UnsafePointer<UInt8>?, _ nameLength: UInt,
  arguments: inout Arguments, types: UnsafePointer<any Any.Type>?, result: UnsafeMutableRawPointer,
  substitutions: UnsafeRawPointer?, witnessTables: UnsafeRawPointer?, witnessTableCount: UInt
) async throws { throw ExecuteDistributedTargetError(message: "not supported") }
#endif
