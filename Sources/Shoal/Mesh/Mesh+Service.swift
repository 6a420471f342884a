public import ServiceLifecycle
import ShoalCore

/// Runs a mesh in a `ServiceGroup`, beside the other services of a process.
///
/// ```swift
/// let mesh = try await Mesh.start(configuration)
/// try await ServiceGroup(services: [mesh, server], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger).run()
/// ```
/// A group shuts its services down in reverse order. So list the mesh first: it leaves after the services that use it.
/// If peers call a server of this process directly, list `leaveAnnouncement(notice:)` last.
extension Mesh: Service {
  /// Runs until this member is out of the mesh. Graceful shutdown makes it leave as `leave()` does. Cancellation does
  /// the same, with one second for unfinished work. When this method returns or throws, every socket, timer and task of
  /// the member is gone.
  ///
  /// - Throws: `MeshError` with code `.stopped` when the cluster has removed or refused this member.
  public func run() async throws {
    // Waiting and leaving run in tasks of their own, because a cancelled task cannot wait.
    let end = driver.runtime.task { await self.waitUntilStopped() }
    let reason = await withTaskCancellationHandler {
      await withGracefulShutdownHandler {
        await end.value
      } onGracefulShutdown: {
        self.driver.runtime.task { await self.leave() }
      }
    } onCancel: {
      driver.runtime.task { await self.leave(timeout: .seconds(1)) }
    }
    await finishStop()
    switch reason {
    case nil, .shutdown, .left(.left): return
    case .left(let cause): throw MeshError(.stopped, "the node was removed from the cluster: \(cause.name)")
    case .refused(let refusal): throw MeshError(.stopped, "the cluster rejected the node: \(refusal)")
    }
  }
}
