import ShoalCore

/// The log of one component on disk, `STATE+log.NAME`. One thread at a time uses it.
///
/// The file has the line `shoal log 1`, a mark, and then one batch for each write. The mark is a length (8 bytes) and
/// its hash (8). Numbers are big-endian.
///
/// | bytes | field of a batch |
/// |---|---|
/// | 8 | length of the records |
/// | 8 | hash of that length and of the batch's offset in the file |
/// | 8 | hash of the records |
/// | rest | records, each after its length as a varint |
///
/// Each write sets the mark to the length that was synced before. A crash can only tear what lies beyond the mark,
/// which is then dropped. Damage or truncation below the mark is an error.
package final class WriteAheadLogFile: @unchecked Sendable {
  package let path: String
  private let disk: any StateFileSystem
  /// The length of the file without a failed write at its end; 0 while there is no file.
  private var length = 0

  private static let head = Array("shoal log 1\n".utf8)
  private static let batchHeadBytes = 24
  private static let firstBatch = head.count + 16

  package init(path: String, on disk: any StateFileSystem) { (self.path, self.disk) = (path, disk) }

  /// Returns all records. Writes the file anew, because a killed process may have left a batch that is not synced.
  package func load() throws(MeshError) -> [[UInt8]] {
    let content: [UInt8]?
    do { content = try disk.read(path, limit: .max) } catch { throw MeshError(error, of: path) }
    guard let content else { return [] }
    guard content.starts(with: Self.head) else {
      throw unusable("is damaged, or was written by a later version of Shoal")
    }
    var (records, offset) = ([[UInt8]](), min(Self.firstBatch, content.count))
    let mark = Array(content[Self.head.count..<offset])
    var isMarkReached = false
    while let batch = try? Self.batch(at: offset, in: content) {
      records += batch.records
      offset = batch.end
      isMarkReached = isMarkReached || mark == Self.mark(offset)
    }
    guard isMarkReached else { throw unusable("is corrupt or truncated, at or before byte \(offset)") }
    try write(ComponentLogAppend(records: records, replacesLog: true))
    return records
  }

  /// Returns when the change is safe from a crash. After a failure, the next change must include this one.
  package func write(_ change: ComponentLogAppend) throws(MeshError) {
    let isWhole = change.replacesLog || length == 0
    var body: [UInt8] = []
    for record in change.records {
      body.writeVarint(UInt64(record.count))
      body += record
    }
    var bytes = isWhole ? Self.head + Self.mark(Self.firstBatch + Self.batchHeadBytes + body.count) : []
    bytes.write(UInt64(body.count))
    bytes.write(Self.hash(ofLength: UInt64(body.count), at: isWhole ? Self.firstBatch : length))
    bytes.write(StableHash.hash(of: body))
    bytes += body
    do {
      if isWhole {
        try disk.replace(path, with: bytes)
      } else {
        try disk.put([(length, bytes), (Self.head.count, Self.mark(length))], into: path)
      }
    } catch { throw MeshError(error, of: path) }
    length = (isWhole ? 0 : length) + bytes.count
  }

  private static func mark(_ length: Int) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(UInt64(length))
    bytes.write(hash(ofLength: UInt64(length), at: 0))
    return bytes
  }

  private static func hash(ofLength length: UInt64, at offset: Int) -> UInt64 {
    StableHash.combine(StableHash.combine(0, length), UInt64(offset))
  }

  private static func batch(at offset: Int, in content: [UInt8]) throws(WireError) -> (records: [[UInt8]], end: Int) {
    var reader = ByteReader(content.rawSpan.extracting(offset..<content.count))
    let length = try reader.readUInt64()
    guard try reader.readUInt64() == hash(ofLength: length, at: offset) else { throw .malformed }
    let expected = try reader.readUInt64()
    let body = try reader.readSpan(Int(clamping: length))
    guard StableHash.hash(of: body) == expected else { throw .malformed }
    var rest = ByteReader(body)
    var records: [[UInt8]] = []
    while rest.remaining > 0 { records.append(try rest.readBytes(rest.readLength())) }
    return (records, offset + batchHeadBytes + body.byteCount)
  }

  private func unusable(_ reason: String) -> MeshError {
    MeshError(
      .invalidConfiguration,
      "\(path) \(reason); if the other members have its data, move it away and start this member with an empty log")
  }
}
