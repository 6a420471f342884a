/// What the coordinator's record says about the partitions, for members that run without placement.
///
/// | bytes | field |
/// |---|---|
/// | 1 | flags |
/// | varint | `firstEpoch` |
package struct PartitionMapSummary: Equatable, Sendable {
  package struct Flags: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The partitions hold entries of stores.
    package static let hasStores = Flags(rawValue: 1 << 0)
    /// Some partitions lack a replica.
    package static let incomplete = Flags(rawValue: 1 << 1)
    /// Some partitions have too few live replicas.
    package static let unavailable = Flags(rawValue: 1 << 2)
    /// Some partitions may have lost entries, and no operator has acknowledged that.
    package static let restarted = Flags(rawValue: 1 << 3)
    /// Set only by a member without placement: the cluster had stores before `firstEpoch` of the coordinator's summary.
    package static let hadStores = Flags(rawValue: 1 << 4)
    /// Set only by a present or former voter without placement: it has never had a partition map, nor seen stores.
    package static let neverHadMap = Flags(rawValue: 1 << 5)
  }

  /// The name of the component that keeps the partition map. Its file stays when a member starts without placement.
  package static let componentName = "shoal.placement"

  package var flags: Flags
  /// The epoch in which the stores started empty, as in a new cluster; 0 if that is not known, or was a loss.
  package var firstEpoch: UInt64

  package init(_ flags: Flags, firstEpoch: UInt64 = 0) { (self.flags, self.firstEpoch) = (flags, firstEpoch) }

  init(from reader: inout ByteReader) throws(WireError) {
    self.init(Flags(rawValue: try reader.readUInt8()), firstEpoch: try reader.readVarint())
  }

  var bytes: [UInt8] {
    var bytes = [flags.rawValue]
    bytes.writeVarint(firstEpoch)
    return bytes
  }
}
