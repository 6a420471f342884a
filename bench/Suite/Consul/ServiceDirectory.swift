#if Tools
import Foundation
import Programs
import Shoal

/// A system that lists the healthy backends of a service and stores entries, set up as its manual recommends.
///
/// Agents 0 to 2 are servers, agent 3 is beside a load balancer, and the rest are workers. An agent with the port `P`
/// serves HTTP on `P + 1`, and DNS on `P + 10,001`.
protocol ServiceDirectory: Sendable {
  /// The paths that list the healthy backends. The fastest one counts.
  var backendPaths: [String] { get }
  /// The DNS names of all backends, and of those with the group `few`.
  var domainNames: (all: String, few: String) { get }
  var leaderPath: String { get }

  /// - Parameter backend: nil for an agent without a service.
  func command(number: Int, ports: [Int], folder: String, backend: CheckedBackend?) -> [String]
  func entryPath(_ key: String, toWrite: Bool) -> String
  /// The access token of an agent; empty if it needs none.
  func token(port: Int, folder: URL) throws -> String
  func backendCount(in answer: Data) throws -> Int
  /// The number of the server that an answer of `leaderPath` names.
  func leader(in answer: Data, ports: [Int]) -> Int?
}

/// The service of a worker. It is out after three failed checks, and back after two passed ones, with 2 s between checks.
struct CheckedBackend: Sendable {
  let checkURL: String
  /// The address that the directory tells. Nothing connects to it.
  let address: String
  let group: String
}

struct ShoalDirectory: ServiceDirectory {
  let key: String
  let backendPaths = ["/v1/members?tag=role=web&available=true"]
  let domainNames = (all: "web.pool.shoal", few: "few.group.tag.shoal")
  let leaderPath = "/v1/coordinator"

  func command(number: Int, ports: [Int], folder: String, backend: CheckedBackend?) -> [String] {
    let port = ports[number]
    var command = ["XDG_STATE_HOME=\(folder)", "SHOAL_KEY=\(key)", BuiltPrograms.shoal, "agent"]
    command += ["--name", "n\(number)", "--bind", "127.0.0.1:\(port)", "--admin", "127.0.0.1:\(port + 1)"]
    command += ["--seed", "127.0.0.1:\(ports[0])", "--role", number < 3 ? "server" : "worker"]
    if number < 3 {
      command += ["--expected-size", "3", "--copies", "3", "--store-limit", "64", "--data-dir", "\(folder)/data"]
    }
    if number == 3 { command += ["--dns", "127.0.0.1:\(port + 10_001)"] }
    if let backend {
      command += ["--tag", "role=web", "--tag", "service=\(backend.address):8080", "--tag", "group=\(backend.group)"]
      command += ["--check-http", backend.checkURL, "--check-starts-unavailable"]
    }
    return command
  }

  func entryPath(_ key: String, toWrite: Bool) -> String { "/v1/stores/bench/entries/\(key)" }

  func token(port: Int, folder: URL) throws -> String {
    try String(contentsOf: folder.appendingPathComponent("shoal/admin-\(port).token"), encoding: .utf8)
      .trimmingCharacters(in: .whitespacesAndNewlines)
  }

  func backendCount(in answer: Data) throws -> Int {
    struct List: Decodable { let members: [Member] }
    return try JSONDecoder().decode(List.self, from: answer).members.count
  }

  func leader(in answer: Data, ports: [Int]) -> Int? {
    struct Report: Decodable {
      struct Coordinator: Decodable { let name: String }
      let coordinator: Coordinator
    }
    return (try? JSONDecoder().decode(Report.self, from: answer)).flatMap { Int($0.coordinator.name.dropFirst()) }
  }
}

/// Consul with its fastest Raft timing, its agent's cache for HTTP and DNS, and values without JSON around them.
struct ConsulDirectory: ServiceDirectory {
  let program: String
  let key: String
  let backendPaths = ["/v1/health/service/web?passing&cached", "/v1/health/service/web?passing&stale"]
  let domainNames = (all: "web.service.consul", few: "few.web.service.consul")
  let leaderPath = "/v1/status/leader"

  func command(number: Int, ports: [Int], folder: String, backend: CheckedBackend?) -> [String] {
    let port = ports[number]
    var settings = """
      node_name = "n\(number)"
      bind_addr = "127.0.0.1"
      encrypt = "\(key)"
      retry_join = ["127.0.0.1:\(ports[0])"]
      retry_interval = "1s"
      disable_update_check = true
      disable_host_node_id = true
      log_level = "err"
      performance { raft_multiplier = 1 }
      dns_config { use_cache = true }
      ports { serf_lan = \(port), serf_wan = -1, http = \(port + 1), server = \(port + 10_000), dns = \(number == 3 ? port + 10_001 : -1) }

      """
    if number < 3 { settings += "server = true\nbootstrap_expect = 3\n" }
    if let backend {
      settings += """
        service {
          name = "web", address = "\(backend.address)", port = 8080, tags = ["\(backend.group)"]
          check { http = "\(backend.checkURL)", interval = "2s", failures_before_critical = 3, success_before_passing = 2 }
        }
        """
    }
    return [program, "agent", "-data-dir", "\(folder)/data", "-hcl", settings]
  }

  func entryPath(_ key: String, toWrite: Bool) -> String { "/v1/kv/\(key)\(toWrite ? "" : "?raw")" }
  func token(port: Int, folder: URL) -> String { "" }

  func backendCount(in answer: Data) throws -> Int {
    struct Backend: Decodable {}
    return try JSONDecoder().decode([Backend].self, from: answer).count
  }

  func leader(in answer: Data, ports: [Int]) -> Int? {
    let address = try? JSONDecoder().decode(String.self, from: answer)
    return ports.firstIndex { address == "127.0.0.1:\($0 + 10_000)" }
  }
}
#endif
