import FieldProgram
import Foundation
import Testing

/// Members with journals, each a process on a machine of its own, and the calls that they have logged.
final class JournalCluster {
  private let network: FieldNetwork
  private let pause: Int
  private(set) var names: [String] = []
  private var logged: [Int: LoggedCall] = [:]
  /// The number of bytes that were read from each log.
  private var offsets: [String: Int] = [:]

  /// Starts five members, and waits until each of them reaches all journals.
  ///
  /// - Parameter callsPerSecond: of each member.
  init(in network: FieldNetwork, callsPerSecond: Int) async throws {
    self.network = network
    pause = 1_000_000 / callsPerSecond
    for number in 1...5 { try add("n\(number)") }
    try await reachAll(names)
  }

  /// Adds a machine with a member.
  func add(_ name: String) throws {
    try network.addMachine(name, Self.address(of: name))
    try start(name)
    names.append(name)
  }

  private static func address(of name: String) -> String { "10.77.0.\(name.dropFirst())" }

  /// Starts the process of a member, for the first time or again.
  func start(_ name: String) throws {
    let seeds = (1...5).map { "n\($0)" }.filter { $0 != name }.map { "\(Self.address(of: $0)):7946" }
    let command = try JournalProcess.command(
      name: name, address: Self.address(of: name), seeds: seeds, folder: network.folder, pause: pause)
    try network.start(command, on: name, as: name)
  }

  /// All calls so far that have begun since a time.
  func calls(since start: ContinuousClock.Instant? = nil) throws -> [LoggedCall] {
    for file in try FileManager.default.contentsOfDirectory(atPath: network.folder) where file.hasSuffix(".calls") {
      let log = try #require(FileHandle(forReadingAtPath: "\(network.folder)/\(file)"))
      try log.seek(toOffset: UInt64(offsets[file, default: 0]))
      let bytes = try log.readToEnd() ?? Data()
      let lines = bytes.prefix(bytes.lastIndex(of: 0x0A).map { $0 + 1 } ?? 0)
      offsets[file, default: 0] += lines.count
      for line in lines.split(separator: 0x0A) {
        let call = try JSONDecoder().decode(LoggedCall.self, from: line)
        logged[call.id] = call
      }
    }
    return logged.values.filter { call in start.map { call.begin >= $0 } ?? true }
  }

  /// Waits until each of these members has written into every journal from now on.
  func reachAll(_ names: [String]) async throws {
    let start = ContinuousClock.now
    try await network.until("\(names.joined(separator: ", ")) reach all journals") {
      let calls = Dictionary(grouping: try calls(since: start).filter(\.isAdded), by: \.caller)
      return names.allSatisfy { Set(calls[$0, default: []].map(\.journal)).count == JournalProcess.journals.count }
    }
  }

  /// Waits until each of these members has made this number of calls from now on that end in a certain way.
  func awaitCalls(_ count: Int, by names: [String], that condition: (LoggedCall) -> Bool) async throws {
    let start = ContinuousClock.now
    try await network.until("\(names.joined(separator: ", ")) have made \(count) such calls") {
      let calls = Dictionary(grouping: try calls(since: start).filter(condition), by: \.caller)
      return names.allSatisfy { calls[$0, default: []].count >= count }
    }
  }

  /// Ends all calls, and compares their outcomes with what the journals contain.
  func judge() async throws -> [String] {
    func file(of name: String) -> URL { URL(fileURLWithPath: "\(network.folder)/\(name).journals") }
    // The first members to read the journals may miss the last calls of the others, so one of them reads again.
    for readers in [names, Array(names.prefix(1))] {
      for name in readers {
        try? FileManager.default.removeItem(at: file(of: name))
        network.signal(name, SIGUSR1)
      }
      try await network.until("\(readers.joined(separator: ", ")) have read all journals") {
        readers.allSatisfy { FileManager.default.fileExists(atPath: file(of: $0).path) }
      }
    }
    let journals = try JSONDecoder().decode([String: [JournalEntry]].self, from: Data(contentsOf: file(of: names[0])))
    return JournalJudge(try calls(), journals).findings
  }
}
