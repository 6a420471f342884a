import ArgumentParser
import Foundation
import NIOCore
import NIOPosix
import Programs
import Shoal
import ShoalCharts
import ShoalCore

struct StoreCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "store",
    abstract:
      "Measure replicated stores: write and read throughput, and the effect of a paused and a killed owner.",
    discussion: """
      Runs three agent processes on this machine, with encryption, three replicas per key and a quorum. This process \
      is the client. An owner is paused for some seconds under load, then resumed; afterwards, every acknowledged \
      write is verified. Finally, an owner is killed.

      --beside repeats this with agents that keep entries on disk, with the Raft example Registers, or with redis, \
      etcd or nats; install those with make rivals.

      Example: shoal-bench store --seconds 5 --beside redis --beside etcd
      """)

  enum System: String, CaseIterable, ExpressibleByArgument {
    case shoal, disk, raft, redis, etcd, nats

    var name: String {
      switch self {
      case .shoal: "Shoal"
      case .disk: "Shoal on disk"
      case .raft: "ShoalRaft"
      case .redis: "Redis Cluster"
      case .etcd: "etcd"
      case .nats: "NATS JetStream"
      }
    }

    var type: any StoreSubject.Type {
      switch self {
      case .shoal: ShoalSubject.self
      case .disk: ShoalDiskSubject.self
      case .raft: RaftSubject.self
      case .redis: RedisSubject.self
      case .etcd: EtcdSubject.self
      case .nats: NATSSubject.self
      }
    }
  }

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

  @Option(help: "Size of each value, in bytes.")
  var bytes = 100

  @Option(help: "How long an owner is paused, in seconds.")
  var pause = 9.0

  @Option(
    help: "Also measure this: \(System.allCases.dropFirst().map(\.rawValue).joined(separator: ", ")); repeatable.")
  var beside: [System] = []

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

  func validate() throws {
    let stories = [load, faults != nil, !backup.isEmpty].count { $0 }
    if stories > 1 { throw ValidationError("--backup, --load and --faults are different stories; give one.") }
    if confirmation != .all, stories > 0 {
      throw ValidationError("--backup, --load and --faults always wait for all replicas; leave out --confirmation.")
    }
    for count in backup { try check("--backup", count, in: 1...2_000_000) }
    if let faults { try check("--faults", faults, in: 5...86_400, " seconds") }
    try check("--seconds", seconds, in: 0.1...60, " seconds")
    try check("--bytes", bytes, in: 8...ByteStore.valueLimit)
    try check("--pause", pause, in: 1...60, " seconds")
  }

  func run() throws {
    if let faults {
      let story = FaultStory(seconds: faults, onDisk: beside.contains(.disk))
      let isRight = try Self.inFolder { try await story.play(in: $0) }
      if !isRight { throw ExitCode.failure }
      return
    }
    if load { return try Self.inFolder { try await LoadStory().play(in: $0) } }
    if !backup.isEmpty { return try measureBackups() }
    let systems = [.shoal] + beside.filter { $0 != .shoal }
    let answers = try systems.map { system in
      Terminal.note(system.name)
      return try StoreMeasurement.parts.flatMap { part in
        let figures = try measure(system, part)
        for figure in figures { Terminal.note("  \(figure.question): \(figure.answer)") }
        return figures
      }
    }
    let rows = answers[0].indices.map { row in [answers[0][row].question] + answers.map { $0[row].answer } }
    Terminal.say(
      "Three members on one machine (\(Machine.description)), Shoal \(ShoalVersion.current), three replicas, values of \(bytes) B"
        + (confirmation == .all ? ":\n" : ", Shoal with --confirmation \(confirmation.rawValue):\n")
    )
    Terminal.say(Text.markdown([[""] + systems.map(\.name)] + rows))
  }

  private func measureBackups() throws {
    let results = try backup.map { [bytes] count in
      try Self.inFolder { try await BackupStory(entryCount: count, bytes: bytes).play(in: $0) }
    }
    Terminal.say(
      "Five agents backed up and three restored, on one machine (\(Machine.description)), Shoal \(ShoalVersion.current), three replicas, values of \(bytes) B:\n"
    )
    Terminal.say(Text.markdown([BackupStory.titles] + results.map(\.cells)))
    if results.contains(where: { $0.missing > 0 }) { throw ExitCode.failure }
  }

  /// Starts the servers of a system, measures one part, and ends the servers.
  private func measure(
    _ system: System, _ part: @Sendable @escaping (StoreMeasurement) async throws -> [StoreMeasurement.Figure]
  ) throws -> [StoreMeasurement.Figure] {
    let (seconds, bytes, pause, confirmation) = (seconds, bytes, pause, confirmation.value)
    return try Self.inFolder { folder in
      let subject = try await ShoalSubject.$chosenConfirmation.withValue(confirmation) {
        try await system.type.start(in: folder)
      }
      do {
        let figures = try await part(StoreMeasurement(subject: subject, seconds: seconds, bytes: bytes, pause: pause))
        await subject.stop()
        return figures
      } catch {
        await subject.stop()
        throw error
      }
    }
  }

  /// Runs `body` with a folder that exists only for this call, and blocks until it has returned.
  private static func inFolder<Result: Sendable>(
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
