import ShoalCore

/// The record of the random number by which the coordinator tells a member's disk from a wiped or replaced one.
///
/// The record has the form of a removed entry with the empty key in partition 0, followed by the number. Shoal 0.3
/// reads it as such, and deletes it. The disk then gets a new number after the next upgrade.
///
/// A further byte marks a disk that has lost its latest writes, until the member has a partition map again.
enum DiskIdentity {
  static let recordKey: [UInt8] = [0, LocalReplica.RecordKind.entry.rawValue]

  static func record(of identity: UInt64, isIncomplete: Bool, in context: borrowing ComponentContext) -> [UInt8] {
    var bytes = StoredEntry(value: nil, version: 0, end: context.now).record(in: context)
    bytes.writeVarint(identity)
    if isIncomplete { bytes.write(1 as UInt8) }
    return bytes
  }

  static func read(_ record: inout ByteReader, in context: borrowing ComponentContext) throws(WireError) -> (
    identity: UInt64, isIncomplete: Bool
  ) {
    _ = try StoredEntry(record: &record, in: context)
    _ = try readRest(&record)
    return (try record.readVarint(), record.remaining > 0)
  }
}
