import ShoalCore
import ShoalSecurity
import ShoalStore

/// A part of a backup file. A file has `fileMark`, one byte for the version of its format, and then blocks:
///
/// | bytes | field |
/// |---|---|
/// | 4 | length of the content |
/// | n | content: one byte for the kind, and its fields |
/// | 32 | BLAKE2b of the 32 bytes of the block before (zeros for the first block), followed by the content |
///
/// Each checksum covers all blocks before it, so missing and reordered blocks are found too. Numbers are varints, and
/// texts and values follow their lengths.
enum BackupBlock {
  /// The first block: a random ID, the time in milliseconds since 1970, the number of partitions, the cluster's name.
  case begin(id: UInt64, time: UInt64, partitions: UInt64, cluster: String)
  /// The number of partitions that are complete with this block, then entries up to the end. An entry has its store,
  /// its key, its end in milliseconds since 1970 or 0, one byte for `EntryFlags`, and its value.
  case entries([ExportedStoreEntry], partitionsDone: UInt64)
  /// The last block: the number of entries, the highest version, the highest epoch.
  case end(entries: UInt64, version: UInt64, epoch: UInt64)
  /// Takes the place of `end` when the backup has failed, with the reason.
  case failure(String)

  static let fileMark = Array("SHOAL BACKUP\n".utf8)
  static let formatVersion: UInt8 = 1
  /// Longest content, in bytes: a page of entries and one more value. A file with a longer block is damaged.
  static let contentLimit = 2 << 20
  static let checksumBytes = 32
  /// The traits that a backup keeps.
  static let savedTraits: EntryFlags = [.wakesOwner, .isEvictable]

  private enum Kind: UInt8 { case begin, entries, end, failure }

  static func checksum(of content: some Sequence<UInt8>, after previous: [UInt8]) -> [UInt8] {
    Blake2b.hash(previous + content, personal: "shoal backup")
  }

  var content: [UInt8] {
    var bytes: [UInt8] = []
    switch self {
    case .begin(let id, let time, let partitions, let cluster):
      bytes.write(Kind.begin.rawValue)
      for number in [id, time, partitions] { bytes.writeVarint(number) }
      bytes.writeString(cluster)
    case .entries(let entries, let partitionsDone):
      bytes.write(Kind.entries.rawValue)
      bytes.writeVarint(partitionsDone)
      for entry in entries {
        bytes.writeString(entry.store)
        bytes.writeString(entry.key)
        bytes.writeVarint(entry.end ?? 0)
        bytes.write(entry.traits.rawValue)
        bytes.writeVarint(UInt64(entry.value.count))
        bytes += entry.value
      }
    case .end(let entries, let version, let epoch):
      bytes.write(Kind.end.rawValue)
      for number in [entries, version, epoch] { bytes.writeVarint(number) }
    case .failure(let reason):
      bytes.write(Kind.failure.rawValue)
      bytes.writeString(reason)
    }
    return bytes
  }

  init(content: [UInt8]) throws(WireError) {
    var reader = ByteReader(content.rawSpan)
    switch Kind(rawValue: try reader.readUInt8()) {
    case .begin:
      let (id, time, partitions) = (try reader.readVarint(), try reader.readVarint(), try reader.readVarint())
      self = .begin(id: id, time: time, partitions: partitions, cluster: try Self.readText(&reader))
    case .entries:
      let partitionsDone = try reader.readVarint()
      var entries: [ExportedStoreEntry] = []
      while !reader.isAtEnd { entries.append(try Self.readEntry(&reader)) }
      self = .entries(entries, partitionsDone: partitionsDone)
    case .end:
      self = .end(entries: try reader.readVarint(), version: try reader.readVarint(), epoch: try reader.readVarint())
    case .failure: self = .failure(try Self.readText(&reader))
    case nil: throw .unknownType
    }
  }

  private static func readEntry(_ reader: inout ByteReader) throws(WireError) -> ExportedStoreEntry {
    let (store, key) = (try reader.readString(limit: 128), try reader.readString(limit: ByteStore.keyLimit))
    let (end, traits) = (try reader.readVarint(), EntryFlags(rawValue: try reader.readUInt8()))
    let value = try readBytes(&reader)
    guard !store.isEmpty, !store.utf8.contains(UInt8(ascii: "/")), traits.isSubset(of: savedTraits),
      value.count <= ByteStore.valueLimit
    else { throw .malformed }
    return ExportedStoreEntry(store: store, key: key, value: value, end: end == 0 ? nil : end, traits: traits)
  }

  private static func readText(_ reader: inout ByteReader) throws(WireError) -> String {
    String(decoding: try readBytes(&reader), as: UTF8.self)
  }

  private static func readBytes(_ reader: inout ByteReader) throws(WireError) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(try reader.readSpan(try reader.readLength()))
    return bytes
  }
}
