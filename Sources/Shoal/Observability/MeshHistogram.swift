/// The durations of one kind of calls since the member's start, as `Mesh.histograms` returns them.
public struct MeshHistogram: Sendable, Hashable {
  /// The name in Prometheus' style, such as `shoal_store_call_seconds`.
  public let name: String
  /// A short description of the histogram.
  public let help: String
  /// Labels that distinguish histograms with the same name, such as `["operation": "write"]`.
  public let labels: [String: String]
  /// The upper bounds of the buckets in seconds, in rising order. A bucket includes its bound.
  public let bounds: [Double]
  /// The number of calls in each bucket. One more bucket at the end counts the calls above all bounds.
  public let counts: [UInt64]
  /// The total duration of all calls, in seconds.
  public let sum: Double
}
