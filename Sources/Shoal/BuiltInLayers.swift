/// The default settings of the layers that ship in this module. A member knows them only as `FeatureLayerSettings`.
let builtInLayers: [any FeatureLayerSettings] = [StoreLayerSettings()]
