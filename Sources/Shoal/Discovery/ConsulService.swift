import Foundation
import ShoalCore

/// A service in Consul, under which members register themselves and find each other: `consul:http://HOST:PORT/SERVICE`.
///
/// Each registration has a TTL check, so Consul stops listing a crashed member after 90 s, and later removes it.
struct ConsulService: SeedProvider {
  static let prefix = "consul:http"

  private let server: URL
  private let name: String
  private let client: SeedDiscoveryHTTPClient

  init?(_ text: String, web: SeedDiscoveryHTTPClient) {
    guard text.hasPrefix(Self.prefix), let url = SeedDiscoveryHTTPClient.url(String(text.dropFirst("consul:".count))),
      url.pathComponents.count > 1, url.query == nil
    else { return nil }
    (server, name, client) = (url.deletingLastPathComponent(), url.lastPathComponent, web)
  }

  func addresses() async throws -> [String] {
    let url = url("health/service", name).appending(queryItems: [URLQueryItem(name: "passing", value: "true")])
    let addresses = SeedSource.addresses(in: try await client.send("GET", url))
    // Consul hides services from a token without both rights, and answers 200 all the same.
    guard !addresses.isEmpty else {
      throw SeedFailure(
        "Consul lists no healthy instance of \(name); if Consul has ACLs, give the token the rights service:read and node:read"
      )
    }
    return addresses
  }

  func announce(_ member: Member) async throws {
    let service: [String: Any] = [
      "ID": id(of: member), "Name": name, "Address": member.endpoint.host, "Port": Int(member.endpoint.port),
      "Meta": ["member": member.name],
      "Check": ["TTL": "90s", "Status": "passing", "DeregisterCriticalServiceAfter": "10m"],
    ]
    try await client.send(
      "PUT", url("agent/service", "register"), body: try JSONSerialization.data(withJSONObject: service))
    // A check that exists keeps its status when it is registered again.
    try await client.send("PUT", url("agent/check/pass", "service:\(id(of: member))"))
  }

  func withdraw(_ member: Member) async throws {
    try await client.send("PUT", url("agent/service/deregister", id(of: member)))
  }

  /// Identifies a registration by its address, so that a process that is refused for its name replaces no other.
  private func id(of member: Member) -> String { "\(name)-\(member.endpoint.host)-\(member.endpoint.port)" }

  private func url(_ route: String, _ last: String) -> URL {
    server.appending(path: "v1/\(route)").appending(path: last)
  }
}
