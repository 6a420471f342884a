// Names from Shoal 0.2 that have better ones now.

extension MeshConfiguration {
  /// Keeps the cluster's keys for the next start.
  @available(*, deprecated, renamed: "persistKeys")
  public var storeKeys: (@Sendable ([ClusterKey]) throws -> Void)? {
    get { persistKeys }
    set { persistKeys = newValue }
  }
}

extension MessageHandlers {
  /// Answers requests that are sent as bytes, on the event loop.
  @available(*, deprecated, renamed: "onInlineRequest(named:_:)")
  public mutating func onQuickRequest(
    named name: String = "", _ handler: @escaping @Sendable (ReceivedMessage) throws -> [UInt8]
  ) {
    onInlineRequest(named: name, handler)
  }

  /// Answers requests of one type with values of another, on the event loop.
  @available(*, deprecated, renamed: "onInlineRequest(_:named:_:)")
  public mutating func onQuickRequest<Value: Decodable & Sendable, Answer: Encodable & Sendable>(
    _ type: Value.Type, named name: String? = nil,
    _ handler: @escaping @Sendable (Value, ReceivedMessage) throws -> Answer
  ) {
    onInlineRequest(type, named: name, handler)
  }
}
