#if Tools
/// What one token allows: a role for the whole cluster, or only the use of some stores.
package enum TokenPermissions: Sendable, Hashable {
  case role(AccessRole)
  /// Names of stores. A final `*` matches all stores that begin with the text before it, except Shoal's own.
  case stores([String])

  /// What a request is about.
  package enum Subject: Sendable, Hashable {
    case cluster
    /// The entries of one store.
    case store(String)
    /// The placement of keys, which clients of any store may ask for, or a store whose name is checked later.
    case anyStore
  }

  /// Reads the first word of a line in a token file: a role, or a list as in `stores:orders,cache.*`.
  init?(_ word: Substring) {
    guard let list = word.wholeMatch(of: /stores:(.+)/)?.1 else {
      guard let role = AccessRole(rawValue: String(word)) else { return nil }
      self = .role(role)
      return
    }
    let names = list.split(separator: ",", omittingEmptySubsequences: false)
    guard names.allSatisfy({ !$0.isEmpty && !$0.dropLast().contains("*") }) else { return nil }
    self = .stores(names.map(String.init))
  }

  /// Nil for a token that is limited to stores.
  var role: AccessRole? { if case .role(let role) = self { role } else { nil } }

  func allows(_ needed: AccessRole, on subject: Subject) -> Bool {
    switch (self, subject) {
    case (.role(let role), _): role >= needed
    case (.stores, .cluster): false
    case (.stores, .anyStore): needed <= .operate
    // Stores are told apart by the bytes of their names, and strings are not.
    case (.stores(let names), .store(let store)):
      needed <= .operate
        && names.map(\.utf8).contains {
          guard $0.last == UInt8(ascii: "*") else { return store.utf8.elementsEqual($0) }
          return store.utf8.starts(with: $0.dropLast()) && !store.utf8.starts(with: "shoal.".utf8)
        }
    }
  }
}
#endif
