import Shoal
import ShoalTesting
import Synchronization
import Testing

/// A layer on the public API takes part in a member's health, metrics, restarts and leave.
struct PluginTests {
  /// Mail that waits to be sent.
  private final class MailQueue: MeshPlugin {
    let waiting = Mutex(0)
    private let mesh: Mesh

    init(_ mesh: Mesh) { self.mesh = mesh }

    private var count: Int { waiting.withLock { $0 } }

    var healthFindings: [ClusterHealth.Finding] {
      guard count > 0 else { return [] }
      return [
        .init(level: .degraded, cause: "\(count) mails wait.", effect: "They are late.", remedy: "Check the relay.")
      ]
    }

    var reportedMetrics: [MeshMetric] {
      [MeshMetric(name: "mail_waiting", kind: .gauge, help: "Mails that wait.", value: Double(count))]
    }

    var restartRisks: [NodeID: String] { count > 0 ? [mesh.id: "it has unsent mail"] : [:] }

    func prepareToLeave() async {
      while count > 0, (try? await mesh.clock.sleep(for: .seconds(1))) != nil { waiting.withLock { $0 -= 1 } }
    }
  }

  private final class Idle: MeshPlugin {}

  @Test("a plug-in turns health to degraded, adds a metric, holds a restart back, and delays a leave")
  func takesPart() async throws {
    try await withCluster(2) { _ in
    } test: { cluster in
      let (mesh, queue) = (cluster[1], MailQueue(cluster[1]))
      _ = mesh.pluginContext(named: "mail").plugin { queue }
      _ = mesh.pluginContext(named: "idle").plugin {
        // Health and metrics do not wait for a plug-in that is being created.
        #expect(!mesh.metrics.isEmpty && !mesh.health.summary.isEmpty)
        return Idle()
      }
      try await mesh.clock.sleep(for: .seconds(5))
      #expect(mesh.health.level == .well && mesh.rolloutRisk == nil)

      queue.waiting.withLock { $0 = 3 }
      #expect(mesh.health.level == .degraded && mesh.health.summary == "3 mails wait. They are late. Check the relay.")
      let metric = try #require(mesh.metrics.first { $0.name == "mail_waiting" })
      #expect(metric.value == 3 && metric.labels == ["plugin": "mail"])
      #expect(mesh.restartRisks == [mesh.id: "it has unsent mail"] && mesh.rolloutRisk == "it has unsent mail")

      let start = cluster[0].clock.now
      await mesh.leave()
      #expect(cluster[0].clock.now - start >= .seconds(3) && queue.waiting.withLock { $0 } == 0)
    }
  }

  @Test("a plug-in's metric gets a name and labels that Prometheus accepts")
  func metricNames() {
    let metric = MeshMetric(name: "9 mails\n", kind: .counter, help: "", labels: ["a-b": "c"], value: 1)
    #expect(metric.name == "_9_mails__total" && metric.labels == ["a_b": "c"])
  }
}
