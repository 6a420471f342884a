/// The settings of a layer that starts with its member. Each conforming type is also a `FeatureLayerFactory`.
protocol FeatureLayerSettings: Sendable {
  /// The settings of placement that the member's record tells others; nil if this layer runs no placement.
  var placementSettings: UInt64? { get }
  /// Throws an error if these settings are invalid, or cannot work with the member's.
  func validate(in configuration: MeshConfiguration) throws(MeshError)
}
