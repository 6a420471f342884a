import Distributed
import Shoal

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// Encodes and decodes the arguments and results of calls, and the values that actors keep in stores.
struct ActorCoder: MessageSerializer {
  let serializer: any MessageSerializer
  /// The actor system to which decoded references to actors belong.
  let system: MeshActorSystem

  func encode(_ value: some Encodable) throws -> [UInt8] {
    if serializer is JSONMessageSerializer, !(value is any ByteCodable),
      let json = (value as? any FastJSONPrimitive)?.json
    {
      return json
    }
    return try serializer.encode(value)
  }

  func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
    guard serializer is JSONMessageSerializer, !(type is any ByteCodable.Type) else {
      return try serializer.decode(type, from: bytes)
    }
    if let plain = (type as? any FastJSONPrimitive.Type)?.init(json: bytes), let value = plain as? Value {
      return value
    }
    let decoder = JSONDecoder()
    decoder.userInfo[.actorSystemKey] = system
    return try decoder.decode(type, from: Data(bytes))
  }
}

/// A call as it travels between processes.
///
/// ```
/// caller ── identity, method, substitutions, arguments ──▶ process of the actor
///        ◀── 0, result · 1, type of the error, error, text · 2, code, whether it may have run, text ──
/// ```
/// The answer has one of three forms, which begin with 0, 1 and 2. Each part is preceded by its length: four bytes, the
/// lowest first.
///
/// A call that an actor makes has its chain among the substitutions, in a form that Shoal 0.3 skips. Only the answer to
/// a call with a chain can have a fifth part: the member at which a former instance of the actor runs.
struct SerializedActorCall {
  /// The text with which the chain begins.
  private static let chainPrefix = WireTypeNameMapper.mark + "chain="

  let identity: ActorIdentity
  /// See `IncomingActorCall.chain`.
  let chain: MapNumber?
  let method: String
  /// The types that the call of a generic method uses for its type parameters. A type that this program lacks is left
  /// out, and the method then refuses the call.
  let substitutions: [any Any.Type]
  let arguments: [[UInt8]]

  init?(_ bytes: [UInt8]) {
    guard let parts = Parts.split(bytes), parts.count >= 3,
      let identity = ActorIdentity(String(decoding: parts[0], as: UTF8.self))
    else { return nil }
    self.identity = identity
    method = String(decoding: parts[1], as: UTF8.self)
    let words = String(decoding: parts[2], as: UTF8.self).split(separator: " ")
    substitutions = words.compactMap { WireTypeNameMapper.find(String($0)) }
    chain = words.last.flatMap {
      $0.hasPrefix(Self.chainPrefix) ? MapNumber($0.dropFirst(Self.chainPrefix.count)) : nil
    }
    arguments = Array(parts[3...])
  }

  /// Encodes a call. Throws an error when an argument cannot be encoded.
  static func bytes(
    _ invocation: ActorInvocation, of method: String, as call: IncomingActorCall, by coder: ActorCoder
  ) throws -> [UInt8] {
    var types = try invocation.substitutions.map { type in
      guard let name = WireTypeNameMapper.name(of: type) else {
        throw ActorArguments.Unreadable(description: "\(type) is private, so that other processes cannot find it")
      }
      return name
    }
    if let chain = call.chain { types.append("\(chainPrefix)\(chain)") }
    return Parts.join(
      [Array(call.identity.description.utf8), Array(method.utf8), Array(types.joined(separator: " ").utf8)]
        + (try invocation.arguments.map { try coder.encode($0) }))
  }
}

/// Converts between types and the names under which they are sent, so that another process finds the same type.
enum WireTypeNameMapper {
  /// This text in a mangled name shows that the name contains a memory address, as the names of private types do.
  fileprivate static let mark = "yXZ"

  /// Returns the name by which other processes find a type; nil for a private type.
  static func name(of type: any Any.Type) -> String? {
    _mangledTypeName(type).flatMap { $0.contains(mark) ? nil : $0 }
  }

  /// Finds a type by the name that another process has sent; nil when this program lacks the type.
  static func find(_ name: String) -> (any Any.Type)? { name.contains(mark) ? nil : _typeByName(name) }
}

extension ActorCallOutcome {
  /// The code under which `ActorCallError.isOverloaded` travels. Shoal 0.3 reads it as `.failed`, and so does not repeat
  /// the call.
  private static let overloaded = "overloaded"

  /// Encodes the outcome of a call, as the answer to the process that made the call.
  ///
  /// - Parameter errorName: returns the name by which the caller finds the type of an error.
  func bytes(by coder: ActorCoder, errorName: (any Any.Type) -> String? = WireTypeNameMapper.name(of:)) -> [UInt8] {
    switch self {
    case .answered(let bytes): return Parts.join([[0], bytes])
    case .returned(nil): return Parts.join([[0], []])
    case .returned(let value?):
      do { return Parts.join([[0], try coder.encode(value)]) } catch {
        return Self.failed(
          ActorCallError(.notCodable, "the result cannot be encoded: \(error)", mayHaveRun: true)
        ).bytes(by: coder)
      }
    case .threw(let error):
      let text = Array("\(error)".utf8)
      guard let value = error as? any Encodable, let encoded = try? coder.encode(value),
        let name = errorName(type(of: error))
      else { return Self.failed(ActorCallError(.failed, "\(error)", mayHaveRun: true)).bytes(by: coder) }
      return Parts.join([[1], Array(name.utf8), encoded, text])
    case .failed(let error):
      let code = error.isOverloaded ? Self.overloaded : error.code.rawValue
      let former = error.formerOwner.map { [Array($0.description.utf8)] } ?? []
      return Parts.join([[2], Array(code.utf8), [error.mayHaveRun ? 1 : 0], Array(error.message.utf8)] + former)
    }
  }

  /// Decodes the outcome of a call from the answer of the process that ran it.
  init(_ bytes: [UInt8], by coder: ActorCoder) {
    let parts = Parts.split(bytes) ?? []
    func text(_ place: Int) -> String { String(decoding: parts[place], as: UTF8.self) }
    switch (parts.first, parts.count) {
    case ([0], 2): self = .answered(parts[1])
    case ([1], 4):
      let type = WireTypeNameMapper.find(text(1)) as? any (Error & Decodable).Type
      let error = type.flatMap { try? coder.decode($0, from: parts[2]) as any Error }
      self = error.map { .threw($0) } ?? .failed(ActorCallError(.failed, text(3), mayHaveRun: true))
    case ([2], 4) where text(1) == Self.overloaded: self = .failed(.overloaded(text(3)))
    case ([2], 4...):
      var error = ActorCallError(.init(rawValue: text(1)) ?? .failed, text(3), mayHaveRun: parts[2] != [0])
      if parts.count > 4, !error.mayHaveRun { error.formerOwner = NodeID(text(4)) }
      self = .failed(error)
    default:
      self = .failed(ActorCallError(.notCodable, "the reply cannot be decoded", mayHaveRun: true))
    }
  }
}

private enum Parts {
  static func join(_ parts: [[UInt8]]) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(parts.reduce(0) { $0 + $1.count + 4 })
    for part in parts {
      for shift in stride(from: 0, to: 32, by: 8) { bytes.append(UInt8(truncatingIfNeeded: part.count >> shift)) }
      bytes += part
    }
    return bytes
  }

  /// Splits bytes into the parts that `join` has put together; nil when they have another form.
  static func split(_ bytes: [UInt8]) -> [[UInt8]]? {
    var parts: [[UInt8]] = []
    var place = 0
    while place < bytes.count {
      guard bytes.count - place >= 4 else { return nil }
      let count = (0..<4).reduce(0) { $0 | Int(bytes[place + $1]) << (8 * $1) }
      place += 4
      guard bytes.count - place >= count else { return nil }
      parts.append(Array(bytes[place..<place + count]))
      place += count
    }
    return parts
  }
}
