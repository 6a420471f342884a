#if Tools
import Foundation
import Logging
import Shoal
import ShoalAdmin
import Synchronization

/// One run of an agent: it starts the HTTP API and the mesh, then runs until it leaves or is stopped.
struct Agent {
  let mesh: MeshConfiguration
  /// Where the addresses of other members are kept for the next start; nil when they are not.
  let peers: PeerFile?
  let admin: AdminServer.Configuration
  /// Where gRPC is served; nil when it is not.
  let grpc: AdminAddress?
  /// Where DNS is served; nil when it is not.
  let dns: AdminAddress?
  /// The changes of `shoal tags --persist`; nil without a state file.
  let tags: PersistentTags?
  /// Exports metrics and spans; nil when nothing is exported.
  let exporter: OTLPExporter?
  let log: AgentLog
  let signals: SignalWatch
  let settings: AgentSettings
  /// The arguments after `shoal agent`, as typed.
  let typed: [String]

  /// Runs the agent, and returns after a graceful leave.
  ///
  /// - Throws: when the agent cannot start, and when other members have stopped it.
  func run() async throws {
    do {
      try await runToEnd()
      await BackgroundLogWriter.shared.flush()
    } catch {
      log.release()
      await BackgroundLogWriter.shared.flush()
      throw error
    }
  }

  private func runToEnd() async throws {
    let begun = Date()
    // Whether SIGHUP came while the agent was joining. It then reads its settings again once it has joined.
    let isReloadDue = Mutex(false)
    signals.onHangUp { isReloadDue.withLock { $0 = true } }
    // Each client that waits for a lock or a job keeps a connection open.
    FileDescriptorLimit.raiseLimit(to: 65_536)
    // The control API starts before the mesh. If it cannot start, other members do not see the agent join and leave
    // again.
    let servers = try await AgentServers(admin: admin, grpc: grpc, dns: dns)
    let mesh: Mesh
    do {
      mesh = try await startMesh()
    } catch {
      await servers.shutdown()
      // The agent was told to stop while it joined, and has left the members that had admitted it. This is no
      // failure.
      if signals.hasFired, (error as? MeshError)?.code == .stopped { return log.release() }
      throw Self.explained(error)
    }
    let reload = AgentReload(mesh: mesh, log: log, settings: settings, typed: typed, tags: tags)
    servers.api.serve(mesh, of: reload)
    servers.dns?.serve(mesh)
    signals.onHangUp { await Self.reload(by: reload, logger: self.mesh.logger) }
    if isReloadDue.withLock({ $0 }) { await Self.reload(by: reload, logger: self.mesh.logger) }
    announce(mesh, servers, at: begun)
    let manager = SystemdNotifier()
    manager?.tell("READY=1", "STATUS=Listening on \(mesh.boundEndpoint), control API on \(servers.api.address)")
    signals.onFirst { await mesh.leave() }
    let companions = Task { [exporter, peers] in
      async let watching: Void? = manager?.watch(mesh)
      async let exporting: Void? = exporter?.run(for: mesh)
      async let remembering: Void? = peers?.follow(mesh)
      _ = await (watching, exporting, remembering)
    }
    let reason = await mesh.waitUntilStopped()
    manager?.tell("STOPPING=1")
    companions.cancel()
    await companions.value
    await mesh.shutdown()
    await servers.shutdown()
    if let ban = mesh.banNotice { throw CommandFailure("\(ban).", status: .evicted) }
    try Self.judge(reason, name: self.mesh.name)
  }

  private static func reload(by reload: AgentReload, logger: Logger) async {
    do {
      let report = try await reload.reload()
      logger.notice("\(report.sentence)")
    } catch {
      logger.error("reload failed; keeping the current settings: \(error)")
    }
  }

  private func startMesh() async throws -> Mesh {
    let starting = Task { [mesh] in try await Mesh.start(mesh) }
    signals.onFirst { starting.cancel() }
    return try await starting.value
  }

  /// Writes the first line of the log, by which scripts learn the chosen ports. It has the time of the start, since
  /// the lines of the join follow it.
  private func announce(_ mesh: Mesh, _ servers: AgentServers, at time: Date) {
    let myself = mesh.myself
    log.release(
      first: log.format.line(
        level: .info, message: "listening on \(mesh.boundEndpoint), \(servers.addresses)",
        metadata: [
          "name": "\(myself.name)", "node": "\(myself.id.short)", "status": "\(myself.status)",
          "incarnation": "\(myself.incarnation)", "advertise": "\(mesh.endpoint)", "cluster": "\(mesh.clusterID)",
        ], at: time))
  }

  /// Turns an error of a member into a sentence with an exit status.
  static func explained(_ error: any Error) -> any Error {
    guard let error = error as? MeshError else { return error }
    let status: ExitStatus =
      switch error.code {
      case .nameTaken: .nameTaken
      case .noCommonVersion, .refused: .refused
      case .noKey, .invalidConfiguration: error.mayPass ? .failure : .wrongUse
      case .diskFailed, .portInUse, .addressUnavailable, .wrongKey, .wrongCluster, .notCoordinating,
        .tooManyClients, .unreachable, .operationRefused, .stopped, .cancelled:
        .failure
      }
    return CommandFailure(error.message, status: status)
  }

  private static func judge(_ reason: MeshStopReason?, name: String) throws {
    switch reason {
    case nil, .shutdown, .left(.left): return
    case .left(.evicted):
      throw CommandFailure("\(name) was evicted from its cluster by an operator.", status: .evicted)
    case .left(.superseded):
      throw CommandFailure(
        "\(name) was superseded: a newer process joined the cluster under the same name.", status: .superseded)
    case .left(.nameConflict):
      throw CommandFailure(
        "\(name) stopped: an older member has the same name; choose another with --name.", status: .nameTaken)
    case .refused(let refusal):
      throw CommandFailure("\(name) was refused by the cluster: \(refusal).", status: .refused)
    }
  }
}
#endif
