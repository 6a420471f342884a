#if Tools
import Foundation
import InMemoryTracing
import Shoal
import ShoalCore
import Tracing

/// Metrics and spans of one member, as the bodies of OpenTelemetry's protocol in JSON.
struct OTLPReport: Sendable {
  /// The member's name.
  private let instance: String
  private let cluster: String
  /// The start of the process, from which its counters grow.
  private let startedAt: Date

  init(instance: String, cluster: String, startedAt: Date) {
    self.instance = instance
    self.cluster = cluster
    self.startedAt = startedAt
  }

  /// Encodes metrics as the body of `POST /v1/metrics`, by which a collector takes them.
  func body(_ metrics: [MeshMetric], _ histograms: [MeshHistogram], at time: Date) throws -> Data {
    func point(_ labels: [String: String], _ values: [String: Any]) -> [String: Any] {
      values.merging([
        "attributes": Self.attributes(labels.map { ($0.key, ["stringValue": $0.value]) }),
        "startTimeUnixNano": Self.nanoseconds(startedAt), "timeUnixNano": Self.nanoseconds(time),
      ]) { $1 }
    }
    let series = Dictionary(grouping: metrics.filter(\.value.isFinite), by: \.name).sorted { $0.key < $1.key }
    let numbers = series.map { name, metrics in
      let points = metrics.map { point($0.labels, ["asDouble": $0.value]) }
      var entry: [String: Any] = ["name": name, "description": metrics[0].help]
      switch metrics[0].kind {
      case .counter: entry["sum"] = ["aggregationTemporality": 2, "isMonotonic": true, "dataPoints": points]
      case .gauge: entry["gauge"] = ["dataPoints": points]
      }
      return entry
    }
    let durations = Dictionary(grouping: histograms, by: \.name).sorted { $0.key < $1.key }.map { name, histograms in
      let points = histograms.map { histogram in
        let (count, counts) = (histogram.counts.reduce(0, +), histogram.counts.map { "\($0)" })
        return point(
          histogram.labels,
          ["count": "\(count)", "sum": histogram.sum, "bucketCounts": counts, "explicitBounds": histogram.bounds])
      }
      let data: [String: Any] = ["aggregationTemporality": 2, "dataPoints": points]
      return ["name": name, "description": histograms[0].help, "histogram": data] as [String: Any]
    }
    return try body("Metrics", "metrics", numbers + durations)
  }

  /// Encodes spans as the body of `POST /v1/traces`, by which a collector takes them.
  func body(_ spans: [FinishedInMemorySpan]) throws -> Data {
    try body(
      "Spans", "spans",
      spans.map { span in
        var attributes: [(String, [String: Any])] = []
        span.attributes.forEach { attributes.append(($0, Self.value($1))) }
        var entry: [String: Any] = [
          "traceId": span.traceID, "spanId": span.spanID, "name": span.operationName,
          "kind": Self.number(of: span.kind),
          "startTimeUnixNano": "\(span.startInstant.nanosecondsSinceEpoch)",
          "endTimeUnixNano": "\(span.endInstant.nanosecondsSinceEpoch)", "attributes": Self.attributes(attributes),
        ]
        entry["parentSpanId"] = span.parentSpanID
        if let status = span.status {
          entry["status"] = ["code": status.code == .error ? 2 : 1, "message": status.message ?? ""]
        }
        return entry
      })
  }

  // MARK: Helpers

  private func body(_ kind: String, _ key: String, _ entries: [[String: Any]]) throws -> Data {
    let resource = Self.attributes([
      ("service.name", ["stringValue": "shoal"]), ("service.namespace", ["stringValue": cluster]),
      ("service.instance.id", ["stringValue": instance]), ("service.version", ["stringValue": ShoalVersion.current]),
    ])
    let scope: [String: Any] = ["scope": ["name": "shoal"], key: entries]
    return try JSONSerialization.data(
      withJSONObject: ["resource\(kind)": [["resource": ["attributes": resource], "scope\(kind)": [scope]]]],
      options: [.sortedKeys, .withoutEscapingSlashes])
  }

  private static func attributes(_ values: [(String, [String: Any])]) -> [[String: Any]] {
    values.sorted { $0.0 < $1.0 }.map { ["key": $0.0, "value": $0.1] }
  }

  /// Encodes an attribute. 64-bit integers are strings in this protocol.
  private static func value(_ attribute: SpanAttribute) -> [String: Any] {
    switch attribute {
    case .int32(let value): ["intValue": "\(value)"]
    case .int64(let value): ["intValue": "\(value)"]
    case .bool(let value): ["boolValue": value]
    case .double(let value) where value.isFinite: ["doubleValue": value]
    case .string(let value): ["stringValue": value]
    default: ["stringValue": "\(attribute)"]
    }
  }

  private static func number(of kind: SpanKind) -> Int {
    switch kind {
    case .internal: 1
    case .server: 2
    case .client: 3
    case .producer: 4
    case .consumer: 5
    }
  }

  private static func nanoseconds(_ date: Date) -> String { "\(UInt64(max(0, date.timeIntervalSince1970) * 1e6))000" }
}
#endif
