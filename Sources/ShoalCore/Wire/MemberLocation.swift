/// Where a member runs: hashes of its tags `region` and `zone`, 0 for a missing tag. Members without a region form one
/// region together, and so do the members of a region without a zone.
package struct MemberLocation: Hashable, Sendable, BitwiseCopyable {
  package static let regionTag = "region"
  package static let zoneTag = "zone"

  package var region: UInt32 = 0
  package var zone: UInt32 = 0

  /// The place of this location in a sorted list, in which the zones of each region follow each other.
  var key: UInt64 { UInt64(region) << 32 | UInt64(zone) }

  /// Reads one tag of a member's record, and keeps it if it is `region` or `zone`. Allocates nothing.
  mutating func read(tag field: inout ByteReader) throws(WireError) {
    let name = StableHash.hash(of: try field.readText(limit: RecordLimits.tagBytes))
    guard name == Self.regionHash || name == Self.zoneHash else { return }
    let value = try field.readText(limit: RecordLimits.tagBytes)
    let hash = value.byteCount == 0 ? 0 : max(1, UInt32(truncatingIfNeeded: StableHash.hash(of: value)))
    if name == Self.regionHash { region = hash } else { zone = hash }
  }

  private static let regionHash = StableHash.hash(of: regionTag)
  private static let zoneHash = StableHash.hash(of: zoneTag)
}

/// How far another member is from this one, by the tags `region` and `zone` of both.
public enum Distance: Int, Comparable, Hashable, Sendable, CaseIterable {
  /// Both members have the same region and the same zone, or neither has any.
  case sameZone
  /// The members are in different zones of one region.
  case sameRegion
  /// The members are in different regions.
  case otherRegion

  package init(from here: MemberLocation, to there: MemberLocation) {
    self = here.region != there.region ? .otherRegion : here.zone != there.zone ? .sameRegion : .sameZone
  }

  /// Whether the first distance is shorter than the second.
  public static func < (left: Distance, right: Distance) -> Bool { left.rawValue < right.rawValue }
}
