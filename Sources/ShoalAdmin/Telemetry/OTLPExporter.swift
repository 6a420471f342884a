#if Tools
import Foundation
import InMemoryTracing
package import Logging
package import Shoal

/// Sends a member's metrics, and its spans, to a collector of OpenTelemetry, over HTTP in JSON.
package struct OTLPExporter: Sendable {
  /// The tracer to give to the member, so that its spans are exported.
  package let tracer = SpanCollector()

  private let metrics: OTLPCollectorClient.Target?
  private let traces: OTLPCollectorClient.Target?
  private let metricInterval: Duration
  private let logger: Logger
  private let startedAt = Date()

  /// Maximum number of spans that wait for a collector that does not answer. Beyond it, the oldest are dropped.
  private static let spanLimit = 4_096
  /// Maximum number of spans in one request: half a megabyte, which servers and proxies take.
  private static let batchLimit = 1_000

  /// Finds the collector that the parameters or the environment name.
  ///
  /// - Parameters:
  ///   - endpoint: `http://HOST:4318`, or `https://`; nil leaves it to the environment.
  ///   - headers: sent with each request, for instance a collector's key.
  ///   - environment: the variables of OpenTelemetry apply where the parameters say nothing, unless they ask for gRPC.
  /// - Throws: `.invalidAddress` when the address is not a URL of HTTP.
  /// - Returns: nil when no collector is named.
  package init?(
    endpoint: String?, headers: [(String, String)] = [], environment: [String: String] = [:], logger: Logger
  ) throws(AdminError) {
    func variable(_ name: String) -> String? {
      environment["OTEL_EXPORTER_OTLP_\(name)"].flatMap { $0.isEmpty ? nil : $0 }
    }
    func target(_ kind: String) throws(AdminError) -> OTLPCollectorClient.Target? {
      let own = endpoint == nil ? variable("\(kind.uppercased())_ENDPOINT") : nil
      guard let address = own ?? endpoint ?? variable("ENDPOINT") else { return nil }
      let protocolName = variable("\(kind.uppercased())_PROTOCOL") ?? variable("PROTOCOL") ?? ""
      let isOff =
        environment["OTEL_SDK_DISABLED"]?.lowercased() == "true" || protocolName == "grpc"
        || environment["OTEL_\(kind.uppercased())_EXPORTER"] == "none"
      guard endpoint != nil || !isOff else { return nil }
      let given = variable("\(kind.uppercased())_HEADERS") ?? variable("HEADERS") ?? ""
      return try OTLPCollectorClient.Target(
        address, path: own == nil ? "/v1/\(kind)" : nil, headers: headers.isEmpty ? Self.headers(in: given) : headers,
        authorities: variable("CERTIFICATE") ?? environment["SSL_CERT_FILE"].flatMap { $0.isEmpty ? nil : $0 })
    }
    metrics = try target("metrics")
    traces = try target("traces")
    self.logger = logger
    if metrics == nil, traces == nil { return nil }
    metricInterval = Self.interval(in: environment, logger: logger)
  }

  /// Reads the time between two reports of metrics. OpenTelemetry asks programs to warn of an invalid value, and go on.
  private static func interval(in environment: [String: String], logger: Logger) -> Duration {
    guard let text = environment["OTEL_METRIC_EXPORT_INTERVAL"], !text.isEmpty else {
      return OTLPCollectorClient.standardInterval
    }
    if let count = Int(text), (100...86_400_000).contains(count) { return .milliseconds(count) }
    logger.warning(
      "OTEL_METRIC_EXPORT_INTERVAL is ignored; give a number of milliseconds from 100 to 86400000",
      metadata: ["value": "\(text)"])
    return OTLPCollectorClient.standardInterval
  }

  /// Reads headers from a text such as `api-key=3f,tenant=a%20b`.
  private static func headers(in text: String) -> [(String, String)] {
    text.split(separator: ",").compactMap { pair in
      let parts = pair.split(separator: "=", maxSplits: 1).map { $0.trimmingCharacters(in: .whitespaces) }
      guard parts.count == 2 else { return nil }
      return (parts[0], parts[1].removingPercentEncoding ?? parts[1])
    }
  }

  /// Sends metrics and spans until the task is cancelled. Then sends what is left, and returns.
  package func run(for mesh: Mesh) async {
    let report = OTLPReport(instance: mesh.myself.name, cluster: mesh.clusterID, startedAt: startedAt)
    async let measuring: Void = sendMetrics(of: mesh, by: report)
    async let tracing: Void = sendSpans(by: report)
    _ = await (measuring, tracing)
  }

  private func sendMetrics(of mesh: Mesh, by report: OTLPReport) async {
    guard let metrics else { return }
    var link = OTLPCollectorClient("metrics", to: metrics, every: metricInterval, logger: logger)
    repeat {
      await link.wait()
      if let body = try? report.body(mesh.metrics, mesh.histograms, at: Date()) { _ = await link.send(body) }
    } while !Task.isCancelled
  }

  private func sendSpans(by report: OTLPReport) async {
    guard let traces else { return }
    var link = OTLPCollectorClient("traces", to: traces, logger: logger)
    var waiting: [FinishedInMemorySpan] = []
    repeat {
      await link.wait()
      waiting = (waiting + tracer.takeFinished()).suffix(Self.spanLimit)
      while !waiting.isEmpty, let body = try? report.body(Array(waiting.prefix(Self.batchLimit))), await link.send(body)
      {
        waiting.removeFirst(min(Self.batchLimit, waiting.count))
      }
    } while !Task.isCancelled
  }
}
#endif
