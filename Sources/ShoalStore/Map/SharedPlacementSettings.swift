import ShoalCore

/// The settings of placement that must agree among members, as a member's record tells them.
///
/// | bits | setting |
/// |---|---|
/// | 0–4 | `copies` |
/// | 5 · 6 · 7 | has stores · keeps them on disk · `keepsData` |
/// | 8–39 | `lostPartitionWait` in seconds; all ones for never; 0 without a disk, where it has no effect |
/// | 40–55 | a hash of `home`; 0 for none |
///
/// Higher bits are zero.
package struct SharedPlacementSettings {
  private static let fields: [(name: String, shift: UInt64, width: UInt64)] = [
    ("--copies", 0, 5), ("--store-limit (set or not)", 5, 1), ("--store-file (set or not)", 6, 1),
    ("placement.keepsData", 7, 1), ("--lost-partition-wait", 8, 32), ("--shared-home", 40, 16),
  ]

  package let raw: UInt64

  package init(raw: UInt64) { self.raw = raw }

  package init(_ settings: PlacementConfiguration) {
    let wait = settings.isOnDisk ? settings.lostPartitionWait : .zero
    let values: [UInt64] = [
      UInt64(clamping: settings.copies), settings.hasStores ? 1 : 0, settings.isOnDisk ? 1 : 0,
      settings.keepsData ? 1 : 0, wait.map { UInt64(clamping: $0.components.seconds) } ?? .max,
      settings.home.map { StableHash.hash(of: "\($0.isBound) \($0.region)") | 1 } ?? 0,
    ]
    raw = zip(Self.fields, values).reduce(0) { $0 | ($1.1 & (1 << $1.0.width - 1)) << $1.0.shift }
  }

  /// The names of the settings that differ from those of another member. The wait counts only if both have disks.
  package func differences(from other: SharedPlacementSettings) -> [String] {
    let differing = raw ^ other.raw
    let comparable = differing & 1 << 6 == 0 ? differing : differing & ~(UInt64(UInt32.max) << 8)
    return Self.fields.filter { comparable >> $0.shift & (1 << $0.width - 1) != 0 }.map(\.name)
  }
}
