public import ShoalCore
public import ShoalStore

// Names from Shoal 0.2 that have better ones now.

extension Placement {
  /// Whether `MeshConfiguration.placement` is set.
  @available(*, deprecated, renamed: "isEnabled")
  public var isOn: Bool { isEnabled }

  /// Returns the replicas (copies) of a key: all members that have the key's whole partition, the owner first.
  @available(*, deprecated, renamed: "holders(of:)")
  public func copies(of key: String) -> [NodeID] { holders(of: key) }

  /// Whether this member has a complete replica of a key's partition.
  @available(*, deprecated, renamed: "isHolder(of:)")
  public func isCopy(of key: String) -> Bool { isHolder(of: key) }
}

extension PartitionMove {
  /// Reports that this member has copied the partition.
  @available(*, deprecated, renamed: "complete()")
  public func done() { complete() }

  /// Reports that this member could not copy the partition.
  @available(*, deprecated, renamed: "fail()")
  public func failed() { fail() }

  /// Reports progress in copying the partition.
  @available(*, deprecated, renamed: "reportProgress()")
  public func progress() { reportProgress() }
}

extension Store {
  /// Sets the value under a key.
  @available(*, deprecated, renamed: "set(_:_:expiresAfter:if:)")
  @discardableResult
  public func set(
    _ key: String, _ value: Value, for life: Duration?, if condition: StoreCondition = .always
  ) async throws(StoreError) -> UInt64 {
    try await set(key, value, expiresAfter: life, if: condition)
  }

  /// Sets a new value that is computed from the current one.
  @available(*, deprecated, renamed: "update(_:expiresAfter:_:)")
  @discardableResult
  public func update(
    _ key: String, for life: Duration?, _ change: (Value?) throws -> Value?
  ) async throws -> Value? {
    try await update(key, expiresAfter: life, change)
  }

  /// Handles the due entries of this store whose keys this member owns.
  @available(*, deprecated, renamed: "handleDue(maxConcurrent:_:)")
  public func handleDue(
    atOnce limit: Int, _ body: @Sendable @escaping (DueEntry<Value>) async throws -> Duration?
  ) async {
    await handleDue(maxConcurrent: limit, body)
  }
}

/// An entry of a store that has become due, while a member works on it.
@available(*, deprecated, renamed: "DueEntry")
public typealias WakingEntry = DueEntry

extension ByteStore {
  /// Sets the value under a key.
  @available(*, deprecated, renamed: "set(_:_:expiresAfter:if:)")
  @discardableResult
  public func set(
    _ key: String, _ value: [UInt8], for life: Duration?, if condition: StoreCondition = .always
  ) async throws(StoreError) -> UInt64 {
    try await set(key, value, expiresAfter: life, if: condition)
  }
}
