// `import ShoalRaft` also provides `Mesh` and its types.
@_exported public import Shoal
