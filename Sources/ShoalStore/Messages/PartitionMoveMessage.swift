import ShoalCore

/// A member's report to the coordinator on a partition that it copies.
///
/// | bytes | field |
/// |---|---|
/// | 1 | 5 |
/// | varint | partition |
/// | varint | the move's identifier |
/// | 1 | `PartitionMoveProgress` |
struct PartitionMoveMessage {
  let partition: Int
  let move: UInt64
  let outcome: PartitionMoveProgress

  /// First byte of this message. The messages of `PartitionMapMessage` begin with lower values.
  private static let kind: UInt8 = 5

  var bytes: [UInt8] {
    var bytes = [Self.kind]
    bytes.writeVarint(UInt64(partition))
    bytes.writeVarint(move)
    bytes.write(outcome.rawValue)
    return bytes
  }

  init(partition: Int, move: UInt64, outcome: PartitionMoveProgress) {
    self.partition = partition
    self.move = move
    self.outcome = outcome
  }

  init(_ bytes: RawSpan) throws(WireError) {
    var reader = ByteReader(bytes)
    guard try reader.readUInt8() == Self.kind else { throw .malformed }
    let partition = try reader.readVarint()
    move = try reader.readVarint()
    guard partition < PlacementMap.partitionLimit, let outcome = PartitionMoveProgress(rawValue: try reader.readUInt8())
    else {
      throw .malformed
    }
    self.partition = Int(partition)
    self.outcome = outcome
  }
}

/// Progress in copying a partition, as the copying member reports it.
package enum PartitionMoveProgress: UInt8, Sendable {
  case done, failed
  /// The member is still copying the partition, and needs more time.
  case progress
}
