import ShoalCore

/// History of a partition: its owners, and the last version that each has assigned.
///
/// Without a quorum, both sides of a split go on and may give equal versions to different changes. The owner therefore
/// compares the history of each copy with its own. A copy that has left the common history gets all entries anew.
package struct Lineage: Sendable, Hashable {
  /// Number of former owners that are remembered. A member that has missed more owners than that may get all entries anew.
  ///
  /// Terms without a version are dropped first, and then the oldest. Otherwise an owner in a crash loop would drop the
  /// term of its latest write, and its replica could no longer be compared with others.
  private static let limit = 16

  /// Version of the partition map that made the present owner the owner, or under which it has started over. It
  /// identifies the owner's term.
  private(set) var ownerEpoch = PlacementMap.Version(epoch: 0, coordinator: 0, revision: 0)
  /// Terms of former owners with the last version that each has assigned, oldest first.
  private(set) var past: [Past] = []

  struct Past: Sendable, Hashable {
    let ownerEpoch: PlacementMap.Version
    let last: UInt64
  }

  /// A position in a partition's history: an owner's term, and a version that was assigned in it. Positions in later
  /// terms are higher.
  struct Place: Hashable, Comparable {
    let ownerEpoch: PlacementMap.Version
    let version: UInt64

    static func < (left: Place, right: Place) -> Bool {
      (left.ownerEpoch, left.version) < (right.ownerEpoch, right.version)
    }
  }

  func place(of version: UInt64) -> Place { Place(ownerEpoch: ownerEpoch(of: version), version: version) }

  /// Begins the term of another owner.
  ///
  /// - Parameter last: the version at which the former term ends in this history.
  mutating func begin(_ ownerEpoch: PlacementMap.Version, after last: UInt64) {
    past.append(Past(ownerEpoch: self.ownerEpoch, last: last))
    self.ownerEpoch = ownerEpoch
    guard past.count > Self.limit else { return }
    past.remove(at: past.indices.dropFirst().first { past[$0].last <= past[$0 - 1].last } ?? 0)
  }

  mutating func renameTerm(to ownerEpoch: PlacementMap.Version) { self.ownerEpoch = ownerEpoch }

  /// Whether a version belongs to the term of a former owner.
  func isPast(_ version: UInt64) -> Bool { past.contains { version <= $0.last } }

  /// The term of the owner that has assigned a version to a change.
  func ownerEpoch(of version: UInt64) -> PlacementMap.Version {
    past.first { version <= $0.last }?.ownerEpoch ?? ownerEpoch
  }

  /// Whether this history contains a change, given by its version and by the term of the owner that made the change.
  func contains(_ version: UInt64, of ownerEpoch: PlacementMap.Version) -> Bool {
    ownerEpoch == self.ownerEpoch || past.contains { ownerEpoch == $0.ownerEpoch && version <= $0.last }
  }

  /// Whether two replicas may have had a common owner.
  func isRelated(to other: Lineage) -> Bool {
    let owners = Set(other.owners)
    return self.owners.contains(where: owners.contains) || past.count == Self.limit || other.past.count == Self.limit
  }

  /// Terms of all owners, without the initial term that all partitions share.
  private var owners: [PlacementMap.Version] { (past.map(\.ownerEpoch) + [ownerEpoch]).filter { $0.epoch > 0 } }

  /// The version of the last change that two histories of a partition have in common, as far as they remember; 0 when
  /// they remember no common owner, and 1 when they have an owner but no change in common.
  func lastKnownVersion(sharedWith other: Lineage) -> UInt64 {
    (other.past + [Past(ownerEpoch: other.ownerEpoch, last: 1 << 62)]).map { part in
      guard
        let last = part.ownerEpoch == ownerEpoch
          ? part.last : past.first(where: { $0.ownerEpoch == part.ownerEpoch })?.last
      else {
        return 0
      }
      return max(min(part.last, last), part.ownerEpoch.epoch > 0 ? 1 : 0)
    }.max() ?? 0
  }

  /// The version of the last change that two histories of a partition have in common. If this history no longer
  /// contains the last common owner, the end of the oldest remembered term is the best estimate.
  func lastVersion(sharedWith other: Lineage) -> UInt64 {
    let shared = lastKnownVersion(sharedWith: other)
    return shared == 0 && past.count == Self.limit ? past[0].last : shared
  }
}

extension Lineage {
  func write(to bytes: inout [UInt8]) {
    ownerEpoch.write(to: &bytes)
    bytes.writeVarint(UInt64(past.count))
    for part in past {
      part.ownerEpoch.write(to: &bytes)
      bytes.writeVarint(part.last)
    }
  }

  init(from reader: inout ByteReader) throws(WireError) {
    ownerEpoch = try PlacementMap.Version(from: &reader)
    for _ in 0..<(try reader.readLength()) {
      let ownerEpoch = try PlacementMap.Version(from: &reader)
      past.append(Past(ownerEpoch: ownerEpoch, last: try readEntryVersion(&reader)))
    }
  }
}
