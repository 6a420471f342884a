import Logging
import NIOCore
package import ShoalCore

/// What a member does with all of its layers; see `FeatureLayer`.
extension Mesh {
  /// Adds a layer to the running member, which keeps it until it stops.
  package func attach(_ layer: any FeatureLayer) { layers.attach(layer) }

  /// The members that some layer needs now, each with the reason.
  package var restartRisks: [NodeID: String] {
    layers.all.reduce(into: [:]) { risks, layer in risks.merge(layer.restartRisks) { first, _ in first } }
  }

  /// Why some layer wants a rolling restart to wait; nil if it can go on.
  package var rolloutRisk: String? { layers.all.lazy.compactMap(\.rolloutRisk).first }

  /// Logs a layer's problem as a warning, at most once a minute for each message and subject.
  package func complain(_ message: String, about subject: (key: String, value: String), reason: String) {
    driver.eventLoop.execute { [driver] in
      driver.reporter.complain(
        "\(message)", [subject.key: "\(subject.value)", "reason": "\(reason)"], cause: "\(message) \(subject.value)")
    }
  }
}
