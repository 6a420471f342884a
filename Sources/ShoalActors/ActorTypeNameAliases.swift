import Distributed
import Synchronization

/// Translates names between a program and a release of it in which an actor's type or module has another name.
///
/// A call carries the mangled name of its method, with the caller's module and type. The receiver runs the method of
/// its own type that has the same signature.
enum ActorTypeNameAliases {
  /// The methods of one type of actor.
  private struct Methods {
    /// The text with which the mangled names begin; nil for private and generic types.
    let beginning: String?
    /// The mangled names; empty when they are not known.
    var names: Set<String> = []
    var bySignature: [String: [String]] = [:]
    /// The own names of methods, by the names that other releases have sent.
    var translations: [String: String] = [:]

    init(of type: any Any.Type) {
      beginning = WireTypeNameMapper.name(of: type).flatMap { $0.hasSuffix("G") ? nil : "$s" + $0 }
    }

    /// Finds the type's methods among those of the program. That takes time, so it is done when they are first needed.
    mutating func load(_ type: any Any.Type) {
      let path = ActorTypeNameAliases.path(of: type)
      let own = all.filter { $0.method.path == path }
      // Private types in two files can have one path. Their methods cannot be told apart.
      guard Set(own.map(\.method.owner)).count == 1 else { return }
      names = Set(own.map(\.name))
      bySignature = Dictionary(grouping: own, by: \.method.signature).mapValues { Array(Set($0.map(\.name))) }
    }
  }

  /// Most translations that are remembered for one type. Further names are translated in each call.
  private static let translationLimit = 1_000

  private static let all = DistributedMethodTable.names.compactMap { name in
    MethodName(name).map { (name: name, method: $0) }
  }
  private static let known = Mutex<[ObjectIdentifier: Methods]>([:])

  /// Returns the mangled name of a type's method that a call means; nil when the type has none. Running the method of
  /// another type would damage memory.
  ///
  /// - Parameter substitutions: the types for the method's type parameters. If the method comes from a protocol, the
  ///   first of them is the actor's type or a stub.
  static func method(_ name: String, _ substitutions: [any Any.Type], in type: any Any.Type) -> String? {
    if let first = substitutions.first, first == type || first is any _DistributedActorStub.Type { return name }
    return known.withLock { known in
      translate(name, of: type, by: &known[ObjectIdentifier(type), default: Methods(of: type)])
    }
  }

  /// The names of a type's module, of its enclosing types, and of the type itself.
  private static func path(of type: any Any.Type) -> [Substring] {
    String(reflecting: type).prefix { $0 != "<" }.split(separator: ".").filter { !$0.hasPrefix("(") }
  }

  private static func translate(_ name: String, of type: any Any.Type, by methods: inout Methods) -> String? {
    if let beginning = methods.beginning, name.hasPrefix(beginning) { return name }
    if let own = methods.translations[name] { return own }
    if methods.names.isEmpty { methods.load(type) }
    if methods.names.contains(name) { return name }
    // Without the list, only the names of the module and the type show whose method a private or generic type is asked for.
    if methods.names.isEmpty, methods.beginning == nil {
      return MethodName(name).map { $0.path == path(of: type) } == false ? nil : name
    }
    guard let matches = MethodName(name).flatMap({ methods.bySignature[$0.signature] }), matches.count == 1 else {
      return nil
    }
    if methods.translations.count < translationLimit { methods.translations[name] = matches[0] }
    return matches[0]
  }

  /// Returns the name by which the caller of a method finds the type of an error; nil for a private type. An error that
  /// is declared directly in a renamed type or module has another name there.
  static func name(of error: any Any.Type, thrownBy type: any Any.Type, for method: String) -> String? {
    guard let name = WireTypeNameMapper.name(of: error), let kind = name.last else { return nil }
    guard known.withLock({ $0[ObjectIdentifier(type)]?.translations[method] != nil }), let caller = MethodName(method)
    else { return name }
    let (path, own) = (String(reflecting: error).split(separator: "."), String(reflecting: type).split(separator: "."))
    let context =
      path.dropLast() == own[...] ? caller.owner : path.dropLast() == own.prefix(1) ? caller.path.first : nil
    guard let context, let last = path.last, last.allSatisfy(\.isASCII), "VOC".contains(kind) else { return name }
    // The mangled name of the caller's method begins with that of its module and type.
    let beginning = method.indices.lazy.map { String(method[...$0]) }.first {
      DistributedMethodTable.demangle($0) == String(context)
    }
    return beginning.map { "\($0.dropFirst(2))\(last.count)\(last)\(kind)" } ?? name
  }
}

/// The parts of the name of a distributed method, such as `Shop.Cart.add(Shop.Cart.Item) async throws -> Swift.Int`.
private struct MethodName {
  /// Longest mangled name that is read, in bytes.
  private static let limit = 2_048
  private static let beginning = "distributed thunk "

  /// The type of the method: `Shop.Cart`, or `Shop.(Cart in _5F0C)` for a private type.
  let owner: Substring
  /// The names of the module and of the types around the method: `Shop`, `Cart`.
  let path: [Substring]
  /// The method with its labels and types, without modules and enclosing types: `add(Item) async throws -> Int`. The
  /// method's own type is `Self`.
  let signature: String

  init?(_ mangled: String) {
    guard mangled.utf8.count <= Self.limit, let whole = DistributedMethodTable.demangle(mangled),
      whole.hasPrefix(Self.beginning)
    else { return nil }
    var text = whole.dropFirst(Self.beginning.count)
    if text.hasPrefix("(extension in ") { text = text.drop { $0 != ":" }.dropFirst() }
    let names = Self.takePath(from: &text)
    guard names.count >= 3, let method = names.last else { return nil }
    owner = whole[names[0].startIndex..<names[names.count - 2].endIndex]
    path = names.dropLast().map(Self.plain)
    var signature = String(Self.plain(method))
    while let next = text.first {
      guard Self.isLetter(next) else {
        signature.append(text.removeFirst())
        continue
      }
      let names = Self.takePath(from: &text).map(Self.plain)
      signature += names == path ? "Self" : names.last ?? ""
    }
    self.signature = signature
  }

  private static func isLetter(_ character: Character) -> Bool {
    character.isLetter || character.isNumber || character == "_" || !character.isASCII
  }

  /// Reads names that are joined by dots. The name of a private declaration stands in brackets.
  private static func takePath(from text: inout Substring) -> [Substring] {
    var names: [Substring] = []
    while true {
      let isPrivate = !names.isEmpty && text.first == "("
      let name = isPrivate ? text.prefix(text.prefix { $0 != ")" }.count + 1) : text.prefix(while: isLetter)
      names.append(name)
      text = text[name.endIndex...]
      guard text.first == "." else { return names }
      text = text.dropFirst()
    }
  }

  /// Returns `Cart` for `Cart`, and for `(Cart in _5F0C)`.
  private static func plain(_ name: Substring) -> Substring { name.drop { $0 == "(" }.prefix(while: isLetter) }
}
