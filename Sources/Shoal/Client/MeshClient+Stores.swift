extension MeshClient {
  /// Returns a store that all members share. It has the entries and the guarantees of `Mesh.store`.
  ///
  /// ```swift
  /// let carts = client.store("carts", of: Cart.self)
  /// try await carts.update("user:7") { cart in … }
  /// ```
  /// A member makes each call for the client: `home`, or another member while `home` does not answer. When an answer is
  /// lost, a write ends as `.unknown`.
  ///
  /// - Parameters:
  ///   - name: the store's name, 1 to 128 bytes without "/".
  ///   - type: the type of the values.
  public func store<Value: Codable & Sendable>(_ name: String, of type: Value.Type) -> Store<Value> {
    Store(bytes: store(name), serializer: serializer)
  }

  /// Returns a store whose values are bytes. All members share it.
  public func store(_ name: String) -> ByteStore { ByteStore(name: name, driver: driver) }
}
