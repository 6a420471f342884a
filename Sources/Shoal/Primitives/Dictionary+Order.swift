extension Dictionary where Key: Comparable {
  /// The values in the order of their keys. Unlike that of `values`, this order is the same in each run of a test.
  package var valuesInOrder: [Value] { sorted { $0.key < $1.key }.map(\.value) }
}
