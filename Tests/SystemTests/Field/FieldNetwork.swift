import Foundation
import Programs
import ShoalAdmin
import TestSupport
import Testing

/// Machines for agents, each a network namespace, on one switch. Tests can break this network like a real one.
///
/// The namespaces have no names and lie in a user namespace, so that tests need no root where the system allows this. The kernel removes a namespace
/// with its last process. All processes end with the test.
final class FieldNetwork {
  /// The reason why this system cannot make such networks, or nil if it can.
  static let refusal: String? = {
    let script = "ip link add cable type veth peer name plug && nft add table inet probe"
    do {
      let answer = try run(entering + ["sh", "-c", script])
      return answer.isSuccess ? nil : answer.text
    } catch { return "\(error)" }
  }()

  /// The folder of the project.
  static let project = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../..")
    .standardizedFileURL.path

  static let path = "/usr/sbin:/usr/bin:/sbin:/bin"
  private static let entering = ["unshare", "--user", "--map-root-user", "--net"]

  /// The output of a program, and whether it succeeded.
  struct Answer {
    let isSuccess: Bool
    let text: String
  }

  let folder: String
  private let ground: FieldMachine
  private var machines: [String: FieldMachine] = [:]
  /// The latest program of each name.
  private var agents: [String: StartedProgram] = [:]

  private init(in folder: String) throws {
    self.folder = folder
    ground = try FieldMachine(entering: Self.entering)
    try succeed("ip link add switch type bridge && ip link set switch up", in: ground)
  }

  /// Runs a test in a network of its own. When it fails, the logs of the agents are printed.
  static func run(_ body: (FieldNetwork) async throws -> Void) async throws {
    try await onOwnThreads {
      try await withFolder { folder in
        let network = try FieldNetwork(in: folder)
        defer { network.end() }
        do { try await body(network) } catch {
          network.printLogs()
          throw error
        }
      }
    }
  }

  /// Prints the end of the log of each program.
  func printLogs() {
    for name in agents.keys.sorted() { print("--- \(name):\n\(log(of: name).suffix(8_000))") }
  }

  // MARK: Machines

  /// Adds a machine. It is connected to the switch only if it gets an address.
  func addMachine(_ name: String, _ address: String? = nil) throws {
    machines[name] = try FieldMachine(entering: ground.inside + ["unshare", "--net"])
    try on(name, "ip link set lo up")
    if let address { try plug(name, address) }
  }

  func machine(_ name: String) throws -> FieldMachine { try #require(machines[name]) }

  /// Gives a machine its network card and its address.
  func plug(_ name: String, _ address: String) throws {
    let processID = try machine(name).processID
    try succeed(
      "ip link add port-\(name) type veth peer name eth0 netns \(processID) && "
        + "ip link set port-\(name) master switch up", in: ground)
    // IPv6 addresses are used without duplicate address detection, because no other host is in this network.
    let isNew = address.contains(":")
    try on(name, "ip address add \(address)/\(isNew ? "64 nodad" : "24") dev eth0 && ip link set eth0 up")
  }

  /// Connects machines to a switch of their own, so that they reach each other and no other machine.
  func separate(_ names: [String]) throws {
    try succeed("ip link add island type bridge && ip link set island up", in: ground)
    for name in names { try succeed("ip link set port-\(name) master island", in: ground) }
  }

  /// Ends a separation of these machines.
  func reunite(_ names: [String]) throws {
    for name in names { try succeed("ip link set port-\(name) master switch", in: ground) }
    try succeed("ip link delete island", in: ground)
  }

  /// Runs a shell script where the switch is.
  func onSwitch(_ script: String) throws { try succeed(script, in: ground) }

  /// Starts a program where the switch is, which ends with the test.
  func startOnSwitch(_ command: [String], as name: String) throws {
    agents[name] = try Self.start(ground.inside + command)
  }

  /// Runs a shell script on a machine.
  func on(_ name: String, _ script: String) throws { try succeed(script, in: machine(name)) }

  /// Whether a shell script succeeds on a machine.
  func succeeds(_ script: String, on name: String) -> Bool {
    guard let machine = machines[name] else { return false }
    return (try? Self.run(machine.inside + ["sh", "-c", script]))?.isSuccess == true
  }

  // MARK: Agents

  /// Starts an agent with the name of its machine, by default with the short timings of the preset `local`.
  ///
  /// - Parameters:
  ///   - fileLimit: number of files that the agent may have open, or nil for the system's limit.
  ///   - program: path of the agent's program. By default, the program that was built with this test.
  func startAgent(
    on name: String, _ options: [String] = [], log: StartedProgram.Stream? = nil, fileLimit: Int? = nil,
    program: String = BuiltPrograms.shoal, preset: String = "local"
  ) throws {
    let file = "\(folder)/\(name).log"
    if !FileManager.default.fileExists(atPath: file) { try Data().write(to: URL(fileURLWithPath: file)) }
    let handle = try #require(FileHandle(forWritingAtPath: file))
    try handle.seekToEnd()
    let limited = fileLimit.map { ["sh", "-c", "ulimit -n \($0); exec \"$@\"", "sh"] } ?? []
    agents[name] = try Self.start(
      machine(name).inside + limited + [
        program, "agent", "--name", name, "--preset", preset,
      ]
        + (options.contains("--key-file") ? [] : ["--insecure"]) + options, environment: ["HOME": "\(folder)/\(name)"],
      errors: log ?? .handle(handle))
  }

  /// Starts any other program on a machine, which ends with the test.
  func start(_ command: [String], on machine: String, as name: String) throws {
    let file = "\(folder)/\(name).log"
    try Data().write(to: URL(fileURLWithPath: file))
    let handle = try #require(FileHandle(forWritingAtPath: file))
    agents[name] = try Self.start(
      self.machine(machine).inside + command, output: .handle(handle), errors: .handle(handle))
  }

  /// Starts a script on a machine, as a user would who has `shoal` and Python with gRPC. Its folder is that of the test.
  func startScript(_ script: String, on machine: String, as name: String) throws {
    let python = "\(Self.project)/.build/field/python/bin"
    try #require(
      FileManager.default.isExecutableFile(atPath: "\(python)/python"),
      "There is no Python with grpcio in .build/field; run .ci/install-field.")
    let programs = URL(fileURLWithPath: BuiltPrograms.shoal).deletingLastPathComponent().path
    let variables = ["HOME=\(folder)/\(machine)", "PATH=\(programs):\(python):\(Self.path)"]
    try start(["env", "--chdir=\(folder)"] + variables + ["bash", "-euc", script], on: machine, as: name)
  }

  /// Writes a token for the agents on some machines, where the command line finds it. Returns the path for `--admin-token-file`.
  func shareToken(with names: [String]) throws -> String {
    let token = "\(folder)/token"
    try AdminToken.random().write(to: token)
    for name in names {
      let home = "\(folder)/\(name)/.local/state/shoal"
      try FileManager.default.createDirectory(atPath: home, withIntermediateDirectories: true)
      try FileManager.default.copyItem(atPath: token, toPath: "\(home)/admin-7947.token")
    }
    return token
  }

  /// Starts agents on the machines 10.77.0.1, 10.77.0.2 and so on, with the first as their seed. Waits until they are one cluster.
  func startCluster(_ names: [String], _ options: [String] = []) async throws {
    for (number, name) in names.enumerated() {
      try addMachine(name, "10.77.0.\(number + 1)")
      try startAgent(on: name, options + (number == 0 ? [] : ["--seed", Self.seed]))
      try await until("\(name) is a member") { living(at: name) == number + 1 }
    }
    try await until("all see all") { names.allSatisfy { living(at: $0) == names.count } }
  }

  /// The address of the first agent of a cluster.
  static let seed = "10.77.0.1:7946"

  func signal(_ name: String, _ number: Int32) { agents[name]?.send(number) }

  /// Waits until an agent has ended, and returns its exit status or signal.
  func ending(of name: String) async throws -> StartedProgram.Ending { await (try #require(agents[name])).end() }

  func log(of name: String) -> String { (try? String(contentsOfFile: "\(folder)/\(name).log", encoding: .utf8)) ?? "" }

  /// Runs `shoal` on a machine, against the agent there.
  func shoal(_ name: String, _ arguments: String...) throws -> Answer {
    try Self.run(machine(name).inside + [BuiltPrograms.shoal] + arguments, home: "\(folder)/\(name)")
  }

  // MARK: Helpers

  private func end() {
    for program in agents.values { program.killGroup() }
    for program in agents.values { program.wait() }
  }

  private func succeed(_ script: String, in machine: FieldMachine) throws {
    let answer = try Self.run(machine.inside + ["sh", "-c", script])
    try #require(answer.isSuccess, "\(script): \(answer.text)")
  }

  private static func start(
    _ command: [String], environment: [String: String] = [:], output: StartedProgram.Stream = .null,
    errors: StartedProgram.Stream = .null
  ) throws -> StartedProgram {
    try StartedProgram(
      ["/usr/bin/env"] + command, environment: environment.merging(["PATH": path]) { $1 }, output: output,
      errors: errors)
  }

  private static func run(_ command: [String], home: String = "/tmp") throws -> Answer {
    let program = try FinishedProgram.runBlocking(
      ["/usr/bin/env"] + command, environment: ["HOME": home, "PATH": path])
    return Answer(isSuccess: program.isSuccess, text: program.text + program.errors)
  }
}

/// Situations that agents meet on real machines, one file for each. The tests mostly wait, but each starts many processes,
/// so the Makefile runs only a few at once. They are skipped, with the system's reason, where network namespaces cannot
/// be made.
@Suite(.inTheField, .timeLimit(.minutes(10))) enum FieldTests {}

/// Tests that keep all cores busy. `make test` runs them alone, after all others.
@Suite(.serialized, .timeLimit(.minutes(10))) enum LoadTests {}

extension Trait where Self == ConditionTrait {
  static var inTheField: Self {
    .enabled(if: FieldNetwork.refusal == nil, "no network namespaces here: \(FieldNetwork.refusal ?? "")")
  }
}
