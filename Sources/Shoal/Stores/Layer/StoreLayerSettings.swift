import Logging
import ShoalCore
public import ShoalStore

extension MeshConfiguration {
  /// How the application's keys are partitioned and replicated across the members. It must be the same on all members
  /// that have it; workers need none. Default nil: keys are not placed. See `Mesh.placement`.
  public var placement: PlacementConfiguration? {
    get { stores.placement }
    set { stores.placement = newValue }
  }

  /// Disk storage for this member's store entries, so that they survive a power loss of all members. Needs `stateFile`
  /// and `placement.storeMemoryLimit`. Set it on all members with stores, or on none. Default nil: entries are only in
  /// memory. See the product `ShoalDisk`.
  public var entryStorage: (any EntryStorage)? {
    get { stores.entryStorage }
    set { stores.entryStorage = newValue }
  }

  private var stores: StoreLayerSettings {
    get { layers.lazy.compactMap { $0 as? StoreLayerSettings }.first ?? StoreLayerSettings() }
    set { layers = layers.filter { !($0 is StoreLayerSettings) } + [newValue] }
  }
}

/// The settings of a member's placement and stores.
struct StoreLayerSettings: FeatureLayerFactory {
  var placement: PlacementConfiguration?
  var entryStorage: (any EntryStorage)?

  var placementSettings: UInt64? { settings.map { SharedPlacementSettings($0).raw } }

  private var settings: PlacementConfiguration? {
    var settings = placement
    settings?.isOnDisk = entryStorage != nil
    return settings
  }

  func validate(in configuration: MeshConfiguration) throws(MeshError) {
    if placement != nil, let name = configuration.components.electionName {
      throw MeshError(
        .invalidConfiguration,
        "placement, and so stores, locks, jobs and actors, need the built-in election and its quorum; "
          + "set placement to nil, or remove the election strategy \(name)")
    }
    if let problem = placement?.problem { throw MeshError(.invalidConfiguration, problem) }
    if entryStorage != nil, configuration.stateFile == nil || placement?.storeMemoryLimit == nil {
      throw MeshError(
        .invalidConfiguration,
        "entryStorage is set, so set stateFile and placement.storeMemoryLimit as well")
    }
    guard placement == nil || configuration.messaging.messageLimit >= 1 << 20 else {
      throw MeshError(
        .invalidConfiguration,
        "messaging.messageLimit is \(configuration.messaging.messageLimit), but must be 1048576 or more with placement, whose map is one message"
      )
    }
  }

  func prepare(for configuration: MeshConfiguration) -> PreparedFeatureLayer {
    guard let settings else { return PreparedFeatureLayer(make: StorelessLayer.init) }
    if let folder = configuration.dataDirectory, settings.hasStores, entryStorage == nil {
      configuration.logger.warning(
        "dataDirectory keeps no entries of stores; set entryStorage to SQLiteStorage(dataDirectory:) of ShoalDisk, or set only stateFile",
        metadata: ["folder": "\(folder)"])
    }
    let runtime = configuration.runtime
    let view = PlacementView(settings) { runtime.monotonic }
    let stateFile = settings.hasStores ? configuration.stateFile.map(runtime.disk.target) : nil
    let setAside = stateFile.map { QuarantinedEntryFiles(beside: $0, on: runtime.disk) }
    return PreparedFeatureLayer(
      components: [PlacementComponent(settings, observer: view)],
      records: StoreFiles(storage: entryStorage, setAside: setAside, logger: configuration.logger)
    ) { StoreDriver(settings, placements: view, setAsideFiles: setAside, on: $0) }
  }
}
