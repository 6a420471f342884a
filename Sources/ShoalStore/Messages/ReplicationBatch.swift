import ShoalCore

/// The recorded result of a call. It is kept while the caller may repeat the call, so that the call is carried out
/// once.
struct DeduplicatedCallResult {
  let call: StoreCallID
  /// The caller has received the answers to all its calls with numbers below this one, so their results can be dropped.
  var answeredBelow: UInt64 = 0
  let version: UInt64
  /// What the application's update of the entry has returned; empty for a merged change that was in conflict; nil for
  /// other calls.
  var reply: [UInt8]?

  var outcome: StoreOutcome { reply.map { .replied($0) } ?? .done(version: version) }
}

/// Entries that the owner of a partition sends to a member with a copy, which replaces its own entries with them.
package struct ReplicationBatch {
  let partition: Int
  let session: UInt64
  /// Number of this patch in its session, the series of messages with changed entries for one receiver, from 1. A
  /// receiver that misses a patch begins a new session.
  let number: UInt64
  let settled: UInt64
  /// Whether the owner sends all entries anew. When the last of them has arrived, the receiver removes all entries that
  /// were not sent.
  let isReset: Bool
  /// Whether the receiver has all entries once it has applied this patch.
  let isWhole: Bool
  /// The partition's history of owners, when the receiver may not know it yet; otherwise nil. Unless the patch
  /// `isWhole`, it is written last, where members of Shoal 0.3 do not take it for their own history.
  let lineage: Lineage?
  /// Changed entries, with the time left as their `end`. Nil for an entry that the owner does not have.
  let entries: [(key: EntryKey, entry: StoredEntry?)]
  let notes: [DeduplicatedCallResult]
  /// Whether the owner has recently lost the results of calls, and refuses repeated calls.
  let isForgetful: Bool
  /// The highest version of a removed entry whose removal the owner has forgotten; nil from members of version 0.2,
  /// which do not send it.
  let forgotten: UInt64?
  /// Time that an entry still lives at the owner, so that the receiver can compare clocks. Nil when the receiver has
  /// named no entry for this, or when the owner has another version of it.
  var sampleRest: Duration?
  /// Version of the owner's latest change, where the owner answers some changes when a majority of the copies has them;
  /// otherwise nil.
  var last: UInt64?
  /// For entries that were merged after a split: the version of each, and the version that its change had on the other
  /// side. Members of Shoal 0.3 cannot read them.
  var origins: [(version: UInt64, origin: UInt64)] = []

  /// Encodes entries and the results of their calls, which are the same in the patches to all followers.
  static func write(
    _ entries: [(key: EntryKey, entry: StoredEntry?)], _ notes: [DeduplicatedCallResult], to bytes: inout [UInt8]
  ) {
    bytes.writeVarint(UInt64(entries.count))
    for (key, entry) in entries {
      bytes.writeString(key.text)
      bytes.write((entry == nil ? 0 : 1) as UInt8)
      entry?.write(to: &bytes)
    }
    bytes.writeVarint(UInt64(notes.count))
    for note in notes { note.write(to: &bytes) }
  }

  /// - Parameter changes: the entries and results of this patch, if they are encoded already.
  func write(to bytes: inout [UInt8], changes: [UInt8]? = nil) {
    for value in [UInt64(partition), session, number, settled] { bytes.writeVarint(value) }
    let place: UInt8 = lineage == nil ? 0 : isWhole ? 4 : 16
    bytes.write((isReset ? 1 : 0) | (isWhole ? 2 : 0) | (isForgetful ? 8 : 0) | place | (origins.isEmpty ? 0 : 32))
    if isWhole { lineage?.write(to: &bytes) }
    if let changes { bytes += changes } else { Self.write(entries, notes, to: &bytes) }
    if !origins.isEmpty { bytes.writeVarint(UInt64(origins.count)) }
    for (version, origin) in origins { for value in [version, origin] { bytes.writeVarint(value) } }
    guard let forgotten else { return }
    bytes.writeVarint(forgotten)
    bytes.writeRest(sampleRest)
    if !isWhole, let lineage {
      bytes.writeVarint(last ?? 0)
      lineage.write(to: &bytes)
    } else if let last {
      bytes.writeVarint(last)
    }
  }
}

extension ReplicationBatch {
  init(from reader: inout ByteReader) throws(WireError) {
    partition = try readPartition(&reader)
    session = try reader.readVarint()
    number = try reader.readVarint()
    settled = try readEntryVersion(&reader)
    let flags = try reader.readUInt8()
    isReset = flags & 1 != 0
    isWhole = flags & 2 != 0
    isForgetful = flags & 8 != 0
    let first = flags & 4 == 0 ? nil : try Lineage(from: &reader)
    var entries: [(key: EntryKey, entry: StoredEntry?)] = []
    for _ in 0..<(try reader.readLength()) {
      let key = try readKey(&reader)
      entries.append((key, try reader.readUInt8() == 0 ? nil : try StoredEntry(from: &reader)))
    }
    self.entries = entries
    var notes: [DeduplicatedCallResult] = []
    for _ in 0..<(try reader.readLength()) { notes.append(try DeduplicatedCallResult(from: &reader)) }
    self.notes = notes
    var origins: [(version: UInt64, origin: UInt64)] = []
    for _ in 0..<(flags & 32 == 0 ? 0 : try reader.readLength()) {
      origins.append((try readEntryVersion(&reader), try readEntryVersion(&reader)))
    }
    self.origins = origins
    forgotten = reader.remaining > 0 ? try readEntryVersion(&reader) : nil
    sampleRest = forgotten == nil ? nil : try readRest(&reader)
    last = reader.remaining > 0 ? try readEntryVersion(&reader) : nil
    lineage = flags & 16 != 0 && reader.remaining > 0 ? try Lineage(from: &reader) : first
  }
}

extension DeduplicatedCallResult {
  func write(to bytes: inout [UInt8]) {
    bytes.write(call.caller)
    for value in [call.number, answeredBelow, version] { bytes.writeVarint(value) }
    bytes.write((reply == nil ? 0 : 1) as UInt8)
    if let reply { bytes.writeBlock(reply) }
  }

  init(from reader: inout ByteReader) throws(WireError) {
    let caller = try reader.readNodeID()
    call = StoreCallID(caller: caller, number: try reader.readVarint())
    answeredBelow = try reader.readVarint()
    version = try readEntryVersion(&reader)
    reply = try reader.readUInt8() == 0 ? nil : try readBlock(&reader)
  }
}
