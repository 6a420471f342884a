#if Tools
import ArgumentParser
import Foundation
import Shoal
import Synchronization

/// The file of `shoal-bench run`: members, network and settings, and faults with their times.
struct ScenarioFile: Sendable {
  enum Verb: String, CaseIterable { case crash, kill, leave, start, restart, pause, freeze, cut, lose }

  enum Targets {
    case all, coordinator
    case share(Double)
    case count(Int)
    /// Members, zones or regions.
    case names([String])
  }

  /// A line that begins with `at`.
  struct Step {
    let line: Int
    let time: Duration
    let verb: Verb
    var targets = Targets.all
    /// How long the fault lasts; nil if it never ends, or takes a moment.
    var length: Duration?
    /// The time from one member to the next; nil for all at once.
    var interval: Duration?
    /// The share of lost packets, for `lose`.
    var percent = 0
  }

  /// A word of a line. A word in quotes is always a name.
  private typealias Word = (text: String, isQuoted: Bool)

  /// Limits beyond which a file is refused.
  static let (byteLimit, memberLimit, stepLimit, optionLimit) = (1 << 20, 5_000, 1_000, 100)
  static let timeLimit = Duration.seconds(8 * 86_400)
  private static let optionNames = [
    "latency", "jitter", "loss", "loss-pattern", "bandwidth", "regions", "region-latency", "region-loss", "zones",
    "preset", "set", "without",
  ]
  /// The files that were read. Each variant of a sweep asks again, but a pipe can be read only once.
  private static let known = Mutex<[String: ScenarioFile]>([:])

  let path: String
  /// The names of the members, oldest first; empty if the file gives only their number.
  private(set) var names: [String] = []
  private(set) var voters: (line: Int, names: [String]) = (0, [])
  private(set) var options: [(line: Int, name: String, value: String)] = []
  private(set) var steps: [Step] = []
  /// Whether `shoal incident` has derived the faults from observations.
  private(set) var isReconstruction = false

  static func read(_ path: String) throws -> ScenarioFile {
    try known.withLock { known in
      let file = try known[path] ?? ScenarioFile(path)
      known[path] = file
      return file
    }
  }

  func mistake(_ text: String, in line: Int) -> ValidationError { ValidationError("\(path), line \(line): \(text)") }

  private init(_ path: String) throws {
    self.path = path
    let text: String
    do { text = try TextFile.read(path, limit: Self.byteLimit) } catch {
      throw ValidationError("\(path) cannot be read: \(FileFailure.reason(for: error))")
    }
    for (place, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      do { try add(Self.words(of: line), line: place + 1) } catch { throw mistake("\(error)", in: place + 1) }
    }
    guard !steps.isEmpty else { throw ValidationError("\(path) has no fault; add a line such as: at 10s crash 30%") }
    // Options may depend on each other, so the wrong line is the first from which on the final error appears.
    func error(upTo count: Int) -> String? {
      do { _ = try RunOptions.parse(options.prefix(count).flatMap { ["--\($0.name)", $0.value] }) } catch {
        return RunOptions.message(for: error)
      }
      return nil
    }
    guard let final = error(upTo: options.count),
      let wrong = options.indices.first(where: { error(upTo: $0 + 1) == final })
    else { return }
    throw mistake(final, in: options[wrong].line)
  }

  /// Splits a line at spaces and commas, up to a `#`. A number and a unit behind it are one word.
  private static func words(of line: Substring) throws -> [Word] {
    guard !line.unicodeScalars.contains(where: { $0.properties.generalCategory == .control && $0 != "\t" }) else {
      throw ValidationError("the line has a control character")
    }
    guard !["#", nil].contains(line.first { !$0.isWhitespace }) else { return [] }
    var (words, rest) = ([Word](), line)
    let pattern = /"((?:[^"\\]|\\.)*)"|[“”]([^“”]*)[“”]|(#.*)|(?:[0-9],(?=[0-9])|[^\s,"])+|"/.matchingSemantics(
      .unicodeScalar)
    for _ in 0..<2 * memberLimit {
      guard let match = rest.firstMatch(of: pattern), match.3 == nil else { return words }
      rest = rest[match.range.upperBound...]
      if let name = match.1 ?? match.2 {
        words.append((String(name.replacing(/\\(.)/) { $0.1 }), true))
      } else if match.0 == "\"" {
        throw ValidationError("a quote is not closed")
      } else if ["%", "us", "ms", "s", "min", "h", "d"].contains(match.0), words.last?.text.last?.isNumber == true {
        words[words.count - 1].text += match.0
      } else {
        words.append((String(match.0), false))
      }
    }
    throw ValidationError("the line has too many words; a file has at most \(memberLimit) members")
  }

  private mutating func add(_ words: [Word], line: Int) throws {
    guard let first = words.first else { return }
    let keyword = String(first.text.lowercased().trimmingPrefix("--").prefix { $0 != ":" })
    let rest = Array(words.dropFirst().drop { !$0.isQuoted && ["=", ":"].contains($0.text) })
    switch first.text.dropLast().contains(":") ? "" : keyword {
    case "at":
      guard steps.count < Self.stepLimit else { throw ValidationError("a file has at most \(Self.stepLimit) faults") }
      steps.append(try Self.step(rest, line: line))
    case "members", "nodes":
      if rest.count > 1 || rest.first.map({ $0.isQuoted || $0.text.first?.isLetter == true }) == true {
        names = try Self.names(rest)
      }
      guard let count = names.isEmpty ? rest.first.flatMap({ Int($0.text) }) : names.count,
        (2...Self.memberLimit).contains(count)
      else {
        throw ValidationError("give the number or the names of 2 to \(Self.memberLimit) members, as in: members 50")
      }
      try add(option: "nodes", "\(count)", line: line)
    case "voters": voters = (line, try Self.names(rest))
    case "reconstruction" where rest.isEmpty: isReconstruction = true
    case _ where Self.optionNames.contains(keyword) && !first.text.dropLast().contains(":"):
      let value = rest.map(\.text).joined(separator: keyword == "set" && rest.contains { $0.text == "=" } ? "" : " ")
      guard !value.isEmpty, !value.contains(",") else {
        throw ValidationError("give \(keyword) one value, without a comma; lists to compare belong on the command line")
      }
      try add(option: keyword, value, line: line)
    default:
      let keywords = ["at", "members", "voters"] + Self.optionNames
      throw ValidationError(
        "a line begins with one of these words, not with \(first.text.prefix(40)): \(keywords.joined(separator: ", "))")
    }
  }

  private mutating func add(option name: String, _ value: String, line: Int) throws {
    if !["set", "without"].contains(name), let former = options.first(where: { $0.name == name }) {
      throw ValidationError("line \(former.line) gives this already")
    }
    guard options.count < Self.optionLimit else {
      throw ValidationError("a file has at most \(Self.optionLimit) settings")
    }
    options.append((line, name, value))
  }

  private static func names(_ words: [Word]) throws -> [String] {
    if let number = words.first(where: { !$0.isQuoted && $0.text.wholeMatch(of: /[0-9.,%]+/) != nil }) {
      throw ValidationError("\(number.text) stands among names; put a name of digits in quotes")
    }
    guard Set(words.map(\.text)).count == words.count, !words.isEmpty else {
      throw ValidationError("name each member once")
    }
    return words.map(\.text)
  }

  private static func step(_ words: [Word], line: Int) throws -> Step {
    func time(_ word: Word) throws -> Duration {
      guard let time = try? Quantity.duration(word.text.lowercased()), time <= timeLimit else {
        throw ValidationError(
          "\(word.text.prefix(40)) is not a time of up to eight days, such as 500ms, 10s, 2min or 1h")
      }
      return time
    }
    let start = try words.first.map(time)
    guard let start, words.count > 1, let verb = Verb(rawValue: words[1].text.lowercased()) else {
      let verbs = Verb.allCases.map(\.rawValue).joined(separator: ", ")
      throw ValidationError("write a time and one of these faults, as in \"at 10s crash 30%\": \(verbs)")
    }
    var (step, rest) = (Step(line: line, time: start, verb: verb), words.dropFirst(2))
    func take(_ keyword: String) throws -> Duration? {
      guard let place = rest.firstIndex(where: { !$0.isQuoted && $0.text.lowercased() == keyword }) else { return nil }
      guard place + 1 < rest.endIndex else { throw ValidationError("a time must follow \"\(keyword)\"") }
      defer { rest.removeSubrange(place...place + 1) }
      return try time(rest[place + 1])
    }
    (step.length, step.interval) = (try take("for"), try take("every"))
    guard step.length == nil || [.pause, .freeze, .cut, .lose].contains(verb) else {
      throw ValidationError("\(verb) takes a moment; leave out \"for\", and add a line that starts the member again")
    }
    if verb == .lose {
      guard let percent = rest.popFirst()?.text.wholeMatch(of: /([0-9]{1,3})%/).flatMap({ Int($0.1) }), percent <= 100
      else {
        throw ValidationError("write the lost packets in whole percent, as in: at 10s lose 20% for 30s")
      }
      step.percent = percent
    }
    guard let first = rest.first else {
      guard verb == .lose else { throw ValidationError("name the members: a name, a zone, 3, 30%, coordinator or all") }
      return step
    }
    let word = rest.count == 1 && !first.isQuoted ? first.text.lowercased() : ""
    if word == "coordinator" {
      step.targets = .coordinator
    } else if word.hasSuffix("%") {
      step.targets = .share(try Quantity.share(word))
    } else if let count = Int(word) {
      step.targets = .count(count)
    } else if word != "all" {
      step.targets = .names(try names(Array(rest)))
    }
    return step
  }
}
#endif
