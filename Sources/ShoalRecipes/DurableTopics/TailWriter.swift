import Shoal

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// Appends groups of records to a topic, and copies full segments out of its tail to make room for them.
///
/// ```
/// first group:    read the head ─▶ copy all full segments ─▶ append
/// further groups:                  copy its own segments  ─▶ append
/// ```
/// Under load, each member thus copies only the segments that its own records have filled, and each is copied once.
/// When the segments of another member stay in the tail, or an append is refused, the writer copies all again.
struct TailWriter {
  /// The number of own groups whose segments may wait in the tail behind those of other members.
  private static let backlogLimit = 3

  let log: DurableTopicLog
  /// The topic's generation; 0 while the topic does not exist.
  private var generation: UInt64 = 0
  /// The segments that the last group has filled, from a number on; nil if the next group must read the head.
  private var filled: (first: UInt64, segments: [ArraySlice<UInt8>])?
  /// The segments that this writer has copied, and that the tail may still have.
  private var written: [Range<UInt64>] = []
  /// The number below which all segments are copied; nil unless the head was read for this group.
  private var copied: UInt64?
  private var needsTrim = false

  init(log: DurableTopicLog) { self.log = log }

  /// Whether the last group has left work: each reader fetches the tail, so a long one must not stay.
  var isUnfinished: Bool { filled.map { $0.segments.count > 1 || !written.isEmpty } ?? false }

  /// Copies segments, so that the next append finds room.
  mutating func makeRoom() async throws(StoreError) {
    if exchange(&needsTrim, with: false) { _ = try? await log.head() }
    if let (first, segments) = filled.take(), written.count < Self.backlogLimit {
      copied = nil
      return try await write(segments, from: first)
    }
    let head = try await log.head(trims: written.isEmpty).head
    await forget(segments: head.segments, isDeleted: head.generation != generation)
    let (full, first) = (head.fullSegments, head.segments.upperBound)
    (generation, copied) = (head.generation, head.generation == 0 ? nil : first + UInt64(full.count))
    try await write(full, from: first)
  }

  /// Drops the copied segments from the tail, and appends any records. Returns the offsets of the first ones that fit.
  mutating func append(_ payloads: [Data]) async throws(StoreError) -> Range<UInt64> {
    guard let first = payloads.first else { return try await finish() }
    let change = LogHead.Change(
      step: .append(payload: first, copied: copied), more: Array(payloads.dropFirst()),
      written: generation == 0 ? nil : written, generation: generation == 0 ? log.newGeneration() : generation,
      time: log.now)
    let answer = try await log.heads.update(log.name, change)
    needsTrim = answer.needsTrim
    // An owner of release 0.4 says only where the segments begin, and only after `copied`.
    await forget(
      segments: (answer.firstSegment ?? 0)..<max(answer.firstSegment ?? 0, answer.open?.tailStart ?? copied ?? 0),
      isDeleted: answer.firstSegment == nil && (copied != nil || answer.isDeleted == true))
    guard let offset = answer.offset, offset < 1 << 63 else { return 0..<0 }
    let appended = payloads.prefix(1 + max(0, min(answer.more ?? 0, payloads.count)))
    if let open = answer.open, generation != 0, max(open.number, open.position) < 1 << 63 {
      filled = (open.number, open.segments(with: appended, from: offset, at: change.time))
    }
    // A publisher that works alone trims before it returns, so that the topic's memory is free afterwards.
    if needsTrim, !isUnfinished { (needsTrim, _) = (false, try? await log.head()) }
    return offset..<offset + UInt64(appended.count)
  }

  /// Leaves no full segment in the tail, and none that the retention has dropped.
  private mutating func finish() async throws(StoreError) -> Range<UInt64> {
    if copied == nil { try await makeRoom() }
    guard let copied else { return 0..<0 }
    let answer = try await log.heads.update(
      log.name, LogHead.Change(step: .shorten(copied: copied), generation: generation, time: log.now))
    await forget(segments: (answer.firstSegment ?? 0) ..< .max, isDeleted: answer.firstSegment == nil)
    if answer.needsTrim { _ = try? await log.head() }
    return 0..<0
  }

  private mutating func write(_ segments: [ArraySlice<UInt8>], from first: UInt64) async throws(StoreError) {
    guard !segments.isEmpty else { return }
    let (log, generation, known) = (log, generation, written)
    do throws(StoreError) {
      _ = try await concurrently(segments.indices, limit: DurableTopicLog.concurrency) { place throws(StoreError) in
        let number = first + UInt64(place)
        guard !known.contains(where: { $0.contains(number) }) else { return }
        try await log.segments.set(log.key(of: number, in: generation), Array(segments[place]))
      }
    } catch {
      guard error.mayBeApplied else { throw error }
      throw StoreError(
        .noOwner, "the stores of the topic \(log.name) do not answer, and nothing was published; try again")
    }
    written.append(first..<first + UInt64(segments.count))
  }

  /// Forgets the copies that have left the tail, and removes those that came too late for a trim or a deletion.
  ///
  /// - Parameter segments: the segments of the head.
  private mutating func forget(segments: Range<UInt64>, isDeleted: Bool) async {
    for number in RangeSet(written).ranges.joined() where isDeleted || number < segments.lowerBound {
      try? await log.segments.remove(log.key(of: number, in: generation))
    }
    written.removeAll { isDeleted || $0.upperBound <= segments.upperBound }
  }
}
