// `import ShoalTesting` also provides the library itself.
@_exported public import Shoal
@_exported public import struct ShoalCore.Topology
