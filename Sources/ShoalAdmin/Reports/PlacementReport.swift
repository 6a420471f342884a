#if Tools
package import Shoal
import ShoalCore
import ShoalStore

/// `GET /v1/placement`: which member has which partition. Agents with an equal `version` and an equal view answer
/// equal bytes.
package struct PlacementReport: Codable, Sendable, Hashable {
  package struct Partition: Codable, Sendable, Hashable {
    /// Members with a replica, as indices in `PlacementReport.members`, the owner first.
    package var holders: [Int]
    /// Transfers of the partition in progress. Absent in JSON when there are none.
    package var moves: [Move]?
  }

  package struct Move: Codable, Sendable, Hashable {
    package var target: Int
    /// The member to copy from, as an index in `PlacementReport.members`; nil when no living member has the partition.
    package var source: Int?
  }

  /// The placement's version, as `EPOCH.COORDINATOR.REVISION`, which is the ETag as well.
  package var version: String
  /// The members that partitions name by index: NodeIDs, 32 hexadecimal digits each.
  package var members: [String]
  /// The members in the order of `members`, with their names and addresses. Nil from agents before 0.4.
  package var nodes: [Node]?
  /// The name of the function that `KeyHash` computes. Nil from agents before 0.4.
  package var hash: String?
  /// The partitions among which keys are divided.
  package var partitions: [Partition]
  /// The stores that have a home of their own, with their partitions. Absent in JSON when there are none.
  package var homes: [Home]?

  /// A member that the map names. Its address is absent in JSON when the agent does not know the member.
  package struct Node: Codable, Sendable, Hashable {
    package var name: String?
    package var address: String?
    /// Where the member serves the application: its tag `service`. Nil without that tag.
    package var service: String?
  }

  package struct Home: Codable, Sendable, Hashable {
    package var region: String
    /// Whether all replicas are in the region, and not only the owners.
    package var bound: Bool
    package var stores: [String]
    package var partitions: [Partition]
  }

  package init(_ map: PlacementMap, in mesh: Mesh) {
    var places: [NodeID: Int] = [:]
    var members: [NodeID] = []
    func place(_ id: NodeID) -> Int {
      if let place = places[id] { return place }
      members.append(id)
      places[id] = members.count - 1
      return members.count - 1
    }
    version = map.version.description
    let all = map.partitions.map { partition in
      let moves = partition.moves.map { Move(target: place($0.target), source: $0.source.map(place)) }
      return Partition(holders: partition.holders.map(place), moves: moves.isEmpty ? nil : moves)
    }
    self.members = members.map(\.description)
    nodes = members.map { id in
      let member = mesh.member(id)
      return Node(
        name: member?.name ?? map.names[id], address: member?.endpoint.description, service: member?.tags["service"])
    }
    hash = "fnv1a64-splitmix64"
    partitions = Array(all[..<map.sharedCount])
    let homes = map.homes.groups.map {
      Home(region: $0.home.region, bound: $0.home.isBound, stores: $0.stores, partitions: Array(all[$0.partitions]))
    }
    self.homes = homes.isEmpty ? nil : homes
  }

  /// `version` with a hash of the members' addresses, which can change while the map stays the same.
  var versionWithAddresses: String {
    let addresses = (nodes ?? []).map { "\($0.address ?? "") \($0.service ?? "")\n" }.joined()
    return "\(version).\(Hexadecimal.digits(StableHash.hash(of: addresses)))"
  }

  /// How many partitions a member owns, holds and is about to get.
  package func counts(of id: NodeID) -> (owned: Int, held: Int, coming: Int) {
    guard let place = members.firstIndex(of: id.description) else { return (0, 0, 0) }
    let partitions = partitions + (homes ?? []).flatMap(\.partitions)
    return (
      partitions.count { $0.holders.first == place }, partitions.count { $0.holders.contains(place) },
      partitions.count { $0.moves?.contains { $0.target == place } == true }
    )
  }
}

/// `GET /v1/placement/{key}`: the partition of one key, and the members that hold it.
package struct KeyPlacementReport: Codable, Sendable, Hashable {
  package struct Holder: Codable, Sendable, Hashable {
    package var id: String
    package var name: String
    package var address: String
    /// Where the member serves the application: its tag `service`. Nil without that tag.
    package var service: String?
  }

  package var key: String
  /// The key's hash, 16 hexadecimal digits. Nil from agents before 0.3.
  package var hash: String?
  package var partition: Int
  package var version: String
  /// The living members that have a complete replica, the owner first.
  package var holders: [Holder]

  package init(_ key: String, inStore store: String? = nil, in mesh: Mesh) {
    let map = mesh.placement.map
    self.key = key
    hash = Hexadecimal.digits(KeyHash.hash(of: key))
    partition = store.map { map.partition(of: key, inStore: $0) } ?? map.partition(of: key)
    version = map.version.description
    holders = map.partitions[partition].holders.compactMap { id in
      mesh.member(id).flatMap { $0.status.isLiving ? $0 : nil }.map {
        Holder(
          id: id.description, name: $0.name, address: $0.endpoint.description, service: $0.tags["service"])
      }
    }
  }

  /// The report in a plain sentence, for operators.
  package var sentence: String {
    guard let owner = holders.first else {
      return "\(key) is in partition \(partition), which has no owner at the moment."
    }
    let copies = holders.dropFirst().map(\.name)
    let rest = copies.isEmpty ? "" : "; replicas are on \(copies.joined(separator: " and "))"
    return "\(key) is in partition \(partition), which \(owner.name) (\(owner.address)) owns\(rest)."
  }
}
#endif
