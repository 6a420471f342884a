/// One metric of a member, as `Mesh.metrics` returns it.
public struct MeshMetric: Sendable, Hashable {
  /// The kind of a figure.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Kind: String, Sendable {
    /// A metric that only grows, from 0 at the start of the process.
    case counter
    /// A metric that goes up and down.
    case gauge
  }

  /// The name in Prometheus' style, such as `shoal_members`. Names of counters end in `_total`.
  public let name: String
  /// Whether the metric only grows.
  public let kind: Kind
  /// A short description of the metric.
  public let help: String
  /// Labels that distinguish series with the same name, such as `["status": "alive"]`.
  public let labels: [String: String]
  /// The value. Times are in seconds, and sizes in bytes.
  public let value: Double

  /// Creates a metric, for `MeshPlugin.reportedMetrics`.
  ///
  /// - Parameter name: a name in Prometheus' style, such as `mail_queue_length`. A counter's name gets the suffix
  ///   `_total` if it lacks it. Characters that Prometheus does not allow become `_`, also in the names of labels.
  public init(name: String, kind: Kind, help: String, labels: [String: String] = [:], value: Double) {
    self.name = Self.identifier(name) + (kind == .counter && !name.hasSuffix("_total") ? "_total" : "")
    self.labels = Dictionary(labels.map { (Self.identifier($0), $1) }, uniquingKeysWith: min)
    (self.kind, self.help, self.value) = (kind, help, value)
  }

  private static func identifier(_ text: String) -> String {
    let name = String(text.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
    return name.first?.isNumber ?? true ? "_" + name : name
  }

  package init(_ name: String, _ kind: Kind, _ help: String, labels: [String: String] = [:], _ value: Double) {
    self.name = "shoal_" + name + (kind == .counter ? "_total" : "")
    self.kind = kind
    self.help = help
    self.labels = labels
    self.value = value
  }
}
