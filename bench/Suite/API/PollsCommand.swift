#if Tools
import ArgumentParser
import Foundation
import Logging
import NIOPosix
import Programs
import Shoal

struct PollsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "polls",
    abstract: "Change one member of a pool of 1,000 while 400 long polls wait for that at one agent.",
    discussion: """
      The members run in this process, and the agent in its own. A run takes about two minutes.

      Example: shoal-bench polls --runs 3
      """)

  @Option(help: "How often this is repeated.")
  var runs = 1

  @OptionGroup var file: ReportFile

  func validate() throws { try check("--runs", runs, in: 1...100) }

  func run() throws {
    try file.begin()
    var samples = Samples()
    for run in 1...runs {
      Terminal.note("run \(run) of \(runs)")
      let figures = try StoreCommand.inFolder { try await LongPollMeasurement(folder: $0).run() }
      for (row, figure) in zip(LongPollMeasurement.rows, figures) { samples.add(row.1, figure) }
    }
    try file.finish(
      Report(
        "polls --runs \(runs)", transport: .loopback, nodes: LongPollMeasurement.memberCount + 1, runs: runs,
        samples: samples, markdown: samples.table(LongPollMeasurement.rows)))
  }
}

/// One run of `shoal-bench polls`.
private struct LongPollMeasurement: Sendable {
  static let rows = [
    ("from the change until all clients have the new pool", Metric("wake_time", "s")),
    ("CPU time of the agent meanwhile", Metric("agent_cpu_time", "s")),
    ("lag of all timers of its member together", Metric("timer_lag", "s")),
    ("suspicions that it has raised or refuted", Metric("suspicions", "1")),
  ]

  static let memberCount = 1_000
  private static let clientCount = 400
  /// The clients' own thread. On the members' threads, reading their answers would delay the members' acks.
  private static let clientLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  private static let path = "/v1/pool?tag=role=web"

  let folder: URL

  /// Returns the figures of `rows`. The members of the pool run in this process.
  func run() async throws -> [Double] {
    FileLimit.raise(to: 16_384)
    let key = try ClusterKey.generate()
    let servers = try await Servers.start(1, in: folder) { number, ports, path in
      AgentProgram.shoal.command(
        number: number, port: ports[0], seed: nil, key: key.base64, folder: path, shoal: BuiltPrograms.shoal)
    }
    defer { servers.stop() }
    let agent = try await Servers.until { try AgentAPI(in: folder.appendingPathComponent("0")) }
    var members: [Mesh] = []
    let figures: Result<[Double], any Error>
    do {
      for number in 0..<Self.memberCount {
        var configuration = MeshConfiguration(
          name: "web-\(number)", key: key, bind: "127.0.0.1:0", seeds: ["127.0.0.1:\(servers.ports[0])"])
        configuration.tags = ["role": "web"]
        configuration.logger = Logger(label: "polls") { _ in SwiftLogNoOpLogHandler() }
        members.append(try await Mesh.start(configuration))
      }
      figures = .success(try await measure(agent, servers.programs, changing: members[0]))
    } catch { figures = .failure(error) }
    for member in members { await member.shutdown() }
    return try figures.get()
  }

  private func measure(_ agent: AgentAPI, _ programs: [StartedProgram], changing member: Mesh) async throws -> [Double]
  {
    struct Pool: Decodable {
      let members: [Member]
      let version: String
    }
    let control = try await agent.connect()
    defer { control.close() }
    try await Task.sleep(for: .seconds(10))
    let version = try await Servers.until {
      let pool = try JSONDecoder().decode(Pool.self, from: Data(await agent.ask("GET \(Self.path)", on: control).utf8))
      guard pool.members.count == Self.memberCount else {
        throw StepFailure("The pool has \(pool.members.count) members, not \(Self.memberCount).")
      }
      return pool.version
    }
    func totals() async throws -> [Double] {
      let lines = try await agent.ask("GET /metrics", on: control).split(separator: "\n")
      func total(_ name: String) throws -> Double {
        guard let value = lines.first(where: { $0.hasPrefix("\(name) ") })?.split(separator: " ").last,
          let total = Double(value)
        else { throw StepFailure("The agent has no metric \(name).") }
        return total
      }
      return [
        ProcessUsage.seconds(of: programs) ?? 0, try total("shoal_timer_lag_seconds_total"),
        try total("shoal_suspicions_raised_total") + total("shoal_refutations_sent_total"),
      ]
    }
    return try await withThrowingTaskGroup(of: ContinuousClock.Instant.self) { clients in
      for _ in 0..<Self.clientCount {
        let connection = try await Exchange.connect(to: agent.port, on: Self.clientLoop) { $0.httpLength }
        clients.addTask {
          defer { connection.close() }
          _ = try await agent.ask("GET \(Self.path)&after=\(version)&wait=25", on: connection)
          return .now
        }
      }
      try await Task.sleep(for: .seconds(2))
      let (before, changed) = (try await totals(), ContinuousClock.now)
      try await member.setTags(["role": "web", "version": "2"])
      var last = changed
      for try await answered in clients {
        guard answered > changed else { throw StepFailure("The pool has changed by itself; is this machine busy?") }
        last = max(last, answered)
      }
      return [(last - changed) / .seconds(1)] + zip(try await totals(), before).map { $0 - $1 }
    }
  }
}
#endif
