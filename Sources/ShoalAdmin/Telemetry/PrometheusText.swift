#if Tools
import Shoal

/// Writes metrics in Prometheus' text format.
enum PrometheusText {
  private struct Series {
    let name: String
    let type: String
    let help: String
    let lines: [String]
  }

  static func text(_ metrics: [MeshMetric], _ histograms: [MeshHistogram]) -> String {
    let all =
      metrics.map {
        Series(name: $0.name, type: "\($0.kind)", help: $0.help, lines: [line($0.name, $0.labels, $0.value)])
      }
      + histograms.map { Series(name: $0.name, type: "histogram", help: $0.help, lines: Self.lines(of: $0)) }
    // The series of one name must follow each other, also if several plug-ins report them.
    var groups = Dictionary(grouping: all, by: \.name)
    var lines: [String] = []
    for first in all {
      guard let group = groups.removeValue(forKey: first.name) else { continue }
      lines += ["# HELP \(first.name) \(escaped(first.help))", "# TYPE \(first.name) \(first.type)"]
      lines += group.flatMap(\.lines)
    }
    return lines.joined(separator: "\n") + "\n"
  }

  private static func lines(of histogram: MeshHistogram) -> [String] {
    var count: UInt64 = 0
    let buckets = zip(histogram.bounds.map { "\($0)" } + ["+Inf"], histogram.counts).map { bound, calls in
      count += calls
      return line(histogram.name + "_bucket", histogram.labels.merging(["le": bound]) { $1 }, Double(count))
    }
    return buckets + [
      line(histogram.name + "_sum", histogram.labels, histogram.sum),
      line(histogram.name + "_count", histogram.labels, Double(count)),
    ]
  }

  private static func line(_ name: String, _ labels: [String: String], _ value: Double) -> String {
    let labels = labels.sorted { $0.key < $1.key }
      .map { "\($0.key)=\"\(escaped($0.value).replacing("\"", with: "\\\""))\"" }.joined(separator: ",")
    return "\(name)\(labels.isEmpty ? "" : "{\(labels)}") \(value)"
  }

  private static func escaped(_ text: String) -> String {
    text.replacing("\\", with: "\\\\").replacing("\n", with: "\\n")
  }
}
#endif
