#if Tools
package import Shoal
package import ShoalCore

/// `GET /v1/pool`: the members with some tags that should get calls.
package struct PoolReport: Codable, Sendable, Hashable {
  /// Shortest time between two looks at a pool that a client follows, so that changes which come together cost one answer.
  package static let comparisonPause = Duration.milliseconds(100)

  /// Sorted by name.
  package var members: [MemberReport]
  /// See `MemberPool.isHeld`.
  package var held: Bool
  /// See `MemberPool.isDoubtful`.
  package var doubtful: Bool
  /// The owner of the asked key and its successors; absent without a key.
  package var owners: [MemberReport]?
  /// A hash of the pool, to wait for a change.
  package var version: String
  /// The ID of the agent that was asked.
  package var agent: NodeID
  /// For an empty pool at an agent that has just started: the seconds for which it may not know who served last. Otherwise
  /// absent.
  package var unknownFor: Double?
  /// With `unknownFor`: the names of the members with the tags that are drained or evicted.
  package var withdrawn: [String]?

  /// - Parameter hash: returns what `MembersReport.versionHash(of:)` returns.
  package init(
    _ pool: MemberPool, key: String?, at mesh: Mesh, hashing hash: (Member) -> UInt64 = MembersReport.versionHash
  ) {
    let owners = key.map { pool.owners(of: $0) }
    members = pool.members.map { MemberReport($0, myself: mesh.id) }
    self.owners = owners?.map { MemberReport($0, myself: mesh.id) }
    agent = mesh.id
    (held, doubtful) = (pool.isHeld, pool.isDoubtful)
    let hashes = (pool.members + (owners ?? [])).map(hash)
    version = MembersReport.version(of: hashes, marks: (held ? 2 : 0) + (doubtful ? 1 : 0))
  }
}
#endif
