public import ShoalCore

/// Assigns partitions to members. Members with the same version have the same map.
public struct PlacementMap: Sendable, Hashable {
  /// Orders maps: first by the coordinator that made them, then by revision.
  public struct Version: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// Epoch of the coordinator that made the map; 0 before the first map.
    public let epoch: UInt64
    /// First 32 bits of the coordinator's NodeID. They tell two coordinators apart that have equal epochs on two sides
    /// of a split.
    let coordinator: UInt32
    /// Rises by one with each map that the coordinator makes.
    public let revision: UInt64

    init(epoch: UInt64, coordinator: UInt32, revision: UInt64) {
      self.epoch = epoch
      self.coordinator = coordinator
      self.revision = revision
    }

    /// The version before the first map of a new coordinator. That first map gets revision 1.
    package init(epoch: UInt64, coordinator: NodeID) {
      self.init(epoch: epoch, coordinator: UInt32(truncatingIfNeeded: coordinator.high >> 32), revision: 0)
    }

    package var next: Version { Version(epoch: epoch, coordinator: coordinator, revision: revision + 1) }

    package func isSameTerm(as other: Version) -> Bool { epoch == other.epoch && coordinator == other.coordinator }

    public static func < (left: Version, right: Version) -> Bool {
      (left.epoch, left.coordinator, left.revision) < (right.epoch, right.coordinator, right.revision)
    }

    /// The version as text: `EPOCH.COORDINATOR.REVISION`.
    public var description: String { "\(epoch).\(coordinator).\(revision)" }
  }

  /// The members that have replicas of one partition.
  public struct Partition: Sendable, Hashable {
    /// Members that hold a complete replica, the owner first. Empty until a first member is ready, and after all of
    /// them have died.
    public package(set) var holders: [NodeID]
    /// New replicas of the partition that are still being copied.
    public package(set) var moves: [Move]
    /// Members that had a replica, and are absent or returning. Each stays in this list until its replica is complete
    /// again, or `returnTime` is over.
    public package(set) var away: [NodeID]
    /// Members that are not in `holders`, but have every acknowledged write; see `InSyncReplicaTracker`.
    package var eligible: [NodeID] = []
    /// The replicas among which writes may be acknowledged by majority; nil when every write is on all holders.
    package var majority: MajoritySet?
    /// Version of the last map before the partition restarted without some of its entries; nil if it never has.
    package var lostAt: Version?

    package init(holders: [NodeID] = [], moves: [Move] = [], away: [NodeID] = []) {
      self.holders = holders
      self.moves = moves
      self.away = away
    }

    /// The member that owns the partition, and decides about its data; nil when no member has a complete replica.
    public var owner: NodeID? { holders.first }

    /// Stops waiting for a member that does not have the partition's entries.
    mutating func forget(_ id: NodeID) {
      away.removeAll { $0 == id }
      eligible.removeAll { $0 == id }
    }

    /// Members that have a replica which the partition may need.
    var keepers: [NodeID] { holders + away + eligible + (majority?.members ?? []) }
  }

  /// A transfer of a partition to a member, which creates a new replica there.
  public struct Move: Sendable, Hashable {
    /// The member that gets the partition.
    public let target: NodeID
    /// The member to copy from; nil when no living member has the partition.
    public package(set) var source: NodeID?
    /// The member that drops its own replica once the new one is complete; nil when the partition has too few replicas.
    public package(set) var replaced: NodeID?
    /// Identifies this move, also when the partition is copied between these two members again; 0 until a map contains
    /// the move.
    package var id: UInt64

    package init(target: NodeID, source: NodeID?, replaced: NodeID? = nil, id: UInt64 = 0) {
      self.target = target
      self.source = source
      self.replaced = replaced
      self.id = id
    }
  }

  /// Rises with every change of the map.
  public package(set) var version: Version
  /// How many replicas (copies) each partition should have, the owner's included.
  public package(set) var copies = 0
  /// All partitions, by number.
  public package(set) var partitions: [Partition]
  /// Names of all members in the map. They identify a member after its restart, when it has a new NodeID.
  public package(set) var names: [NodeID: String] = [:]
  /// Identities of the disks of members in the map. Members of Shoal 0.3 have none.
  package var disks: [NodeID: UInt64] = [:]
  /// An operator has acknowledged all losses of entries before the map of this version.
  package var acknowledged = Version(epoch: 0, coordinator: 0, revision: 0)
  /// The epoch in which the stores started empty, as in a new cluster; 0 if that is not known, or was a loss.
  var firstEpoch: UInt64 = 0
  /// The stores that have partitions of their own, at the end of `partitions`.
  package var homes = StoreHomeRegions()

  /// The number of partitions among which keys are divided: all of them, except for those of stores with a home of their
  /// own.
  public var sharedCount: Int { homes.groups.first?.partitions.lowerBound ?? partitions.count }

  /// Creates the map with which a cluster begins.
  package init(_ configuration: PlacementConfiguration) {
    let homes = StoreHomeRegions(configuration)
    self.init(count: homes.groups.last?.partitions.upperBound ?? configuration.partitions)
    self.homes = homes
  }

  /// A map with the same partitions, which no member has.
  var emptied: PlacementMap {
    var map = PlacementMap(count: partitions.count)
    map.homes = homes
    return map
  }

  /// Whether both maps put each entry into the same partition.
  package func dividesKeys(as other: PlacementMap) -> Bool {
    partitions.count == other.partitions.count && homes == other.homes
  }

  /// Creates a map of partitions that no member has yet.
  package init(count: Int) {
    version = Version(epoch: 0, coordinator: 0, revision: 0)
    partitions = Array(repeating: Partition(), count: count)
  }

  /// Notes that a member has a partition on its disk.
  mutating func claim(_ partition: Int, at id: NodeID) {
    if !partitions[partition].away.contains(id) { partitions[partition].away.append(id) }
  }

  func with(version: Version) -> PlacementMap {
    var map = self
    map.version = version
    return map
  }

  /// The partition in which a key lies.
  public func partition(of key: String) -> Int { KeyHash.partition(of: key, count: sharedCount) }

  /// The partition in which a key of a store lies. It differs from `partition(of:)` for a store with a home of its own.
  public func partition(of key: String, inStore store: String) -> Int {
    let own = partitions(ofStore: store)
    return own.lowerBound + KeyHash.partition(of: key, count: own.count)
  }

  /// The shared partitions, and those of each home of stores.
  package func groups(sharedHome: StoreHome?) -> [(numbers: Range<Int>, home: StoreHome?)] {
    [(0..<sharedCount, sharedHome)] + homes.groups.map { ($0.partitions, $0.home) }
  }

  /// The numbers of the partitions in which the entries of a store lie.
  package func partitions(ofStore store: String) -> Range<Int> { homes.group(of: store)?.partitions ?? 0..<sharedCount }

  /// The partition of a store's entry, whose key begins with the store's name and a slash.
  func partition(ofEntry key: EntryKey) -> Int {
    if homes.groups.isEmpty, let hash = key.hashOfASCIIName { return Int(hash % UInt64(max(1, sharedCount))) }
    // Beyond ASCII, the slash is searched among characters, not bytes. With an accent after it, the slash is part of another
    // character and is not found, so the whole text is hashed. A change here would put existing entries into other
    // partitions.
    let text = key.text
    let start = text.firstIndex(of: "/").map { text.index(after: $0) } ?? text.startIndex
    let name = String(text[start...])
    return homes.groups.isEmpty ? partition(of: name) : partition(of: name, inStore: key.store)
  }

  /// Marks all unfinished copies of partitions as complete. Returns whether there were any.
  mutating func completeAll() -> Bool {
    var isChanged = false
    for number in partitions.indices {
      for move in partitions[number].moves {
        complete(number, target: move.target)
        isChanged = true
      }
    }
    return isChanged
  }

  /// Gives each new move a unique identifier.
  mutating func numberMoves(_ draw: () -> UInt64) {
    for number in partitions.indices {
      for place in partitions[number].moves.indices where partitions[number].moves[place].id == 0 {
        partitions[number].moves[place].id = draw()
      }
    }
  }

  /// Marks the copy that a member has made as complete. If it replaces another member's copy, it takes the place of
  /// that copy.
  package mutating func complete(_ partition: Int, target: NodeID) {
    guard partitions.indices.contains(partition),
      let place = partitions[partition].moves.firstIndex(where: { $0.target == target })
    else { return }
    let move = partitions[partition].moves.remove(at: place)
    if let replaced = move.replaced, let old = partitions[partition].holders.firstIndex(of: replaced) {
      partitions[partition].holders[old] = target
    } else {
      partitions[partition].holders.append(target)
    }
  }
}
