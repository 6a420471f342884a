#if Bench
import ArgumentParser

/// A line of a scenario's file that begins with `at`: a fault with its time.
struct ScenarioStep: Sendable {
  enum Verb: String, CaseIterable {
    case crash, kill, leave, start, restart, join, pause, freeze, slow, cut, lose, delay
    case fillDisk = "fill-disk"
    case wrongKey = "wrong-key"

    var lasts: Bool { [.pause, .freeze, .slow, .fillDisk, .wrongKey].contains(self) || hitsLinks }
    var hitsLinks: Bool { [.cut, .lose, .delay].contains(self) }
  }

  enum Targets: Sendable {
    case all, coordinator
    case share(Double)
    case count(Int)
    /// Members, zones, regions, or the roles `servers` and `workers`.
    case names([String])
    /// A share or a count of the named members.
    indirect case part(Targets, of: [String])
  }

  /// A word that narrows a fault of links down.
  enum Detail: String, CaseIterable { case inbound, outbound, udp, tcp, rejecting, separately }

  /// A word of a line. A word in quotes is always a name.
  typealias Word = (text: String, isQuoted: Bool)

  let line: Int
  var time: Duration
  let verb: Verb
  private(set) var targets = Targets.all
  /// The other ends of the affected links; nil for all other members.
  private(set) var peers: Targets?
  private(set) var details: Set<Detail> = []
  /// How long the fault lasts; nil if it never ends, or takes a moment.
  private(set) var length: Duration?
  /// The time from one member to the next; nil for all at once.
  private(set) var interval: Duration?
  /// How often the line is played, and the time from one beginning to the next.
  private(set) var repeats: (count: Int, period: Duration) = (1, .zero)
  /// The share of lost packets, for `lose`.
  private(set) var percent = 0
  /// The added time, for `delay` and `slow`.
  private(set) var lag = Duration.zero

  /// - Parameter members: the names that the file has declared. They are no keywords.
  init(_ words: [Word], line: Int, members: [String]) throws {
    let start = try words.first.map(Self.time)
    guard let start, words.count > 1, let verb = Verb(rawValue: words[1].text.lowercased()) else {
      let verbs = Verb.allCases.map(\.rawValue).joined(separator: ", ")
      throw ValidationError("write a time and one of these faults, as in \"at 10s crash 30%\": \(verbs)")
    }
    (self.line, time, self.verb) = (line, start, verb)
    var rest = Array(words.dropFirst(2))
    func place(of keyword: String) -> Int? {
      let isName = !["for", "every"].contains(keyword) && members.contains { $0.lowercased() == keyword }
      return isName ? nil : rest.firstIndex { !$0.isQuoted && $0.text.lowercased() == keyword }
    }
    func take(_ keyword: String) throws -> Duration? {
      guard let place = place(of: keyword) else { return nil }
      guard place + 1 < rest.endIndex else { throw ValidationError("a time must follow \"\(keyword)\"") }
      defer { rest.removeSubrange(place...place + 1) }
      return try Self.time(rest[place + 1])
    }
    if let place = place(of: "repeat") {
      let clause = Array(rest[place...].prefix(4))
      guard clause.count == 4, let count = Int(clause[1].text), (1...ScenarioFile.stepLimit).contains(count),
        clause[2].text.lowercased() == "every"
      else { throw ValidationError("write 1 to \(ScenarioFile.stepLimit) repeats, as in: repeat 5 every 10s") }
      repeats = (count, try Self.time(clause[3]))
      rest.removeSubrange(place..<place + 4)
    }
    (length, interval) = (try take("for"), try take("every"))
    for detail in Detail.allCases {
      guard let place = place(of: detail.rawValue) else { continue }
      details.insert(detail)
      rest.remove(at: place)
    }
    if let place = place(of: "from") {
      peers = try Self.targets(Array(rest[(place + 1)...]))
      rest.removeSubrange(place...)
    }
    try takeAmount(from: &rest)
    if !rest.isEmpty || verb != .lose && verb != .delay { targets = try Self.targets(rest) }
    try validate()
  }

  private mutating func takeAmount(from words: inout [Word]) throws {
    guard [.lose, .delay, .slow].contains(verb) else { return }
    let amount = words.isEmpty ? "" : words.removeFirst().text.lowercased()
    if verb == .lose {
      guard let percent = amount.wholeMatch(of: /([0-9]{1,3})%/).flatMap({ Int($0.1) }), percent <= 100 else {
        throw ValidationError("write the lost packets in whole percent, as in: at 10s lose 20% for 30s")
      }
      self.percent = percent
    } else {
      guard let lag = try? Quantity.duration(amount), lag <= .seconds(60) else {
        throw ValidationError("write a time of up to a minute first, as in: at 10s \(verb) 50ms node-3 for 30s")
      }
      self.lag = lag
    }
  }

  private func validate() throws {
    guard length == nil || verb.lasts else {
      throw ValidationError("\(verb) takes a moment; leave out \"for\", and add a line that starts the member again")
    }
    let allowed: Set<Detail> = verb == .cut ? Set(Detail.allCases) : verb.hitsLinks ? [.inbound, .outbound] : []
    if let word = details.subtracting(allowed).map(\.rawValue).min() ?? (peers != nil && !verb.hitsLinks ? "from" : nil)
    {
      throw ValidationError(
        "\"\(word)\" does not apply to \(verb.rawValue); leave it out, or put a member of that name in quotes")
    }
    let rivals: [[Detail]] = [[.inbound, .outbound], [.udp, .tcp, .rejecting]]
    if let both = rivals.map({ $0.filter(details.contains) }).first(where: { $0.count > 1 }) {
      throw ValidationError("\"\(both[0])\" and \"\(both[1])\" contradict each other; leave one out")
    }
    guard repeats.count == 1 || repeats.period > (length ?? .zero) && (length != nil || !verb.lasts) else {
      throw ValidationError("a fault must end before it is repeated; give \"for\" a shorter time than \"repeat\"")
    }
    if verb == .wrongKey, case .all = targets {
      throw ValidationError("all members would share the wrong key, so nothing would change; name some of them")
    }
    guard verb == .join else { return }
    switch targets {
    case .count(1...ScenarioFile.memberLimit): return
    case .names where repeats.count == 1: return
    default: throw ValidationError("give the number of new members, or their names without \"repeat\"")
    }
  }

  static func time(_ word: Word) throws -> Duration {
    guard let time = try? Quantity.duration(word.text.lowercased()), time <= ScenarioFile.timeLimit else {
      throw ValidationError("\(word.text.prefix(40)) is not a time of up to eight days, such as 500ms, 10s, 2min or 1h")
    }
    return time
  }

  static func targets(_ words: [Word]) throws -> Targets {
    guard let first = words.first else {
      throw ValidationError("name the members: a name, a zone, 3, 30%, 2 of servers, coordinator or all")
    }
    if words.count > 2, !words[1].isQuoted, words[1].text.lowercased() == "of" {
      let amount = try targets([first])
      switch amount {
      case .share, .count:
        if words.count == 3, case .all = try targets([words[2]]) { return amount }
        return .part(amount, of: try names(Array(words.dropFirst(2))))
      case .all, .coordinator, .names, .part: break
      }
    }
    let word = words.count == 1 && !first.isQuoted ? first.text.lowercased() : ""
    if word.hasSuffix("%") { return .share(try Quantity.share(word)) }
    if let count = Int(word) { return .count(count) }
    return word == "coordinator" ? .coordinator : word == "all" ? .all : .names(try names(words))
  }

  static func names(_ words: [Word]) throws -> [String] {
    if let number = words.first(where: { !$0.isQuoted && $0.text.wholeMatch(of: /[0-9.,%]+/) != nil }) {
      throw ValidationError("\(number.text) stands among names; put a name of digits in quotes")
    }
    guard Set(words.map(\.text)).count == words.count, !words.isEmpty else {
      throw ValidationError("name each member once")
    }
    return words.map(\.text)
  }
}
#endif
