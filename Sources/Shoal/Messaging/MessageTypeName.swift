import ShoalCore
import Synchronization

/// A type that states the name under which its values are sent, independent of its name in Swift.
///
/// ```swift
/// struct Quote: Codable, NamedMessage {
///   static let messageName = "orders.quote"
///   var id: Int
/// }
/// ```
/// Without this protocol, the name is the type's, with enclosing types and without the module: `Quote`, `Order.Line`,
/// `Page<Quote>`. If one program renames such a type, other programs no longer understand its messages. A type that
/// states its name can be renamed safely.
public protocol NamedMessage {
  /// The type's name on the wire: 1 to 255 bytes of UTF-8, equal in all programs that exchange the type.
  static var messageName: String { get }
}

/// Derives names from the types of values. Values are sent under these names.
package enum MessageTypeName {
  /// The names that were derived from types. A cache, because deriving a name is slow.
  private static let known = Mutex<[ObjectIdentifier: String]>([:])
  /// The full names of types, with modules, by the names under which values of these types are sent.
  private static let fullNames = Mutex<[String: String]>([:])

  package static func of(_ type: any Any.Type) -> String {
    if let named = type as? any NamedMessage.Type { return named.messageName }
    let key = ObjectIdentifier(type)
    if let name = known.withLock({ $0[key] }) { return name }
    let fullName = String(reflecting: type)
    let name = portable(fullName)
    known.withLock { $0[key] = name }
    fullNames.withLock { $0[name] = fullName }
    return name
  }

  /// Returns the full name of the type whose messages are sent under a name; nil for a name that was given by hand.
  static func full(of name: String) -> String? { fullNames.withLock { $0[name] } }

  /// Removes from a type's full name the parts that differ between processes: modules, and the addresses of private
  /// contexts.
  ///
  /// - Parameter reflected: for instance `Shop.Page<Shop.(unknown context at $7f01).Quote>`, which becomes
  ///   `Page<Quote>`.
  package static func portable(_ reflected: String) -> String {
    var name = ""
    var part = ""
    var depth = 0
    func endPart() {
      // After a closing bracket, as in `Array<Int>.Page`, a part belongs to the type before it, so it has no module to
      // remove.
      let names = part.split(separator: ".")
      name +=
        part.first == "."
        ? "." + names.joined(separator: ".") : names.dropFirst(names.count > 1 ? 1 : 0).joined(separator: ".")
      part = ""
    }
    for character in reflected {
      switch character {
      case "(": depth += 1
      case ")": depth -= 1
      case _ where depth > 0: break
      case "<", ">", ",", " ":
        endPart()
        name.append(character)
      // The colon belongs to a mark before a type, such as `(extension in Shop):`, and is left out with it.
      case ":": endPart()
      default: part.append(character)
      }
    }
    endPart()
    return name
  }
}
