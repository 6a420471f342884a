#if Bench
import ArgumentParser
import Foundation
import ShoalIncidents
import ShoalInput
import Synchronization

/// The file of `shoal-bench run`: members, network and settings, and faults with their times.
struct ScenarioFile: Sendable {
  private typealias Word = ScenarioStep.Word

  /// The options that lines of a file stand for.
  private struct Options: ParsableArguments {
    @OptionGroup var run: RunOptions
    @OptionGroup var updates: SteadyUpdates.Options
  }

  /// Limits beyond which a file is refused.
  static let (byteLimit, memberLimit, stepLimit, optionLimit) = (1 << 20, 5_000, 1_000, 100)
  static let timeLimit = Duration.seconds(8 * 86_400)
  private static let optionNames = [
    "latency", "jitter", "loss", "loss-pattern", "bandwidth", "regions", "region-latency", "region-loss", "zones",
    "preset", "set", "without", "updates",
  ]
  /// The files that were read. Each variant of a sweep asks again, but a pipe can be read only once.
  private static let known = Mutex<[String: ScenarioFile]>([:])

  let path: String
  /// The names of the members, oldest first; empty if the file gives only their number.
  private(set) var names: [String] = []
  private(set) var voters: (line: Int, names: [String]) = (0, [])
  private(set) var options: [(line: Int, name: String, value: String)] = []
  /// The members that are no workers, and those that never coordinate; nil without such a line.
  private(set) var servers: (line: Int, targets: ScenarioStep.Targets)?
  private(set) var notEligible: (line: Int, targets: ScenarioStep.Targets)?
  /// The faults, with one step for each repeat.
  private(set) var steps: [ScenarioStep] = []
  /// Whether `shoal incident` has derived the faults from observations.
  private(set) var isReconstruction = false
  /// What happened to the real cluster, and until when; nil if the file does not say.
  private(set) var observed: OutageSummary?
  private(set) var observedUntil: Duration?
  /// The words that have followed `observed`, each with its line.
  private var observations: [String: Int] = [:]
  /// Parts of the real cluster that the file lacks.
  private(set) var notReplayed: [String] = []

  /// The file's members, network and settings as options of `run`.
  var words: [String] { options.flatMap { ["--\($0.name)", $0.value] } }

  static func read(_ path: String) throws -> ScenarioFile {
    try known.withLock { known in
      let file = try known[path] ?? ScenarioFile(path)
      known[path] = file
      return file
    }
  }

  func mistake(_ text: String, in line: Int) -> ValidationError { ValidationError("\(path), line \(line): \(text)") }

  private init(_ path: String) throws {
    let text: String
    do { text = try TextFile.read(path, limit: Self.byteLimit) } catch {
      throw ValidationError("\(path) cannot be read: \(FileFailure.reason(for: error))")
    }
    try self.init(text, path: path)
  }

  /// - Parameter path: what the text is called in errors.
  init(_ text: String, path: String) throws {
    self.path = path
    for (place, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      do { try add(Self.words(of: line), line: place + 1) } catch { throw mistake("\(error)", in: place + 1) }
    }
    guard !steps.isEmpty || options.contains(where: { $0.name == "updates" }) else {
      throw ValidationError("\(path) has no fault; add a line such as: at 10s crash 30%")
    }
    if let line = observations.values.min(),
      let absent = ["no-coordinator", "deaths", "failovers"].first(where: { observations[$0] == nil })
    {
      throw mistake("the real outcome is incomplete; add a line \"observed \(absent)\"", in: line)
    }
    // Options may depend on each other, so the wrong line is the first from which on the final error appears.
    func error(upTo count: Int) -> String? {
      do { _ = try Options.parse(options.prefix(count).flatMap { ["--\($0.name)", $0.value] }) } catch {
        return Options.message(for: error)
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
      var step = try ScenarioStep(rest, line: line, members: names)
      guard steps.count + step.repeats.count <= Self.stepLimit else {
        throw ValidationError("a file has at most \(Self.stepLimit) faults, with their repeats")
      }
      for _ in 0..<step.repeats.count {
        steps.append(step)
        step.time += step.repeats.period
      }
    case "members", "nodes":
      if rest.count > 1 || rest.first.map({ $0.isQuoted || $0.text.first?.isLetter == true }) == true {
        names = try ScenarioStep.names(rest)
      }
      guard let count = names.isEmpty ? rest.first.flatMap({ Int($0.text) }) : names.count,
        (2...Self.memberLimit).contains(count)
      else {
        throw ValidationError("give the number or the names of 2 to \(Self.memberLimit) members, as in: members 50")
      }
      try add(option: "nodes", "\(count)", line: line)
    case "voters": voters = (line, try ScenarioStep.names(rest))
    case "servers": servers = (line, try ScenarioStep.targets(rest))
    case "not-eligible": notEligible = (line, try ScenarioStep.targets(rest))
    case "not-replayed": notReplayed += rest.map(\.text)
    case "observed":
      try add(observation: rest)
      observations[rest[0].text] = line
    case "reconstruction" where rest.isEmpty: isReconstruction = true
    case _ where Self.optionNames.contains(keyword) && !first.text.dropLast().contains(":"):
      let value = rest.map(\.text).joined(separator: keyword == "set" && rest.contains { $0.text == "=" } ? "" : " ")
      guard !value.isEmpty, !value.contains(",") else {
        throw ValidationError("give \(keyword) one value, without a comma; lists to compare belong on the command line")
      }
      try add(option: keyword, value, line: line)
    default:
      let keywords = ["at", "members", "voters", "servers", "not-eligible", "observed"] + Self.optionNames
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

  private mutating func add(observation words: [Word]) throws {
    var summary = observed ?? OutageSummary()
    let values = Array(words.dropFirst())
    switch words.first?.text {
    case "deaths": summary.dead = Set(values.map(\.text))
    case "no-coordinator" where values.count == 1:
      summary.secondsWithoutCoordinator = try ScenarioStep.time(values[0]) / .seconds(1)
    case "no-term" where values.count == 1: summary.secondsWithoutTerm = try ScenarioStep.time(values[0]) / .seconds(1)
    case "until" where values.count == 1: observedUntil = try ScenarioStep.time(values[0])
    case "failovers" where values.count == 1 && UInt16(values[0].text) != nil:
      summary.failovers = Int(values[0].text) ?? 0
    default:
      throw ValidationError(
        "after \"observed\", write no-coordinator TIME, no-term TIME, deaths NAMES, failovers NUMBER or until TIME")
    }
    observed = summary
  }
}
#endif
