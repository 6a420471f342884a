#if Tools
import ShoalAdmin
import ShoalGRPC

/// The servers through which other programs use an agent.
struct AgentServers {
  let api: AdminServer
  private(set) var grpc: MeshGRPCServer?
  private(set) var dns: DNSServer?

  /// Opens the ports. After an error, nothing is left running.
  init(admin: AdminServer.Configuration, grpc grpcAddress: AdminAddress?, dns dnsAddress: AdminAddress?) async throws {
    api = try await AdminServer.start(admin)
    do {
      if let grpcAddress { grpc = try await MeshGRPCServer.start(beside: api, at: grpcAddress, answersRequests: true) }
      if let dnsAddress { dns = try await DNSServer.start(at: dnsAddress) }
    } catch {
      await shutdown()
      throw error
    }
  }

  /// All addresses, for the first line of the log.
  var addresses: String {
    let all = [
      ("DNS", dns?.address), ("gRPC", grpc?.address), ("metrics", api.metricsAddress), ("control API", api.address),
    ]
    return all.compactMap { name, address in address.map { "\(name) on \($0)" } }.joined(separator: ", ")
  }

  func shutdown() async {
    await dns?.shutdown()
    await grpc?.shutdown()
    await api.shutdown()
  }
}
#endif
