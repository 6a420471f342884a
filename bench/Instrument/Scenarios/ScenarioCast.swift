#if Bench
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// The members of a scenario's file, under the names that the simulator gives them: `node-0` and so on.
struct ScenarioCast {
  let file: ScenarioFile
  /// The number of members at the beginning.
  let founders: Int
  /// The file's name of each member, also of those that join later.
  private(set) var names: [String]
  /// The new members of each step, by its place in the file.
  private(set) var joiners: [Int: [String]] = [:]
  private let topology: Topology?
  private var numbers: [String: Int]

  /// - Throws: a `ValidationError` if the file names members that do not exist, or too many.
  init(_ file: ScenarioFile, nodes: Int, topology: Topology?) throws {
    guard file.names.isEmpty || file.names.count == nodes else {
      throw ValidationError("\(file.path) names its \(file.names.count) members; leave out --nodes")
    }
    (self.file, founders, self.topology) = (file, nodes, topology)
    names = file.names.isEmpty ? Self.simulated(0..<nodes) : file.names
    numbers = Dictionary(uniqueKeysWithValues: names.enumerated().map { ($1, $0) })
    for (place, step) in file.steps.enumerated().sorted(by: { $0.element.time < $1.element.time })
    where step.verb == .join {
      try add(joinersOf: step, at: place)
    }
    guard try members(.names(file.voters.names), line: file.voters.line).count <= Quorum.seatLimit else {
      throw file.mistake("name at most \(Quorum.seatLimit) voters", in: file.voters.line)
    }
    for (line, targets) in [file.servers, file.notEligible].compactMap(\.self) { _ = try members(targets, line: line) }
    if let (line, servers) = file.servers, try members(servers, line: line).first != all.first {
      throw file.mistake("the oldest member starts the cluster, so \(names[0].prefix(80)) must be a server", in: line)
    }
    for step in file.steps {
      if let peers = step.peers { _ = try count(of: peers, line: step.line) }
      guard try end(of: step) <= ScenarioFile.timeLimit else {
        throw file.mistake("the fault ends after more than eight days", in: step.line)
      }
    }
  }

  private static func simulated(_ numbers: some Sequence<Int>) -> [String] { numbers.map { "node-\($0)" } }

  private mutating func add(joinersOf step: ScenarioStep, at place: Int) throws {
    var new: [String] = []
    if case .count(let count) = step.targets { new = Self.simulated(names.count..<names.count + count) }
    if case .names(let given) = step.targets { new = given }
    guard names.count + new.count <= max(founders, ScenarioFile.memberLimit) else {
      throw file.mistake("a file has at most \(ScenarioFile.memberLimit) members", in: step.line)
    }
    joiners[place] = Self.simulated(names.count..<names.count + new.count)
    for name in new {
      guard numbers.updateValue(names.count, forKey: name) == nil else {
        throw file.mistake(
          "\(name.prefix(80)) is a member already; use \"start\" for a member that is down", in: step.line)
      }
      names.append(name)
    }
  }

  var all: [String] { Self.simulated(names.indices) }

  /// The file's name for each of the simulator's.
  var aliases: [String: String] { Dictionary(uniqueKeysWithValues: zip(all, names)) }

  var voters: Set<String> { Set((try? members(.names(file.voters.names), line: 0)) ?? []) }

  /// The time at which the last fault ends.
  var length: Duration { file.steps.compactMap { try? end(of: $0) }.max() ?? .zero }

  /// The members with these names, or in these zones and regions; for a number, the first ones.
  func members(_ targets: ScenarioStep.Targets, line: Int) throws -> [String] {
    switch targets {
    case .all: return all
    case .coordinator: throw file.mistake("name members, or give their number", in: line)
    case .count, .share: return Self.simulated(0..<(try count(of: targets, line: line)))
    case .names(let names):
      return Self.simulated(Set(try names.flatMap { try numbers(named: $0, line: line) }).sorted())
    }
  }

  private func numbers(named name: String, line: Int) throws -> [Int] {
    if let number = numbers[name] { return [number] }
    let inside = names.indices.filter { number in
      topology.map { $0.tags(at: $0.place(of: number)).values.contains(name) } == true
    }
    guard inside.isEmpty else { return inside }
    let known = file.names.isEmpty ? "node-0 to node-\(founders - 1)" : ChartTextFormatter.names(file.names)
    throw file.mistake(
      "\(name.prefix(80)) is no member (\(known)), and no zone or region that the lines zones and regions make",
      in: line)
  }

  func count(of targets: ScenarioStep.Targets, line: Int) throws -> Int {
    let count =
      switch targets {
      case .all: names.count
      case .coordinator: 1
      case .share(let share): share > 0 && share <= 1 ? max(1, Int((share * Double(founders)).rounded())) : 0
      case .count(let count): count
      case .names: try members(targets, line: line).count
      }
    guard (1...names.count).contains(count) else {
      throw file.mistake("give 1 to \(names.count) members, or up to 100%", in: line)
    }
    return count
  }

  private func end(of step: ScenarioStep) throws -> Duration {
    step.time + (step.interval ?? .zero) * (try count(of: step.targets, line: step.line) - 1) + (step.length ?? .zero)
  }
}
#endif
