package import ShoalCore

/// The messages about entries between members.
///
/// ```
/// caller ── call ─▶ owner          the owner changes the entry, and answers when all copies in sync have the change
/// caller ◀─ answer ── owner
///
/// owner ── open ─▶ other copy      reject earlier owners, and report which changes you have
/// owner ◀─ state ── other copy
/// owner ── patch ─▶ other copy     first the missing entries, then each change
/// owner ◀─ have ── other copy      and for a second this member accepts no other owner
///
/// former owner ── release ─▶ owner the next owner need not wait for that second
///
/// member ── report ─▶ coordinator  sent each second; a silent member loses its partitions
/// member ◀─ permit ── coordinator  with a quorum: the member may answer as an owner for some more seconds
/// ```
package enum StoreMessage {
  /// What an owner tells a follower about its present partition map.
  package struct OwnersMap {
    let version: PlacementMap.Version
    /// The ID of the move that makes the follower's replica; 0 for none.
    let move: UInt64
  }

  case call(StoreCall)
  case answer(number: UInt64, StoreOutcome, StoreVerdict)
  /// `map` is nil from members before release 0.7.
  case open(partition: Int, ownerEpoch: PlacementMap.Version, map: OwnersMap?)
  case state(ReplicaStatus)
  case patch(ReplicationBatch)
  /// The sender has applied patches (changed entries) up to a number. `isPrepared` tells that it would ask the other
  /// copies for changes that it lacks, if it became the owner.
  case have(partition: Int, session: UInt64, number: UInt64, isPrepared: Bool)
  case release(partition: Int)
  /// A member's report to the coordinator that it runs, with the time in nanoseconds on the sender's clock, and the
  /// version of the sender's partition map.
  case report(UInt64, PlacementMap.Version)
  case permit(UInt64)
  /// The sender could not read a received message of this kind. It may run an earlier release.
  case unread(kind: UInt8)

  /// First byte of a store message. Lower numbers belong to other placement messages.
  private enum Kind: UInt8 { case call = 16, answer, open, state, patch, have, release, report, permit, unread }
  private enum OutcomeKind: UInt8 { case absent, found, done, replied, listed, notApplied, unknown }

  /// Longest key with its store's name, in bytes. Messages with longer ones are refused.
  static let keyLimit = 1_024

  /// Whether a message is about stores, as its first byte tells.
  static func isStoreMessage(_ bytes: [UInt8]) -> Bool { bytes.first.map { $0 >= Kind.call.rawValue } ?? false }

  package var bytes: [UInt8] { bytes(in: []) }

  /// Encodes this message.
  ///
  /// - Parameter buffer: an empty array, whose memory is used.
  func bytes(in buffer: consuming [UInt8]) -> [UInt8] {
    var bytes = consume buffer
    switch self {
    case .call(let call):
      bytes.write(Kind.call.rawValue)
      call.write(to: &bytes)
    case .answer(let number, let outcome, let verdict):
      bytes.write(Kind.answer.rawValue)
      bytes.writeVarint(number)
      Self.write(outcome, to: &bytes)
      if let sending = verdict.sending { bytes.writeVarint(sending) }
    case .open(let partition, let ownerEpoch, let map):
      bytes.write(Kind.open.rawValue)
      bytes.writeVarint(UInt64(partition))
      ownerEpoch.write(to: &bytes)
      if let map {
        map.version.write(to: &bytes)
        bytes.writeVarint(map.move)
      }
    case .state(let state):
      bytes.write(Kind.state.rawValue)
      state.write(to: &bytes)
    case .patch(let patch): Self.write(patch, changes: nil, to: &bytes)
    case .have(let partition, let session, let number, let isPrepared):
      bytes.write(Kind.have.rawValue)
      for value in [UInt64(partition), session, number] { bytes.writeVarint(value) }
      if isPrepared { bytes.write(1 as UInt8) }
    case .release(let partition):
      bytes.write(Kind.release.rawValue)
      bytes.writeVarint(UInt64(partition))
    case .report(let time, let map):
      bytes.write(Kind.report.rawValue)
      bytes.writeVarint(time)
      map.write(to: &bytes)
    case .permit(let time):
      bytes.write(Kind.permit.rawValue)
      bytes.writeVarint(time)
    case .unread(let kind):
      bytes.write(Kind.unread.rawValue)
      bytes.write(kind)
    }
    return bytes
  }

  /// Encodes the message `patch`.
  ///
  /// - Parameter changes: the patch's entries and results, if they are encoded already.
  static func write(_ patch: borrowing ReplicationBatch, changes: [UInt8]?, to bytes: inout [UInt8]) {
    bytes.write(Kind.patch.rawValue)
    patch.write(to: &bytes, changes: changes)
  }

  package init(_ bytes: RawSpan) throws(WireError) {
    var reader = ByteReader(bytes)
    guard let kind = Kind(rawValue: try reader.readUInt8()) else { throw .malformed }
    switch kind {
    case .call: self = .call(try StoreCall(from: &reader))
    case .answer:
      let number = try reader.readVarint()
      let outcome = try Self.readOutcome(&reader)
      self = .answer(
        number: number, outcome, StoreVerdict(sending: reader.remaining > 0 ? try reader.readVarint() : nil))
    case .open:
      let partition = try readPartition(&reader)
      let ownerEpoch = try PlacementMap.Version(from: &reader)
      let map =
        reader.remaining > 0
        ? OwnersMap(version: try PlacementMap.Version(from: &reader), move: try reader.readVarint()) : nil
      self = .open(partition: partition, ownerEpoch: ownerEpoch, map: map)
    case .state: self = .state(try ReplicaStatus(from: &reader))
    case .patch: self = .patch(try ReplicationBatch(from: &reader))
    case .have:
      let partition = try readPartition(&reader)
      let session = try reader.readVarint()
      let number = try reader.readVarint()
      self = .have(partition: partition, session: session, number: number, isPrepared: reader.remaining > 0)
    case .release: self = .release(partition: try readPartition(&reader))
    case .report:
      let time = try reader.readVarint()
      let map = try PlacementMap.Version(from: &reader)
      self = .report(time, map)
    case .permit: self = .permit(try reader.readVarint())
    case .unread: self = .unread(kind: try reader.readUInt8())
    }
  }

  /// The answer to an unreadable message, so that its sender does not wait in vain.
  static func answer(toUnreadable bytes: [UInt8]) -> StoreMessage? {
    var reader = ByteReader(bytes.rawSpan)
    guard let kind = try? reader.readUInt8(), kind != Kind.unread.rawValue else { return nil }
    guard kind == Kind.call.rawValue, let number = try? reader.readVarint() else { return .unread(kind: kind) }
    return .answer(number: number, .notApplied(.notUnderstood), StoreVerdict(sending: nil))
  }

  private static func write(_ outcome: StoreOutcome, to bytes: inout [UInt8]) {
    switch outcome {
    case .found(nil): bytes.write(OutcomeKind.absent.rawValue)
    case .found(let entry?):
      bytes.write(OutcomeKind.found.rawValue)
      entry.write(to: &bytes)
    case .done(let version):
      bytes.write(OutcomeKind.done.rawValue)
      bytes.writeVarint(version)
    case .replied(let reply):
      bytes.write(OutcomeKind.replied.rawValue)
      bytes.writeBlock(reply)
    case .listed(let page):
      bytes.write(OutcomeKind.listed.rawValue)
      page.write(to: &bytes)
    case .notApplied(let refusal):
      bytes.write(OutcomeKind.notApplied.rawValue)
      bytes.write(refusal.rawValue)
    case .unknown: bytes.write(OutcomeKind.unknown.rawValue)
    }
  }

  private static func readOutcome(_ reader: inout ByteReader) throws(WireError) -> StoreOutcome {
    guard let kind = OutcomeKind(rawValue: try reader.readUInt8()) else { throw .malformed }
    switch kind {
    case .absent: return .found(nil)
    case .found: return .found(try StoredEntry(from: &reader))
    case .done: return .done(version: try reader.readVarint())
    case .replied: return .replied(try readBlock(&reader))
    case .listed: return .listed(try StoreChangePage(from: &reader))
    case .notApplied:
      guard let refusal = StoreRefusal(rawValue: try reader.readUInt8()) else { throw .malformed }
      return .notApplied(refusal)
    case .unknown: return .unknown
    }
  }
}

/// The attempts of a call to which an answer applies.
///
/// A caller without an answer repeats its call, and the owner judges each attempt by the present entry. "The entry is
/// there already" may be true for the first attempt, while the second one finds no entry and makes the change. Only
/// answers that were recorded with a change apply to all attempts.
package struct StoreVerdict: Hashable {
  /// Number of the attempt that the owner has judged; 0 for all attempts. Nil from members of version 0.2, which do not
  /// send it.
  let sending: UInt64?

  /// An answer that applies to all attempts of a call, for instance because its result is recorded with the change.
  static let ofAllAttempts = StoreVerdict(sending: 0)
}

/// A member's report to the new owner of a partition, on which changes its copy has.
package struct ReplicaStatus {
  let partition: Int
  /// Version of the partition map that made the new owner the owner.
  let ownerEpoch: PlacementMap.Version
  /// Number that the reporting member has chosen for its session with the owner. The member refuses patches (changed
  /// entries) of other sessions.
  let session: UInt64
  let settled: UInt64
  /// The owner's term in which `settled`, the version that all copies have, was assigned.
  let lineage: PlacementMap.Version
  let last: UInt64
  /// Keys with changes after `settled`, the version that all copies have.
  let changed: [EntryKey]
  /// The history of the reporting member's copy; nil from members of version 0.2, and while entries are missing.
  let history: Lineage?
  /// Remaining lifetime of an entry on the reporting member's disk, to compare clocks.
  let sample: TTLClockSkewSample?
  /// How far the copy goes, and the results of calls that it knows, where the former owner has answered changes that
  /// only a majority of the copies had; otherwise nil. `isForgetful` tells that the copy may lack results.
  let answered: (reach: LogPosition, isForgetful: Bool, notes: [DeduplicatedCallResult])?

  /// How far the reporting member's copy goes in the partition's history; nil when it is not known.
  var place: Lineage.Place? { history.map { $0.place(of: answered?.reach.version ?? last) } }
  /// Whether the reporting member's copy has exactly the changes up to `place`.
  var isExact: Bool { answered?.reach.isExact ?? true }

  func write(to bytes: inout [UInt8]) {
    bytes.writeVarint(UInt64(partition))
    ownerEpoch.write(to: &bytes)
    for value in [session, settled] { bytes.writeVarint(value) }
    lineage.write(to: &bytes)
    for value in [last, UInt64(changed.count)] { bytes.writeVarint(value) }
    for key in changed { bytes.writeString(key.text) }
    var flags: UInt8 = (history == nil ? 0 : 1) | (sample == nil ? 0 : 2)
    if let answered { flags |= 4 | (answered.reach.isExact ? 0 : 8) | (answered.isForgetful ? 16 : 0) }
    bytes.write(flags)
    history?.write(to: &bytes)
    sample?.write(to: &bytes)
    guard let answered else { return }
    for value in [answered.reach.version, UInt64(answered.notes.count)] { bytes.writeVarint(value) }
    for note in answered.notes { note.write(to: &bytes) }
  }
}

extension ReplicaStatus {
  init(from reader: inout ByteReader) throws(WireError) {
    partition = try readPartition(&reader)
    ownerEpoch = try PlacementMap.Version(from: &reader)
    session = try reader.readVarint()
    settled = try reader.readVarint()
    lineage = try PlacementMap.Version(from: &reader)
    last = try readEntryVersion(&reader)
    var changed: [EntryKey] = []
    for _ in 0..<(try reader.readLength()) { changed.append(try readKey(&reader)) }
    self.changed = changed
    let flags = reader.remaining > 0 ? try reader.readUInt8() : 0
    history = flags & 1 == 0 ? nil : try Lineage(from: &reader)
    sample = flags & 2 == 0 ? nil : try TTLClockSkewSample(from: &reader)
    let reach = flags & 4 == 0 ? nil : LogPosition(version: try readEntryVersion(&reader), isExact: flags & 8 == 0)
    var notes: [DeduplicatedCallResult] = []
    if reach != nil {
      for _ in 0..<(try reader.readLength()) { notes.append(try DeduplicatedCallResult(from: &reader)) }
    }
    answered = reach.map { [notes] in ($0, flags & 16 != 0, notes) }
  }
}
