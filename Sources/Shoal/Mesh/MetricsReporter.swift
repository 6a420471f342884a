import CoreMetrics
import NIOCore

/// Reports a member's metrics to the process's backend for swift-metrics, at regular intervals. Confined to the event
/// loop.
final class MetricsReporter: @unchecked Sendable {
  private let factory: any MetricsFactory
  /// The member's name, which distinguishes members of one process.
  private let node: String
  private var counters: [String: (counter: FloatingPointCounter, told: Double)] = [:]
  private var gauges: [String: Gauge] = [:]

  private static let interval = TimeAmount.seconds(5)

  /// - Parameter factory: the backend that gets the metrics.
  private init(_ factory: any MetricsFactory, node: String) {
    self.factory = factory
    self.node = node
  }

  /// Reports a member's metrics to `factory`, or by default to the backend of `MetricsSystem.bootstrap`, until the
  /// member has stopped. Does nothing when there is no backend.
  static func begin(for mesh: Mesh, factory: (any MetricsFactory)?) {
    let factory = factory ?? MetricsSystem.factory
    guard !(factory is NOOPMetricsHandler) else { return }
    let reporter = MetricsReporter(factory, node: mesh.myself.name)
    mesh.meters.report(to: factory, node: reporter.node)
    mesh.eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: interval) { task in
      reporter.report(mesh.metrics)
      if mesh.phase == .stopped { task.cancel() }
    }
  }

  private func report(_ metrics: [MeshMetric]) {
    for metric in metrics {
      let labels = metric.labels.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
      let (key, dimensions) = (metric.name + labels.map(\.1).joined(), [("node", node)] + labels)
      switch metric.kind {
      case .counter:
        let known = counters[key]
        let counter =
          known?.counter ?? FloatingPointCounter(label: metric.name, dimensions: dimensions, factory: factory)
        if metric.value > known?.told ?? 0 { counter.increment(by: metric.value - (known?.told ?? 0)) }
        counters[key] = (counter, metric.value)
      case .gauge:
        let gauge = gauges[key] ?? Gauge(label: metric.name, dimensions: dimensions, factory: factory)
        gauge.record(metric.value)
        gauges[key] = gauge
      }
    }
  }
}
