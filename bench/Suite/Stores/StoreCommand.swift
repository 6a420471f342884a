#if Tools
import ArgumentParser
import Foundation
import NIOCore
import NIOPosix
import Programs
import Shoal
import ShoalCharts

struct StoreCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "store",
    abstract:
      "Measure replicated stores: write and read throughput, and the effect of a paused and a killed owner.",
    discussion: """
      Runs three agent processes on this machine, with encryption, three replicas per key and a quorum. This process \
      is the client. An owner is paused for some seconds under load, then resumed; afterwards, every acknowledged \
      write is verified. Finally, an owner that is also the coordinator is killed, once in each round.

      --beside repeats this with two replicas of which only the owner confirms (owner), with entries on disk (disk), \
      with the Raft example Registers (raft), or with redis, etcd or nats; install those with make rivals. Other \
      systems are also driven by their own clients, redis-benchmark and the Go clients, and the faster client counts. \
      redis adds a second column, in which redis-benchmark pipelines its calls.

      Example: shoal-bench store --seconds 5 --beside redis --beside etcd
      """)

  enum Confirmation: String, CaseIterable, ExpressibleByArgument {
    case all, majority, owner

    var value: ByteStore.Confirmation {
      switch self {
      case .all: .allCopies
      case .majority: .majority
      case .owner: .owner
      }
    }
  }

  @Option(help: "Which of Shoal's replicas must acknowledge a write.")
  var confirmation = Confirmation.all

  @Option(help: "Duration of each measurement, in seconds.")
  var seconds = 3.0

  @Option(help: "How often speed and failover are measured. The systems take turns, and each figure is a median.")
  var rounds = 1

  @Option(help: "Size of each value, in bytes.")
  var bytes = 100

  @Option(help: "How long an owner is paused, in seconds.")
  var pause = 9.0

  @Option(
    help: "Also measure this: \(StoreSystem.allCases.dropFirst().map(\.rawValue).joined(separator: ", ")); repeatable.")
  var beside: [StoreSystem] = []

  @Option(
    help: ArgumentHelp(
      "Run a fault test instead: kill and pause five agents at random for this long, and verify the outcome of each write. With --beside disk, the agents keep entries on disk.",
      valueName: "seconds"))
  var faults: Double?

  @Flag(
    help:
      "Run an overload test instead: load and fill three agents, then measure failure detection time, the effect of a hot key on other keys, and memory use."
  )
  var load = false

  @Option(
    help: ArgumentHelp(
      "Measure backups instead: back up five agents with this many entries under writes, and restore them into three; repeatable.",
      valueName: "entries"))
  var backup: [Int] = []

  @Flag(help: "Measure a durable topic instead: publications beside plain writes, from 24 HTTP clients.")
  var topic = false

  @OptionGroup var file: ReportFile

  func validate() throws {
    try check("--rounds", rounds, in: 1...100)
    let scenarios = [load, topic, faults != nil, !backup.isEmpty].count { $0 }
    if scenarios > 1 {
      throw ValidationError("--backup, --load, --topic and --faults are different scenarios; give one.")
    }
    if confirmation != .all, scenarios > 0 {
      throw ValidationError(
        "--backup, --load, --topic and --faults always wait for all replicas; leave out --confirmation.")
    }
    for count in backup { try check("--backup", count, in: 1...2_000_000) }
    if let faults { try check("--faults", faults, in: 5...86_400, " seconds") }
    try check("--seconds", seconds, in: 0.1...60, " seconds")
    try check("--bytes", bytes, in: 8...(topic ? ByteStore.valueLimit / 2 : ByteStore.valueLimit))
    try check("--pause", pause, in: 1...60, " seconds")
  }

  func run() throws {
    try file.begin()
    if let faults {
      let scenario = FaultScenario(seconds: faults, onDisk: beside.contains(.disk))
      let (samples, text) = try Self.inFolder { try await scenario.play(in: $0) }
      try finish(
        "--faults \(ChartTextFormatter.plain(faults))\(scenario.onDisk ? " --beside disk" : "")", nodes: 5, samples,
        text)
      if samples.figures(of: FaultScenario.wrong).max != 0 { throw ExitCode.failure }
    } else if load {
      let (samples, text) = try Self.inFolder { try await LoadScenario().play(in: $0) }
      try finish("--load", samples, text)
    } else if topic {
      try measureTopic()
    } else if !backup.isEmpty {
      try measureBackups()
    } else {
      try compare()
    }
  }

  private func finish(_ options: String, nodes: Int = 3, runs: Int = 1, _ samples: Samples, _ text: String) throws {
    try file.finish(
      Report("store \(options)", transport: .loopback, nodes: nodes, runs: runs, samples: samples, markdown: text))
  }

  private func compare() throws {
    let systems = StoreSystem.allCases.filter {
      $0 == .shoal || beside.contains($0) || $0 == .pipelined && beside.contains(.redis)
    }
    let titles = try systems.map(title)
    var samples = Samples()
    for round in 0..<rounds {
      var found = Samples()
      for system in round.isMultiple(of: 2) ? systems : systems.reversed() {
        Terminal.note("round \(round + 1) of \(rounds): \(system.name)")
        found.append(try measure(system) { try await $0.speed() })
      }
      for (own, rival) in StoreSystem.pairs {
        let rates = [own, rival].compactMap { found.figures(of: $0.metric("writes_64", "1/s")).p50 }
        if rates.count == 2 { found.add(own.metric("over_\(rival.rawValue)", "1"), rates[0] / rates[1]) }
      }
      samples.append(found)
    }
    for system in systems where system != .pipelined {
      Terminal.note("faults: \(system.name)")
      samples.append(try measure(system) { try await $0.stopOwner() })
      for _ in 0..<rounds { samples.append(try measure(system) { try await $0.killOwner() }) }
    }
    let tables = StoreTables(
      systems: Array(zip(systems, titles)), confirmation: confirmation.value, pause: pause, samples: samples)
    let options =
      "--rounds \(rounds) --seconds \(ChartTextFormatter.plain(seconds)) --bytes \(bytes) --pause \(ChartTextFormatter.plain(pause))"
      + (confirmation == .all ? "" : " --confirmation \(confirmation.rawValue)")
      + beside.map { " --beside \($0.rawValue)" }.joined()
    try finish(
      options, runs: rounds, samples,
      "All servers and the client share one machine and one disk. Values have \(bytes) B. "
        + "The rows about faults always use this benchmark's clients, which reach etcd through its JSON gateway.\n\n\(tables.text)"
    )
  }

  /// The name of a system with the version of its server. Throws if the system or its client is not installed.
  private func title(of system: StoreSystem) throws -> String {
    guard let command = system.versionCommand else { return system.name }
    let text = try? Self.inFolder { _ in try await StoreLoad.output(of: command) }
    guard let version = text?.firstMatch(of: /\d+\.\d+\.\d+/)?.0 else {
      throw StepFailure("\(command[0]) is not installed: 'make rivals' installs it.")
    }
    guard system != .etcd && system != .nats || FileManager.default.isExecutableFile(atPath: StoreLoad.goClients) else {
      throw StepFailure(
        "'\(StoreLoad.goClients)' is not there: run 'make rivals', and this command, in the project's folder.")
    }
    return "\(system.name) (\(version))"
  }

  private func measureTopic() throws {
    let scenario = TopicScenario(seconds: seconds, bytes: bytes, rounds: rounds)
    let samples = try Self.inFolder { try await scenario.play(in: $0) }
    let table = samples.table([
      ("plain writes", TopicScenario.writes), ("publications to one topic", TopicScenario.publications),
      ("publications, as a multiple of plain writes", TopicScenario.ratio),
    ])
    try finish(
      "--topic --rounds \(rounds) --seconds \(ChartTextFormatter.plain(seconds)) --bytes \(bytes)", runs: rounds,
      samples,
      "\(TopicScenario.clients) HTTP clients use three agents with three replicas in memory. Values have \(bytes) B.\n\n\(table)"
    )
  }

  private func measureBackups() throws {
    let results = try backup.map { [bytes] count in
      try Self.inFolder { try await BackupScenario(entryCount: count, bytes: bytes).play(in: $0) }
    }
    var samples = Samples()
    let rows = zip(backup, results).map { count, values in
      [ChartTextFormatter.grouped(count)]
        + zip(BackupScenario.columns, values).map { column, value in
          samples.add(Metric("\(column.name)_\(count)", column.unit), value)
          return ChartTextFormatter.figure(value, unit: column.unit)
        }
    }
    try finish(
      backup.map { "--backup \($0) " }.joined() + "--bytes \(bytes)", nodes: 5, samples,
      "Five agents are backed up and three restored, with three replicas and values of \(bytes) B.\n\n"
        + ChartTextFormatter.markdown([["entries"] + BackupScenario.columns.map(\.title)] + rows))
    if results.contains(where: { $0.last != 0 }) { throw ExitCode.failure }
  }

  /// Starts the servers of a system, measures one part, and ends the servers.
  private func measure(_ system: StoreSystem, _ part: @Sendable @escaping (StoreMeasurement) async throws -> Samples)
    throws -> Samples
  {
    let (seconds, bytes, pause, confirmation) = (seconds, bytes, pause, confirmation.value)
    return try Self.inFolder { folder in
      let subject = try await system.start(in: folder, confirmation: confirmation)
      do {
        let samples = try await part(
          StoreMeasurement(system: system, subject: subject, seconds: seconds, bytes: bytes, pause: pause))
        await subject.stop()
        return samples
      } catch {
        await subject.stop()
        throw error
      }
    }
  }

  /// Runs `body` with a folder that exists only for this call, and blocks until it has returned.
  static func inFolder<Result: Sendable>(
    _ body: @Sendable @escaping (URL) async throws -> Result
  ) throws -> Result {
    try MultiThreadedEventLoopGroup.singleton.next().makeFutureWithTask {
      let folder = FileManager.default.temporaryDirectory.appendingPathComponent("shoal-bench-\(UUID().uuidString)")
      defer { try? FileManager.default.removeItem(at: folder) }
      try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
      return try await body(folder)
    }.wait()
  }
}
#endif
