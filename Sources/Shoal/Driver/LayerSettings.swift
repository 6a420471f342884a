import ShoalCore

/// The settings of a layer that starts with its member; see `MeshLayer`.
protocol LayerSettings: Sendable {
  /// Whether the member's record tells others that it runs placement.
  var runsPlacement: Bool { get }
  /// Throws an error if these settings are invalid, or cannot work with the member's.
  func validate(in configuration: MeshConfiguration) throws(MeshError)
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
