import Shoal

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// The records of one durable topic, in stores.
///
/// ```
/// segment 7 │ segment 8 │ segment 9 │ head with the tail ◀─ publications
/// ```
/// Stores have no transactions, so each step is safe to abandon and to repeat. Any publisher copies full segments out of
/// the tail, and only then shortens it. Old segments are removed first, and then dropped from the head.
struct DurableTopicLog: Sendable {
  /// Size of payloads in bytes beyond which a read takes no further record.
  private static let readLimit = 1 << 20
  /// The number of segments that one call removes. Later calls remove the rest.
  private static let trimLimit = 256
  /// The number of segments that are written or removed at a time.
  static let concurrency = 64

  let name: String
  let heads: Store<LogHead>
  let segments: ByteStore
  /// The member or client.
  let node: any AnyObject & MessageSender
  let clock: MeshClock

  /// Milliseconds since 1970, as of the last comparison of clocks.
  var now: UInt64 { segments.clusterTime.now.milliseconds }
  /// The time by which the retention judges ages. If the clocks leave a doubt, it is earlier than `now`.
  private var passed: UInt64 { segments.clusterTime.passed.milliseconds }
  var activity: TopicActivity? { .of(node) }

  static func check(_ name: String, of what: String) throws(StoreError) {
    let isOdd = name.unicodeScalars.contains { $0 == "/" || $0.properties.generalCategory == .control }
    guard isOdd || !(1...200).contains(name.utf8.count) else { return }
    throw StoreError(
      .invalidInput,
      "\(name.debugDescription) cannot name a \(what); give 1 to 200 bytes without \"/\" and control characters")
  }

  /// Reads the head, which is empty for a topic that does not exist, and removes what is no longer retained.
  func head(trims: Bool = true) async throws(StoreError) -> (head: LogHead, version: UInt64?) {
    try Self.check(name, of: "durable topic")
    guard let entry = try await heads.get(name) else { return (LogHead(), nil) }
    await segments.compareClocks()
    // A later call repeats a trim that has failed.
    if trims, entry.value.needsTrim(at: passed) { try? await trim(entry.value) }
    return (entry.value, entry.version)
  }

  // MARK: Writing

  /// Appends a record, and returns its offset.
  func append(_ payload: [UInt8]) async throws(StoreError) -> UInt64 {
    heads.bytes.warnWithoutQuorum(of: .topics)
    await segments.compareClocks()
    let (payload, end, group) = (Data(payload), clock.now + heads.bytes.timeout, GroupCommit(log: self))
    // A short publication usually finds room in the tail, and then needs only one write.
    if payload.count < LogHead.segmentSize, !group.isRunning {
      do throws(StoreError) {
        if let offset = try await change(.append(payload: payload, copied: nil)).offset { return offset }
      } catch {
        // Records that are too old may fill the store. Reading the head removes them.
        guard error.code == .full else { throw error }
      }
    }
    return try await group.append(payload, until: end)
  }

  /// A generation for a topic that does not exist.
  func newGeneration() -> UInt64 { clock.runtime.randomNumber() >> 16 + 1 }

  @discardableResult
  func change(_ step: LogHead.Change.Step) async throws(StoreError) -> LogHead.Change.Answer {
    try Self.check(name, of: "durable topic")
    let answer = try await heads.update(name, LogHead.Change(step: step, generation: newGeneration(), time: now))
    if answer.needsTrim { _ = try? await head() }
    return answer
  }

  private func trim(_ head: LogHead) async throws(StoreError) {
    var (first, end) = (head.segments.lowerBound, DurableTopicRecord.Mark?.none)
    let last = head.segments.prefix(Self.trimLimit).upperBound
    // A segment that is dropped for its offset or position proves that for all before it, which then need no read.
    // Its age proves nothing, because publishers' clocks differ.
    var step: UInt64 = head.isFarOverRetention ? 32 : 1
    while end == nil, first < last {
      let (start, probe, time) = (first, min(first + step, last) - 1, passed)
      let records = try await records(of: probe, in: head)
      if probe == first {
        end = records.last { head.retains($0.mark, at: time) }?.mark
        guard end == nil else { break }
      } else if records.last.map({ head.retains($0.mark, at: 0) }) ?? true {
        step = max(1, step / 4)
        continue
      }
      try await remove(start..<probe + 1, of: head)
      first = probe + 1
    }
    _ = try await heads.update(
      name, LogHead.Change(step: .trim(first: first, end: end), generation: head.generation, time: passed))
    // In a short topic, a slow publisher may have written a segment again while the head still had it.
    if head.segments.count <= Self.trimLimit { try await remove(head.segments.lowerBound..<first, of: head) }
  }

  private func remove(_ numbers: Range<UInt64>, of head: LogHead) async throws(StoreError) {
    _ = try await concurrently(0..<numbers.count, limit: Self.concurrency) { place throws(StoreError) in
      try await segments.remove(key(of: numbers.lowerBound + UInt64(place), in: head.generation))
    }
  }

  func delete() async throws(StoreError) {
    try Self.check(name, of: "durable topic")
    try await heads.remove(name)
    let keys = try await segments.keys(under: "\(name)/")
    // A publisher may have created the topic again meanwhile.
    let kept = "\(name)/\(try await head().head.generation)/"
    for key in keys where !key.hasPrefix(kept) { try await segments.remove(key) }
  }

  // MARK: Reading

  /// Reads consecutive records, beginning with the first one in a range that is still retained.
  ///
  /// - Parameter hint: a segment before which the range has no record.
  /// - Returns: the records, and the hint for reading on after them.
  func read(
    _ range: Range<UInt64>, limit: Int, in head: LogHead, hint: UInt64 = 0
  ) async throws(StoreError) -> (records: [DurableTopicRecord], hint: UInt64) {
    let time = passed
    func isWanted(_ record: DurableTopicRecord) -> Bool {
      record.mark.offset >= range.lowerBound && head.retains(record.mark, at: time)
    }
    var (number, waiting) = try await firstSegment(of: head, from: hint, offset: range.lowerBound, with: isWanted)
    var (found, size) = ([DurableTopicRecord](), 0)
    while true {
      for record in waiting where !found.isEmpty || isWanted(record) {
        let follows = found.last.map { $0.mark.offset + 1 == record.mark.offset } ?? true
        guard follows, range.contains(record.mark.offset) else { return (found, number) }
        found.append(record)
        size += record.payload.count
        guard found.count < limit, size < Self.readLimit else { return (found, number) }
      }
      guard number < head.segments.upperBound, !waiting.isEmpty else { return (found, number) }
      number += 1
      waiting = try await records(of: number, in: head)
    }
  }

  /// Finds the first segment with a wanted record, or else the tail, by a galloping search.
  private func firstSegment(
    of head: LogHead, from hint: UInt64, offset: UInt64, with isWanted: (DurableTopicRecord) -> Bool
  ) async throws(StoreError) -> (number: UInt64, records: [DurableTopicRecord]) {
    var best = (number: head.segments.upperBound, records: try DurableTopicRecord.all(in: head.tail))
    if best.records.first?.mark.offset ?? head.nextOffset <= offset { return best }
    var (low, high, step) = (max(hint, head.segments.lowerBound), best.number, UInt64(1))
    while low < high {
      let middle = low + min(step / 4, (high - low) / 2)
      var (number, records) = (middle, try await records(of: middle, in: head))
      // A segment is missing if it has just been trimmed, or if its partition has lost data.
      while records.isEmpty, number + 1 < high, number - middle < 1 << 20 {
        number += 1
        records = try await self.records(of: number, in: head)
      }
      if records.contains(where: isWanted) { best = (number, records) }
      if records.isEmpty || best.number == number { high = middle } else { (low, step) = (number + 1, step &* 2) }
    }
    return best
  }

  private func records(of segment: UInt64, in head: LogHead) async throws(StoreError) -> [DurableTopicRecord] {
    guard segment < head.segments.upperBound else { return try DurableTopicRecord.all(in: head.tail) }
    return try DurableTopicRecord.all(in: try await segments.get(key(of: segment, in: head.generation))?.value ?? [])
  }

  func key(of segment: UInt64, in generation: UInt64) -> String { "\(name)/\(generation)/\(segment)" }
}
