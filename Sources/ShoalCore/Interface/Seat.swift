/// A voter's place in the quorum, worth one vote. A coordinator needs a majority of the votes.
public struct Seat: Sendable, Hashable {
  /// Name of the member that has the vote. Nil while no member has it, or while this node does not know the name.
  public let name: String?
  /// Whether a living member is called `name`.
  public let isPresent: Bool
  /// Name of a present member that is spelled almost like `name`, when no member is called `name`: most likely the
  /// member that was meant.
  public let similarName: String?
  /// Whether the vote waits for a server that takes it.
  package var isVacant = false
}

extension Seat: CustomStringConvertible {
  /// Name of the voter, with the similar name that was most likely meant, if any.
  public var description: String {
    guard let name else { return isVacant ? "a vacancy" : "an unknown voter" }
    return similarName.map { "\(name) (no member has this name; did you mean \($0)?)" } ?? name
  }
}

extension String {
  /// Whether two names differ only in case, in signs such as blanks, quotes and hyphens, or in a domain behind the name
  /// of the host.
  package func isSpelledAlmost(like other: String) -> Bool {
    func letters(_ name: some StringProtocol) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }
    /// Whether `name` is the host of the domain name `full`.
    func isHost(_ name: String, of full: String) -> Bool {
      !name.contains(".") && full.contains(".") && letters(name) == letters(full.prefix { $0 != "." })
    }
    let own = letters(self)
    return !own.isEmpty && (own == letters(other) || isHost(self, of: other) || isHost(other, of: self))
  }
}
