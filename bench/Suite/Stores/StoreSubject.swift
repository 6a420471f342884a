#if Tools
import Foundation
import NIOCore
import NIOPosix
import Programs

/// A store that is measured, such as etcd. It keeps values on three machines, here in three processes or more.
protocol StoreSubject: Sendable {
  /// Makes a client. Each caller has one of its own.
  func client() async throws -> any StoreClient
  /// The server process that owns a key, and decides about its changes.
  func owner(of key: String) async throws -> StartedProgram
  /// Returns a key whose owner is the leader (coordinator) too, in a system that has both. Its failover needs an election.
  func keyOfLeader() throws -> String
  /// Runs a load with the system's own load generator or official client. Nil for a system that has none but `client()`.
  func generate(_ load: StoreLoad) async throws -> StoreLoad.Result?
  func stop() async
}

extension StoreSubject {
  func keyOfLeader() -> String { StoreLoad.keys[0] }
  func generate(_ load: StoreLoad) async throws -> StoreLoad.Result? { nil }
}

/// Calls on 1,000 keys, of which a fixed number is under way at any time.
struct StoreLoad: Sendable {
  struct Result: Decodable, Sendable {
    let perSecond: Double
    /// Latencies, in seconds.
    let p50, p99: Double
    /// The number of failed calls; nil from a client that stops at the first.
    var failed: Double?
  }

  let isWrite: Bool
  let inFlight: Int
  let seconds: Double
  /// The size of each value.
  let bytes: Int

  static let keys = (0..<1_000).map { "key:\($0)" }
  /// The program with the official Go clients of etcd and NATS, and a gRPC client for Shoal.
  static let goClients = ".build/rivals/store-load"

  var name: String { "\(isWrite ? "writes" : "reads")_\(inFlight)" }

  /// Runs the load with the Go client of a system, against one server.
  func runInGo(_ system: String, port: Int, token: String = "") async throws -> Result {
    let arguments = [system, "127.0.0.1:\(port)", isWrite ? "write" : "read", "\(inFlight)", "\(seconds)", "\(bytes)"]
    return try JSONDecoder().decode(
      Result.self, from: Data(try await Self.output(of: ["TOKEN=\(token)", Self.goClients] + arguments).utf8))
  }

  /// Runs a load generator to its end, and returns what it has printed.
  static func output(of command: [String]) async throws -> String {
    let program = try await FinishedProgram.run(["/usr/bin/env"] + command, environment: ["PATH": Servers.path])
    let name = command.first { !$0.contains("=") } ?? ""
    guard program.status == 0 else { throw StepFailure("\(name) has failed: \(program.errors)") }
    return program.text
  }
}

/// A client of a measured system. Its calls throw when there is no certain answer.
protocol StoreClient: Sendable {
  func set(_ key: String, to value: [UInt8]) async throws
  func get(_ key: String) async throws -> [UInt8]?
}

/// Server processes that are measured, with a folder for what they write.
struct Servers: Sendable {
  /// Where the programs of other systems are looked for.
  static let path = "/usr/bin:/usr/sbin:/bin"

  let ports: [Int]
  private(set) var programs: [StartedProgram] = []
  private let commands: [[String]]
  private let folder: URL

  /// Starts the server processes, each with a port and a folder of its own.
  ///
  /// - Parameters:
  ///   - command: returns the command line of a process, from its number, all ports, and the path of its folder.
  ///   - afterEach: runs after the start of each process, with the processes so far.
  static func start(
    _ count: Int, in folder: URL, _ command: (Int, [Int], String) -> [String],
    afterEach: (Servers) async -> Void = { _ in }
  ) async throws -> Servers {
    var ports: [Int] = []
    // Picks ports below the range that systems use for outgoing connections. Some servers also listen on a second port,
    // which is 10,000 higher.
    while ports.count < count {
      let port = Int.random(in: 6_000..<11_000) * 2
      if !ports.contains(port) { ports.append(port) }
    }
    let commands = ports.indices.map { command($0, ports, folder.appendingPathComponent("\($0)").path) }
    var servers = Servers(ports: ports, commands: commands, folder: folder)
    for number in ports.indices {
      servers.programs.append(try servers.launch(number))
      await afterEach(servers)
    }
    return servers
  }

  /// Starts a server, or starts it again after it has ended.
  func launch(_ number: Int) throws -> StartedProgram {
    let path = folder.appendingPathComponent("\(number)").path
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    try Data().write(to: URL(fileURLWithPath: path + "/log"))
    let log = FileHandle(forWritingAtPath: path + "/log") ?? .nullDevice
    return try Children.server {
      try StartedProgram(
        ["/usr/bin/env"] + commands[number], environment: ["PATH": Self.path], output: .handle(log),
        errors: .handle(log))
    }
  }

  /// Calls `body` until it succeeds, for `limit` at most, and waits for each answer for a second.
  static func until<Result>(limit: Duration = .seconds(30), _ body: () async throws -> Result) async throws -> Result {
    let end = ContinuousClock.now + limit
    while true {
      do { return try await Exchange.$patience.withValue(.seconds(1), operation: body) } catch {
        if ContinuousClock.now > end { throw error }
      }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  /// Waits for a random time, so that the next fault is not in step with probes, heartbeats or health checks. The
  /// longest of their periods is 2 s.
  static func awaitRandomMoment() async throws { try await Task.sleep(for: .seconds(Double.random(in: 0..<2))) }

  func stop() {
    for program in programs { program.send(SIGKILL) }
    for program in programs { program.wait() }
  }
}
#endif
