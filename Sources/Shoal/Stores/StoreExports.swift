// `import Shoal` also provides these types of ShoalStore.
@_exported public import enum ShoalStore.KeyHash
@_exported public import struct ShoalStore.PlacementConfiguration
@_exported public import struct ShoalStore.PlacementMap
@_exported public import enum ShoalStore.StoreCondition
@_exported public import enum ShoalStore.StoreHome
