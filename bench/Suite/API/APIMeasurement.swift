#if Tools
import Foundation
import Programs
import Shoal

/// One round of `shoal-bench api`.
struct APIMeasurement: Sendable {
  struct Row: Sendable {
    let system: String
    let call: String
    /// Throughput, median and p99 of the latency, CPU time of a call, and failed calls.
    let metrics: [Metric]
  }

  let seconds: Int
  let hasGRPC: Bool
  let folder: URL
  private(set) var rows: [Row] = []
  private(set) var samples = Samples()
  /// The system that is being measured. Its name begins those of its metrics.
  private var system: (name: String, title: String, programs: [StartedProgram]) = ("", "", [])

  private static let value = String(repeating: "x", count: 100)

  init(seconds: Int, hasGRPC: Bool, folder: URL) {
    (self.seconds, self.hasGRPC, self.folder) = (seconds, hasGRPC, folder)
  }

  mutating func measureShoal(onDisk: Bool) async throws {
    let name = onDisk ? "disk" : "shoal"
    let home = folder.appendingPathComponent(name)
    try FileManager.default.createDirectory(at: home, withIntermediateDirectories: true)
    let subject = try await ShoalSubject.start(in: home, onDisk: onDisk, servesGRPC: hasGRPC)
    system = (name, onDisk ? "Shoal, on disk" : "Shoal", subject.servers.programs)
    do { try await measure(subject, at: AgentAPI(in: home.appendingPathComponent("0")), onlyWrites: onDisk) } catch {
      await subject.stop()
      throw error
    }
    await subject.stop()
  }

  private mutating func measure(_ subject: ShoalSubject, at agent: AgentAPI, onlyWrites: Bool) async throws {
    func load(_ method: String, _ keys: [String]) -> HTTPLoad {
      let requests = keys.map { ("/v1/stores/bench/entries/\($0)", method == "PUT" ? Self.value : "") }
      return HTTPLoad(port: agent.port, token: agent.token, method: method, requests: requests)
    }
    let (all, id) = (StoreLoad.keys, subject.mesh.members.first { $0.name == "n0" }?.id)
    let own = all.filter { subject.mesh.placement.owner(of: $0) == id }
    let grpc = ("shoal", subject.servers.ports[0] + 1, agent.token)
    for key in all { try await subject.client().set(key, to: Array(Self.value.utf8)) }
    try await http("writes", "write", load("PUT", all))
    try await self.grpc(isWrite: true, grpc)
    guard !onlyWrites else { return }
    try await http("owner_writes", "write at the key's owner", load("PUT", own))
    try await http("burst", "write, 1,000 clients", load("PUT", all), clients: 1_000)
    try await http("reads", "read", load("GET", all))
    try await http("owner_reads", "read at the key's owner", load("GET", own))
    try await self.grpc(isWrite: false, grpc)
    try await http(
      "picks", "pick", HTTPLoad(port: agent.port, token: agent.token, method: "GET", requests: [("/v1/pick", "")]))
  }

  mutating func measureEtcd() async throws {
    let subject = try await EtcdSubject.start(in: folder.appendingPathComponent("etcd"))
    defer { subject.stop() }
    system = ("etcd", "etcd", subject.servers.programs)
    let (port, value) = (subject.servers.ports[subject.leader], Data(Self.value.utf8).base64EncodedString())
    for key in StoreLoad.keys { try await subject.client().set(key, to: Array(Self.value.utf8)) }
    for isWrite in [true, false] {
      let requests = StoreLoad.keys.map { key in
        let fields = "\"key\":\"\(Data(key.utf8).base64EncodedString())\"" + (isWrite ? ",\"value\":\"\(value)\"" : "")
        return (isWrite ? "/v3/kv/put" : "/v3/kv/range", "{\(fields)}")
      }
      let call = isWrite ? "write" : "read"
      try await http("\(call)s", call, HTTPLoad(port: port, method: "POST", requests: requests))
      try await grpc(isWrite: isWrite, ("etcd", port, ""))
    }
  }

  /// Measures the servers without work, and compares the CPU time of a pick with that of the bare one. Call it right
  /// after the picks, because the speed of a shared machine drifts.
  mutating func measureEmptyServers() async throws {
    try await measureEmptyServer("nio", title: "SwiftNIO", call: "bare handler")
    try await measureEmptyServer("hummingbird", title: "Hummingbird", call: "empty route")
    let times = ["shoal_http_picks", "nio_http_empty"].map { samples.figures(of: Metric("\($0)_cpu_time", "s")).p50 }
    if let pick = times[0], let bare = times[1], bare > 0 {
      samples.add(Metric("pick_cpu_time_over_nio", "1"), pick / bare)
    }
  }

  private mutating func measureEmptyServer(_ name: String, title: String, call: String) async throws {
    let servers = try await Servers.start(1, in: folder.appendingPathComponent(name)) { _, ports, _ in
      [BuiltPrograms.path(of: "EmptyServer"), name, "\(ports[0])"]
    }
    defer { servers.stop() }
    try await Servers.until { try await Exchange.connect(to: servers.ports[0]) { $0.httpLength }.close() }
    system = (name, title, servers.programs)
    try await http("empty", call, HTTPLoad(port: servers.ports[0], token: "x", method: "GET", requests: [("/", "")]))
  }

  private mutating func http(_ name: String, _ call: String, _ load: HTTPLoad, clients: Int = 64) async throws {
    try await measure("http_\(name)", "HTTP \(call)") { [seconds, folder] in
      try await load.run(clients: clients, seconds: seconds, in: folder)
    }
  }

  private mutating func grpc(isWrite: Bool, _ server: (system: String, port: Int, token: String)) async throws {
    guard hasGRPC else { return }
    let load = StoreLoad(isWrite: isWrite, inFlight: 64, seconds: Double(seconds), bytes: Self.value.count)
    let call = isWrite ? "write" : "read"
    try await measure("grpc_\(call)s", "gRPC \(call)") {
      try await load.runInGo(server.system, port: server.port, token: server.token)
    }
  }

  private mutating func measure(_ name: String, _ call: String, _ run: () async throws -> StoreLoad.Result) async throws
  {
    let before = ProcessUsage.seconds(of: system.programs) ?? 0
    let result = try await run()
    let used = (ProcessUsage.seconds(of: system.programs) ?? 0) - before
    let figures = [
      ("", "1/s", result.perSecond), ("_p50", "s", result.p50), ("_p99", "s", result.p99),
      ("_cpu_time", "s", used / max(1, result.perSecond * Double(seconds))), ("_failures", "1", result.failed ?? 0),
    ]
    let metrics = figures.map { Metric("\(system.name)_\(name)\($0.0)", $0.1) }
    for (metric, figure) in zip(metrics, figures) { samples.add(metric, figure.2) }
    rows.append(Row(system: system.title, call: call, metrics: metrics))
  }
}
#endif
