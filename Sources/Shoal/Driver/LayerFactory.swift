import ShoalCore

/// Creates a `MeshLayer` from its settings.
protocol LayerFactory: LayerSettings {
  /// Prepares the layer, before the member reads its files.
  func prepare(for configuration: MeshConfiguration) -> PreparedLayer
}

/// What a layer adds to a member that is being created.
struct PreparedLayer {
  /// The layer's state machines, which run on the member's event loop.
  var components: [any Component] = []
  /// Keeps the records of one of the components on disk.
  var records: (any RecordFiles)?
  let make: (EngineDriver) -> any MeshLayer
}
