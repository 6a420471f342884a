import ShoalCore

/// The records of a store file, from when they are read until the stores have taken them.
///
/// Records lie side by side in chunks, where they need less memory than the entries that they become. Each chunk is
/// freed as soon as its entries exist, so a restart needs no more memory than running does.
package struct PackedRecords: Sendable {
  private static let chunkSize = 1 << 18

  /// The states of partitions and the disk's identity, which must be restored before any entry.
  private var states: [UInt8] = []
  private var chunks: [[UInt8]] = []
  /// Whether a record is of a kind that only a later release knows.
  package private(set) var hasUnknownKind = false
  /// Whether the file has lost its latest writes.
  package var isIncomplete = false

  package init() {}

  package init(_ records: [[UInt8]: [UInt8]]) {
    for key in records.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) { append(records[key] ?? [], under: key) }
  }

  var isEmpty: Bool { states.isEmpty && chunks.isEmpty }

  package mutating func append(_ value: [UInt8], under key: [UInt8]) {
    var reader = ByteReader(key.rawSpan)
    // A damaged key has no kind. Its record is left out when the stores are restored.
    let kind = (try? readPartition(&reader)) == nil ? nil : try? reader.readUInt8()
    if let kind, LocalReplica.RecordKind(rawValue: kind) == nil { hasUnknownKind = true }
    guard kind == LocalReplica.RecordKind.entry.rawValue else {
      states.writeBlock(key)
      return states.writeBlock(value)
    }
    // The two lengths take at most 20 bytes.
    let size = key.count + value.count + 20
    if chunks.last.map({ $0.count + size > $0.capacity }) ?? true {
      chunks.append([])
      chunks[chunks.count - 1].reserveCapacity(max(1, Self.chunkSize / size) * size)
    }
    chunks[chunks.count - 1].writeBlock(key)
    chunks[chunks.count - 1].writeBlock(value)
  }

  /// Passes all records to `body` and frees them, the entries last.
  mutating func drain(_ body: (_ key: [UInt8], _ value: [UInt8]) -> Void) {
    // The latest chunk goes first, because a heap returns memory to the system only at its end.
    chunks.append(exchange(&states, with: []))
    while let chunk = chunks.popLast() {
      var reader = ByteReader(chunk.rawSpan)
      while let key = try? readBlock(&reader), let value = try? readBlock(&reader) { body(key, value) }
    }
  }
}
