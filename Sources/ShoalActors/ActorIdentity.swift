import Distributed
public import Shoal
import Synchronization

/// The identity of a distributed actor in a mesh.
///
/// A *keyed* actor has the name of its type and a key, and runs on the member that owns the key. An *anchored* actor
/// also has the NodeID of the process that created it, and ends with that process.
///
/// As text, and on the wire, identities look like `Cart/user:7` and `Worker@5f0c…/3`.
public struct ActorIdentity: Hashable, Sendable {
  /// Name of the actor's type; see `NamedActor`.
  public let type: String
  /// The actor's key. Actors without a key have a number instead, unique in their process.
  public let key: String
  /// The process to which the actor is bound; nil for an actor with a key, which can move.
  public let node: NodeID?

  init(type: String, key: String, node: NodeID? = nil) {
    self.type = type
    self.key = key
    self.node = node
  }

  /// Leaves the type out. That is quick, and few actors have equal keys but different types.
  public func hash(into hasher: inout Hasher) {
    hasher.combine(key)
    if let node { hasher.combine(node) }
  }
}

extension ActorIdentity: LosslessStringConvertible {
  public var description: String { type + (node.map { "@\($0)" } ?? "") + "/" + key }

  public init?(_ description: String) {
    let bytes = description.utf8
    guard let slash = bytes.firstIndex(of: UInt8(ascii: "/")) else { return nil }
    let (place, key) = (description[..<slash], String(description[bytes.index(after: slash)...]))
    if let at = place.utf8.lastIndex(of: UInt8(ascii: "@")),
      let node = NodeID(String(place[bytes.index(after: at)...]))
    {
      self.init(type: String(place[..<at]), key: key, node: node)
    } else {
      self.init(type: String(place), key: key)
    }
  }
}

extension ActorIdentity: Codable {
  public init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    let text = try container.decode(String.self)
    guard let identity = ActorIdentity(text) else {
      throw DecodingError.dataCorruptedError(in: container, debugDescription: "\"\(text)\" is not an actor's identity")
    }
    self = identity
  }

  public func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(description)
  }
}

/// An actor type that states its name on the wire, independent of its name in Swift.
///
/// ```swift
/// distributed actor ShoppingCart: NamedActor {
///   static let actorName = "Cart"
/// }
/// ```
/// Without this protocol, the name is the type's, with enclosing types and without the module: `Cart`, `Shop.Cart`. A
/// type that states its name can be renamed, and finds the state that it has kept under its name. On Linux, programs
/// with the old and the new name call each other's methods, if these keep their names, labels and names of types.
public protocol NamedActor {
  /// The type's name on the wire: up to 64 bytes of UTF-8 without "/" and "@", equal in all programs.
  ///
  /// After you rename an actor's type or module, and keep its `actorName`, these names still matter for calls between
  /// the two releases:
  ///
  /// | type | rule |
  /// |---|---|
  /// | arguments and results | They must keep their unqualified names, such as `Item` in `Shop.Cart.Item`. |
  /// | `@Resolvable` protocols, and types that are passed to generic methods | They must keep their fully qualified names. |
  /// | errors | They arrive with their type if it is declared in the actor, or at the top level of its module. |
  static var actorName: String { get }
}

/// Derives the names of actors from their types.
enum ActorTypeName {
  /// The names that were derived from types. A cache, because deriving a name is slow.
  private static let known = Mutex<[ObjectIdentifier: String]>([:])

  static func of(_ type: any Any.Type) -> String {
    if let name = known.withLock({ $0[ObjectIdentifier(type)] }) { return name }
    let name = (type as? any NamedActor.Type)?.actorName ?? derived(from: type)
    known.withLock { $0[ObjectIdentifier(type)] = name }
    return name
  }

  private static func derived(from type: any Any.Type) -> String {
    // The full name of a private type has a part in brackets, which is left out because it differs between processes.
    String(reflecting: type).split(separator: ".").dropFirst().filter { !$0.hasPrefix("(") }.joined(separator: ".")
  }

  /// Returns the name of a method, such as `add`, from the mangled name that identifies the method in calls.
  static func method(_ identifier: String) -> String {
    let whole = RemoteCallTarget(identifier).description.prefix { $0 != "(" }
    return String(whole.split(separator: ".").last ?? whole)
  }
}
