extension Mesh {
  /// Returns a store that all members share. It needs `placement.storeMemoryLimit`, except at a declared worker,
  /// whose calls the servers make.
  ///
  /// - Parameters:
  ///   - name: the same on all members; 1 to 128 bytes without "/".
  ///   - type: the type of the values.
  public func store<Value: Codable & Sendable>(_ name: String, of type: Value.Type) -> Store<Value> {
    Store(bytes: store(name), serializer: serializer)
  }

  /// Returns a store whose values are bytes. All members share it.
  public func store(_ name: String) -> ByteStore { ByteStore(name: name, driver: storeAccess) }
}
