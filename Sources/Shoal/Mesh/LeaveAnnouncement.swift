public import ServiceLifecycle
import ShoalCore

/// A service that announces its member's leave at a graceful shutdown, so that callers go elsewhere before the
/// application's server closes. See `Mesh.leaveAnnouncement(notice:)`.
public struct LeaveAnnouncement: Service {
  fileprivate let mesh: Mesh
  fileprivate let notice: Duration

  /// Waits for the graceful shutdown, and then calls `Mesh.announceLeave(notice:)`. Returns at once when it is cancelled.
  public func run() async {
    let (shutdown, signal) = AsyncStream.makeStream(of: Never.self)
    await withGracefulShutdownHandler {
      for await _ in shutdown {}
    } onGracefulShutdown: {
      signal.finish()
    }
    if !Task.isCancelled { await mesh.announceLeave(notice: notice) }
  }
}

extension Mesh {
  /// Returns a service for the end of a `ServiceGroup`, which stops its services in reverse order.
  ///
  /// ```swift
  /// ServiceGroup(services: [mesh, server, mesh.leaveAnnouncement()], gracefulShutdownSignals: [.sigterm], logger: logger)
  /// ```
  /// Callers then drop this member before `server` closes its port, and the server's last requests can still use the mesh.
  ///
  /// - Parameter notice: see `announceLeave(notice:)`.
  public func leaveAnnouncement(notice: Duration = .seconds(2)) -> LeaveAnnouncement {
    LeaveAnnouncement(mesh: self, notice: notice)
  }

  /// Tells the cluster that this member is about to leave, and gives callers time to go elsewhere. It cannot be undone,
  /// so call `leave(timeout:)` afterwards.
  ///
  /// The coordinator's jobs end first, within 5 s. Then `isReady` and `myself.isAvailable` are false, and other members
  /// take over the vote and the keys. This member still answers requests and makes calls. The only member of a cluster
  /// stays available.
  ///
  /// - Parameter notice: how long to wait after the announcement. Members hear of it within a few gossip intervals, and
  ///   clients within their `refreshInterval`. Add the time that your load balancer needs. Default 2 s.
  public func announceLeave(notice: Duration = .seconds(2)) async {
    guard phase == .admitted else { return }
    await endJobs(within: .seconds(5), except: .current)
    if members.count > 1 { try? await perform(.announceLeave) }
    try? await clock.sleep(for: notice)
  }
}
