#if Tools
import Foundation
import Programs
import Shoal

/// One run of `shoal-bench consul` for one system.
struct DirectoryMeasurement {
  /// The figures, in the order of the table.
  enum Row: String, CaseIterable {
    case serverStart = "server_start", workerStart = "worker_start", idleCPU = "idle_cpu", memory = "private_bytes"
    case serviceFails = "service_fails", serviceRecovers = "service_recovers", workerKilled = "worker_killed", failover
    case lists, reads, writes
    case fewAddresses = "dns_3_a", fewServices = "dns_3_srv", addresses = "dns_a", services = "dns_srv"

    var title: String {
      switch self {
      case .serverStart: "servers start, until a write"
      case .workerStart: "workers start, until all are backends"
      case .idleCPU: "CPU time of an idle worker, each second"
      case .memory: "private memory of a worker"
      case .serviceFails: "a service fails, until it is out"
      case .serviceRecovers: "it recovers, until it is in"
      case .workerKilled: "a worker is killed, until it is out"
      case .failover: "the leader is killed, until a write"
      case .lists: "lists of backends"
      case .reads: "reads"
      case .writes: "writes on disk"
      case .fewAddresses: "DNS: A of 3 backends"
      case .fewServices: "DNS: SRV of 3 backends"
      case .addresses: "DNS: A of all backends"
      case .services: "DNS: SRV of all backends"
      }
    }

    var unit: String {
      switch self {
      case .serverStart, .workerStart, .idleCPU, .serviceFails, .serviceRecovers, .workerKilled, .failover: "s"
      case .memory: "B"
      case .lists, .reads, .writes, .fewAddresses, .fewServices, .addresses, .services: "1/s"
      }
    }
  }

  private static let balancer = 3
  private static let firstWorker = 4
  private static let value = String(repeating: "x", count: 100)

  private let system: any ServiceDirectory
  private let workers: Int
  /// The duration of each load.
  private let seconds: Int
  private let folder: URL
  private var figures: [Row: Double] = [:]

  init(of system: any ServiceDirectory, workers: Int, seconds: Int, in folder: URL) {
    (self.system, self.workers, self.seconds, self.folder) = (system, workers, seconds, folder)
  }

  mutating func run() async throws -> [Row: Double] {
    let web = try await CheckedWebServer()
    defer { web.stop() }
    let agents = try await start(checking: web)
    defer { agents.stop() }
    try await measureIdleWorkers(of: agents)
    try await measureLoads(on: agents)
    try await measureFaults(of: agents, web: web)
    return figures
  }

  private mutating func start(checking web: CheckedWebServer) async throws -> Servers {
    var (begun, serverStart) = (ContinuousClock.now, Double?.none)
    let agents = try await Servers.start(Self.firstWorker + workers, in: folder) { number, ports, path in
      let worker = number - Self.firstWorker
      let backend = CheckedBackend(
        checkURL: web.url(ofWorker: number), address: "10.0.0.\(number)", group: worker < 3 ? "few" : "many")
      return system.command(number: number, ports: ports, folder: path, backend: worker < 0 ? nil : backend)
    } afterEach: { started in
      guard started.programs.count == Self.firstWorker else { return }
      serverStart = try? await Self.time(since: begun) { try await write(at: 0, of: started) }
      begun = .now
    }
    do {
      // Tells why the servers have not started, if they have not.
      if serverStart == nil { try await write(at: 0, of: agents) }
      figures[.serverStart] = serverStart
      figures[.workerStart] = try await Self.time(since: begun) { try await require(backends: workers, at: agents) }
      try await Servers.until { try await write(at: Self.balancer, of: agents) }
    } catch {
      agents.stop()
      throw error
    }
    return agents
  }

  private mutating func measureIdleWorkers(of agents: Servers) async throws {
    let programs = Array(agents.programs[Self.firstWorker...])
    try await Task.sleep(for: .seconds(2 * seconds))
    let (before, idleSeconds) = (ProcessUsage.seconds(of: programs) ?? 0, 4 * seconds)
    try await Task.sleep(for: .seconds(idleSeconds))
    figures[.idleCPU] = ProcessUsage.seconds(of: programs).map { ($0 - before) / Double(workers * idleSeconds) }
    figures[.memory] = ProcessUsage.medianBytes("Private_Dirty", of: programs)
  }

  private mutating func measureLoads(on agents: Servers) async throws {
    for path in system.backendPaths {
      let rate = try await rate(of: "GET", [(path, "")], at: Self.balancer, of: agents)
      figures[.lists] = max(figures[.lists] ?? 0, rate)
    }
    let (all, few) = system.domainNames
    let queries: [(Row, String)] = [
      (.fewAddresses, "\(few) A"), (.fewServices, "\(few) SRV"), (.addresses, "\(all) A"), (.services, "\(all) SRV"),
    ]
    for (row, query) in queries { figures[row] = try await dnsRate(of: query, at: agents) }
    let (leader, keys) = (try await leader(of: agents), (0..<1_000).map { "k\($0)" })
    let writes = keys.map { (system.entryPath($0, toWrite: true), Self.value) }
    figures[.writes] = try await rate(of: "PUT", writes, at: leader, of: agents)
    let reads = keys.map { (system.entryPath($0, toWrite: false), "") }
    figures[.reads] = try await rate(of: "GET", reads, at: leader, of: agents)
  }

  private mutating func measureFaults(of agents: Servers, web: CheckedWebServer) async throws {
    try await Servers.until { try await require(backends: workers, at: agents) }
    try await Servers.awaitRandomMoment()
    web.fail(worker: Self.firstWorker)
    figures[.serviceFails] = try await Self.time { try await require(backends: workers - 1, at: agents) }
    try await Servers.awaitRandomMoment()
    web.fail(worker: nil)
    figures[.serviceRecovers] = try await Self.time { try await require(backends: workers, at: agents) }
    try await Servers.awaitRandomMoment()
    agents.programs[Self.firstWorker + 1].send(SIGKILL)
    figures[.workerKilled] = try await Self.time { try await require(backends: workers - 1, at: agents) }
    try await Servers.awaitRandomMoment()
    let leader = try await leader(of: agents)
    agents.programs[leader].send(SIGKILL)
    figures[.failover] = try await Self.time { try await write(at: (leader + 1) % 3, of: agents) }
  }

  // MARK: Calls

  /// Returns the seconds until `attempt` succeeds.
  private static func time(since start: ContinuousClock.Instant = .now, until attempt: () async throws -> Void)
    async throws -> Double
  {
    try await Servers.until(limit: .seconds(90), attempt)
    return (ContinuousClock.now - start) / .seconds(1)
  }

  private func token(at number: Int, of agents: Servers) throws -> String {
    try system.token(port: agents.ports[number] + 1, folder: folder.appendingPathComponent("\(number)"))
  }

  @discardableResult
  private func ask(_ method: String, _ path: String, body: String = "", at number: Int, of agents: Servers) async throws
    -> Data
  {
    let token = try token(at: number, of: agents)
    let answer = try await HTTPCall(
      method, path, host: "127.0.0.1", port: UInt16(agents.ports[number] + 1),
      headers: token.isEmpty ? [] : [("Authorization", "Bearer \(token)")], body: Data(body.utf8)
    ).perform(timeout: .seconds(20), bodyLimit: 1 << 24)
    guard (200..<300).contains(answer.status) else {
      throw StepFailure("\(method) \(path) has failed at n\(number): \(String(decoding: answer.body, as: UTF8.self))")
    }
    return answer.body
  }

  private func write(at number: Int, of agents: Servers) async throws {
    try await ask("PUT", system.entryPath("ready", toWrite: true), body: "x", at: number, of: agents)
  }

  private func require(backends wanted: Int, at agents: Servers) async throws {
    let count = try system.backendCount(in: await ask("GET", system.backendPaths[0], at: Self.balancer, of: agents))
    guard count == wanted else {
      throw StepFailure("The load balancer's agent lists \(count) backends, not \(wanted).")
    }
  }

  private func leader(of agents: Servers) async throws -> Int {
    try await Servers.until {
      let answer = try await ask("GET", system.leaderPath, at: 0, of: agents)
      guard let leader = system.leader(in: answer, ports: agents.ports) else {
        throw StepFailure("The servers have no leader.")
      }
      return leader
    }
  }

  /// Successful HTTP requests a second.
  private func rate(of method: String, _ requests: [(String, String)], at number: Int, of agents: Servers) async throws
    -> Double
  {
    let token = try token(at: number, of: agents)
    let load = HTTPLoad(port: agents.ports[number] + 1, token: token, method: method, requests: requests)
    return try await load.run(clients: 64, seconds: seconds, in: folder).perSecond
  }

  /// Successful DNS answers a second.
  private func dnsRate(of query: String, at agents: Servers) async throws -> Double {
    let file = folder.appendingPathComponent("queries")
    try "\(query)\n".write(to: file, atomically: false, encoding: .utf8)
    let server = ["-s", "127.0.0.1", "-p", "\(agents.ports[Self.balancer] + 10_001)"]
    let load = ["-d", file.path, "-l", "\(seconds)", "-c", "8", "-q", "64", "-e"]
    let output = try await StoreLoad.output(of: ["dnsperf"] + server + load)
    guard let answers = output.firstMatch(of: /NOERROR (\d+)/).flatMap({ Double($0.1) }),
      let time = output.firstMatch(of: /Run time \(s\): +([\d.]+)/).flatMap({ Double($0.1) })
    else { throw StepFailure("dnsperf has got no answer for \(query): \(output.suffix(500))") }
    return answers / time
  }
}
#endif
