/// The default settings of the layers that ship in this module. A member knows them only as `LayerSettings`.
let builtInLayers: [any LayerSettings] = [StoreLayerSettings()]
