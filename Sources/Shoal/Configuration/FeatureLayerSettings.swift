/// The settings of a layer that starts with its member. Each conforming type is also a `FeatureLayerFactory`.
protocol FeatureLayerSettings: Sendable {
  /// Whether the member's record tells others that it runs placement.
  var runsPlacement: Bool { get }
  /// Throws an error if these settings are invalid, or cannot work with the member's.
  func validate(in configuration: MeshConfiguration) throws(MeshError)
}
