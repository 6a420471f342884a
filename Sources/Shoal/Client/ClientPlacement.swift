public import ShoalCore
import ShoalStore

/// Tells a client which members own and replicate the application's keys; see `Placement` for a member's view.
///
/// ```swift
/// if let owner = try await client.placement.owner(of: order.id) { try await client.send(order, to: owner) }
/// ```
/// Answers come from a local cache. Once in each `client.refreshInterval`, a lookup waits until a member has reported
/// what has changed.
public struct ClientPlacement: Sendable {
  let driver: ClientDriver

  /// Returns the member that owns a key; nil while there is none, and when members have no placement.
  ///
  /// - Throws: `MeshError`: `.unreachable` when no member answers, `.operationRefused` when all members run releases
  ///   before 0.3, `.stopped` after `close()`.
  public func owner(of key: String) async throws(MeshError) -> NodeID? {
    try await driver.learnPlacement()
    return driver.placements.owner(of: key)
  }

  /// Returns the member that owns a key; nil if that is not known by a deadline.
  package func owner(of key: String, until end: MeshClock.Instant) async -> NodeID? {
    await driver.learnPlacement(until: end) ? driver.placements.owner(of: key) : nil
  }

  /// Returns the replicas (holders) of a key: all members that have the key's whole partition, the owner first.
  ///
  /// - Throws: as `owner(of:)` does.
  public func holders(of key: String) async throws(MeshError) -> [NodeID] {
    try await driver.learnPlacement()
    return driver.placements.holders(of: key)
  }

  /// Forgets what members have told about the owners of keys, so that the next look-up asks again. Called when a key
  /// was not where it should be.
  package func forget() { driver.partitionMapAge.forget() }
}

extension MeshClient {
  /// Tells which members own and replicate the application's keys.
  public var placement: ClientPlacement { ClientPlacement(driver: driver) }
}
