import ShoalCore

/// Keeps partitions in one region, or has their owners there. Regions are named by the members' tag `region`.
#if hasAttribute(nonexhaustive)
@nonexhaustive(warn)
#endif
public enum StoreHome: Sendable, Hashable {
  /// All replicas are in this region. Writes wait for no other region, and the entries are unavailable without it. The
  /// region needs at least `placement.copies` members.
  case bound(to: String)
  /// The owner is in this region while that has a member. The other replicas are spread over the other regions, so the
  /// entries survive the loss of this one.
  case preferred(String)

  /// The name of the region.
  public var region: String {
    switch self {
    case .bound(let region), .preferred(let region): region
    }
  }

  package var isBound: Bool { self == .bound(to: region) }
}

/// The stores that have a home of their own. Each home has its own partitions, which follow those that all other stores
/// share.
package struct StoreHomeRegions: Sendable, Hashable {
  package struct Group: Sendable, Hashable {
    package let home: StoreHome
    /// Names of stores. A name that ends in `*` stands for all names that begin like it.
    package let stores: [String]
    package let partitions: Range<Int>
  }

  /// The most stores, or patterns of stores, that may have a home.
  static let limit = 256

  package private(set) var groups: [Group] = []

  init() {}

  package init(_ configuration: PlacementConfiguration) {
    let stores = Dictionary(grouping: configuration.storeHomes.keys.sorted()) { configuration.storeHomes[$0] }
    var start = configuration.partitions
    for case (let home?, let names) in stores.sorted(by: { $0.value.lexicographicallyPrecedes($1.value) }) {
      let end = start + max(1, configuration.partitions / 4)
      groups.append(Group(home: home, stores: names, partitions: start..<end))
      start = end
    }
  }

  /// The group of a store: that of its own name, or else that of the longest pattern that matches it.
  package func group(of store: String) -> Group? {
    var best: (length: Int, group: Group)?
    for group in groups {
      for pattern in group.stores {
        if pattern.utf8.elementsEqual(store.utf8) { return group }
        let length = pattern.utf8.count
        guard pattern.utf8.last == UInt8(ascii: "*"), store.utf8.starts(with: pattern.utf8.dropLast()),
          length > best?.length ?? 0
        else { continue }
        best = (length, group)
      }
    }
    return best?.group
  }

  /// The region to which these homes bind a store, if a cluster's map does not. Calls to such a store are refused,
  /// since its entries would be kept elsewhere.
  package func unmetRegion(of store: @autoclosure () -> String, in map: PlacementMap) -> String? {
    guard !groups.isEmpty else { return nil }
    let store = store()
    guard let home = group(of: store)?.home, home.isBound, map.homes.group(of: store)?.home != home else { return nil }
    return home.region
  }

  /// Whether both give the same stores the same homes, whatever the numbers of their partitions.
  package func hasRules(of other: StoreHomeRegions) -> Bool {
    groups.elementsEqual(other.groups) { $0.home == $1.home && $0.stores == $1.stores }
  }

  // MARK: Wire format

  /// Writes the number of groups, and for each: 1 if bound and 0 if not, the region, the number of its partitions, and
  /// the list of its stores.
  func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(UInt64(groups.count))
    for group in groups {
      bytes.write(group.home.isBound ? 1 : 0 as UInt8)
      bytes.writeString(group.home.region)
      bytes.writeVarint(UInt64(group.partitions.count))
      bytes.writeVarint(UInt64(group.stores.count))
      for store in group.stores { bytes.writeString(store) }
    }
  }

  /// - Parameter total: the number of all partitions of the map. At least one of them must be shared.
  init(from reader: inout ByteReader, total: Int) throws(WireError) {
    func count(_ reader: inout ByteReader, limit: Int) throws(WireError) -> Int {
      let count = try reader.readVarint()
      guard (1...UInt64(limit)).contains(count) else { throw .malformed }
      return Int(count)
    }
    var read: [(home: StoreHome, stores: [String], count: Int)] = []
    for _ in 0..<(try count(&reader, limit: Self.limit)) {
      let isBound = try reader.readUInt8() == 1
      let region = try reader.readString(limit: RecordLimits.tagBytes)
      let partitions = try count(&reader, limit: total)
      var stores: [String] = []
      for _ in 0..<(try count(&reader, limit: Self.limit)) { stores.append(try reader.readString(limit: 128)) }
      read.append((isBound ? .bound(to: region) : .preferred(region), stores, partitions))
    }
    var start = total - read.reduce(0) { $0 + $1.count }
    guard start > 0 else { throw .malformed }
    for group in read {
      groups.append(Group(home: group.home, stores: group.stores, partitions: start..<start + group.count))
      start += group.count
    }
  }
}
