import ShoalCore

/// Creates a `FeatureLayer` from its settings.
protocol FeatureLayerFactory: FeatureLayerSettings {
  /// Prepares the layer, before the member reads its files.
  func prepare(for configuration: MeshConfiguration) -> PreparedFeatureLayer
}

/// What a layer adds to a member that is being created.
struct PreparedFeatureLayer {
  /// The layer's state machines, which run on the member's event loop.
  var components: [any Component] = []
  /// Keeps the records of one of the components on disk.
  var records: (any ComponentRecordStorage)?
  let make: (EngineDriver) -> any FeatureLayer
}
