import ShoalCore

/// Settings for placing partitions on members. Use equal settings on all members: the coordinator's settings apply.
public struct PlacementConfiguration: Sendable, Hashable {
  /// Number of partitions into which the keys are divided. Default 256, 1 to 4,096. The first coordinator's setting
  /// applies for the whole lifetime of a cluster.
  ///
  /// With ten times as many partitions as members, the loads of members differ by a tenth at most.
  public var partitions = 256
  /// Number of replicas (copies) of each partition, the owner's included. Default 2, 1 to 16. Smaller clusters keep
  /// fewer replicas.
  public var copies = 2
  /// Whether the application keeps data by partition and copies it itself: see `Mesh.placement.moves`. Default false:
  /// the application has nothing to copy.
  public var keepsData = false
  /// Memory for store entries on this member, in bytes, up to 1 PiB: see `Mesh.store`. Default nil: the cluster has no
  /// stores. Set it on all members with placement, or on none. A member that has reached the limit refuses new entries.
  public var storeMemoryLimit: Int?
  /// Time for which an absent member keeps its partitions, so that a restart moves no data. Default 30 s, 0 to 1 hour.
  ///
  /// A partition without a living replica goes to another member at once, unless it holds data.
  public var returnTime: Duration = .seconds(30)
  /// Time for which a partition waits when all members that have its entries on disk are away. Default 1 h, 0 to 1
  /// year, but never less than `returnTime`. With nil, the partition waits until an operator gives up on these members.
  ///
  /// After this time the partition restarts with the entries that living members have, or empty. `Mesh.health` reports
  /// that until an operator acknowledges it.
  public var lostPartitionWait: Duration? = .seconds(3_600)
  /// Time without progress after which the copying of a partition is given up. Default 10 s, 1 s to 1 hour.
  public var moveTimeout: Duration = .seconds(10)
  /// Number of partitions that a member copies at a time. Default 8, 1 to 1,024.
  public var movesPerMember = 8
  /// The region that has all replicas, or the owners, of the partitions that stores, locks and actors share. Default nil:
  /// replicas are spread over all regions, and owners over all members. After a change, partitions move.
  public var home: StoreHome?
  /// Stores with a home of their own, by name. A name that ends in `*` stands for all names that begin like it. Default
  /// none, at most 256.
  ///
  /// Each different home gets partitions of its own, a quarter as many as `partitions`. The first coordinator's setting
  /// applies for the whole lifetime of a cluster.
  public var storeHomes: [String: StoreHome] = [:]

  /// Whether members keep store entries on disk as well as in memory.
  package var isOnDisk = false
  /// Whether the member has no network, and so need not wait for members of an earlier cluster.
  package var isStandalone = false
  /// Time without a majority call after which a partition is again available with any one replica. A shorter time would
  /// make more majority calls wait for all replicas, and change the partition map more often.
  package var majorityIdleTime: Duration = .seconds(600)

  /// Creates settings that suit most clusters.
  public init() {}

  /// Whether partitions contain data, which a member has to copy before it can serve them.
  package var hasData: Bool { keepsData || hasStores }

  package var hasStores: Bool { storeMemoryLimit != nil }

  /// The first invalid setting with its value and valid range; nil when all settings are valid.
  package var problem: String? {
    func check(_ name: String, _ value: Int, _ range: ClosedRange<Int>) -> String? {
      range.contains(value)
        ? nil : "placement.\(name) is \(value), but must be \(range.lowerBound) to \(range.upperBound)"
    }
    func check(_ name: String, _ value: Duration, _ seconds: ClosedRange<Int>) -> String? {
      value >= .seconds(seconds.lowerBound) && value <= .seconds(seconds.upperBound)
        ? nil : "placement.\(name) is \(value), but must be \(seconds.lowerBound) s to \(seconds.upperBound) s"
    }
    return check("partitions", partitions, 1...PlacementMap.partitionLimit) ?? check("copies", copies, 1...16)
      ?? check("storeMemoryLimit", storeMemoryLimit ?? 1, 1...(1 << 50)) ?? check(
        "movesPerMember", movesPerMember, 1...1_024) ?? check(
        "returnTime", returnTime, 0...3_600)
      ?? check("moveTimeout", moveTimeout, 1...3_600)
      ?? check("lostPartitionWait", lostPartitionWait ?? .zero, 0...31_536_000) ?? homeProblem
  }

  private var homeProblem: String? {
    for region in ([home].compactMap(\.self) + storeHomes.values).map(\.region).sorted()
    where !(1...RecordLimits.tagBytes).contains(region.utf8.count) || !WireTextValidator.isValid(region) {
      return "a home region in placement is \(region.debugDescription), but must be a value of the tag region"
    }
    for store in storeHomes.keys.sorted()
    where !(1...128).contains(store.utf8.count) || store == "*" || store.utf8.contains(UInt8(ascii: "/"))
      || !WireTextValidator.isValid(store)
    {
      return
        "placement.storeHomes names \(store.debugDescription), but a store's name has 1 to 128 bytes without \"/\"; for all stores, set placement.home"
    }
    guard storeHomes.isEmpty || hasStores else { return "placement.storeHomes needs placement.storeMemoryLimit" }
    let total = StoreHomeRegions(self).groups.last?.partitions.upperBound ?? partitions
    guard storeHomes.count > StoreHomeRegions.limit || total > PlacementMap.partitionLimit else { return nil }
    return "placement.storeHomes names \(storeHomes.count) stores and makes \(total) partitions in all, but at most "
      + "\(StoreHomeRegions.limit) and \(PlacementMap.partitionLimit) are possible; lower placement.partitions"
  }
}

extension PlacementConfiguration {
  /// Memory for store entries on this member, in bytes; 0 for no stores.
  @available(*, deprecated, renamed: "storeMemoryLimit")
  public var storeLimit: Int {
    get { storeMemoryLimit ?? 0 }
    set { storeMemoryLimit = newValue == 0 ? nil : newValue }
  }
}
