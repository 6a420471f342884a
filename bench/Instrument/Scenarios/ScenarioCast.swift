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
  /// The members that are no workers; nil if the file names no servers.
  private(set) var servers: [String]?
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
    if let (line, targets) = file.servers {
      servers = try members(targets, line: line)
      guard servers?.first == all.first else {
        throw file.mistake("the oldest member starts the cluster, so \(names[0].prefix(80)) must be a server", in: line)
      }
    }
    guard try members(.names(file.voters.names), line: file.voters.line).count <= Quorum.seatLimit else {
      throw file.mistake("name at most \(Quorum.seatLimit) voters", in: file.voters.line)
    }
    if let (line, targets) = file.notEligible { _ = try members(targets, line: line) }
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

  /// The members with these names, roles, zones or regions; for a number, the first ones.
  func members(_ targets: ScenarioStep.Targets, line: Int) throws -> [String] {
    switch targets {
    case .all: return all
    case .coordinator: throw file.mistake("name members, or give their number", in: line)
    case .count, .share: return Self.simulated(0..<(try count(of: targets, line: line)))
    case .names(let names):
      return Self.simulated(Set(try names.flatMap { try numbers(named: $0, line: line) }).sorted())
    case .part(_, let names):
      return Array(try members(.names(names), line: line).prefix(try count(of: targets, line: line)))
    }
  }

  private func numbers(named name: String, line: Int) throws -> [Int] {
    if let number = numbers[name] { return [number] }
    let inside = names.indices.filter { number in
      topology.map { $0.tags(at: $0.place(of: number)).values.contains(name) } == true
    }
    guard inside.isEmpty else { return inside }
    if ["servers", "workers"].contains(name.lowercased()) {
      return try numbers(withRole: name.lowercased(), line: line)
    }
    let known = file.names.isEmpty ? "node-0 to node-\(founders - 1)" : ChartTextFormatter.names(file.names)
    throw file.mistake(
      "\(name.prefix(80)) is no member (\(known)), and no zone or region that the lines zones and regions make",
      in: line)
  }

  private func numbers(withRole role: String, line: Int) throws -> [Int] {
    guard let servers = servers.map(Set.init) else {
      throw file.mistake("the file has no \(role); add a line such as: servers 3", in: line)
    }
    let found = all.enumerated().filter { servers.contains($0.element) == (role == "servers") }.map(\.offset)
    guard !found.isEmpty else { throw file.mistake("all members are servers, so there are no workers", in: line) }
    return found
  }

  func count(of targets: ScenarioStep.Targets, line: Int) throws -> Int {
    switch targets {
    case .all: return names.count
    case .coordinator: return 1
    case .names: return try members(targets, line: line).count
    case .share, .count: return try count(targets, among: names.count, founders: founders, line: line)
    case .part(let amount, let names):
      let group = try Set(names.flatMap { try numbers(named: $0, line: line) })
      return try count(amount, among: group.count, founders: group.count { $0 < founders }, line: line)
    }
  }

  /// Turns a share or a count into a number of members. A share counts only the members that are there from the start.
  private func count(_ amount: ScenarioStep.Targets, among size: Int, founders: Int, line: Int) throws -> Int {
    if case .count(let count) = amount, (1...size).contains(count) { return count }
    if case .share(let share) = amount, share > 0, share <= 1 {
      return max(1, Int((share * Double(founders)).rounded()))
    }
    throw file.mistake("give 1 to \(size) members, or up to 100%", in: line)
  }

  private func end(of step: ScenarioStep) throws -> Duration {
    step.time + (step.interval ?? .zero) * (try count(of: step.targets, line: step.line) - 1) + (step.length ?? .zero)
  }
}
#endif
