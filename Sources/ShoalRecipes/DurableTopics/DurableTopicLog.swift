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
  /// The number of segments that are read, written or removed at a time.
  private static let concurrency = 64

  let name: String
  let heads: Store<LogHead>
  let segments: ByteStore
  /// The member or client.
  let node: any AnyObject & MessageSender
  let clock: MeshClock

  var now: UInt64 { clock.timeSince1970.milliseconds }
  var activity: TopicActivity? { .of(node) }

  static func check(_ name: String, of what: String) throws(StoreError) {
    let isOdd = name.unicodeScalars.contains { $0 == "/" || $0.properties.generalCategory == .control }
    guard isOdd || !(1...200).contains(name.utf8.count) else { return }
    throw StoreError(
      .invalidInput,
      "\(name.debugDescription) cannot name a \(what); give 1 to 200 bytes without \"/\" and control characters")
  }

  /// Reads the head, which is empty for a topic that does not exist, and removes what is no longer retained.
  func head() async throws(StoreError) -> (head: LogHead, version: UInt64?) {
    try Self.check(name, of: "durable topic")
    guard let entry = try await heads.get(name) else { return (LogHead(), nil) }
    // A later call repeats a trim that has failed.
    if entry.value.needsTrim(at: now) { try? await trim(entry.value) }
    return (entry.value, entry.version)
  }

  // MARK: Writing

  /// Appends a record, and returns its offset.
  func append(_ payload: [UInt8]) async throws(StoreError) -> UInt64 {
    heads.bytes.warnWithoutQuorum(of: .topics)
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

  /// A head, and the numbers of the segments that were copied out of its tail.
  typealias Copy = (head: LogHead, numbers: Range<UInt64>)

  func copyFullSegments() async throws(StoreError) -> Copy {
    let head = try await head().head
    let (full, first) = (head.fullSegments, head.segments.upperBound)
    do throws(StoreError) {
      _ = try await concurrently(full.indices, limit: Self.concurrency) { place throws(StoreError) in
        try await segments.set(key(of: first + UInt64(place), in: head), Array(full[place]))
      }
    } catch {
      guard error.mayBeApplied else { throw error }
      throw StoreError(.noOwner, "the stores of the topic \(name) do not answer, and nothing was published; try again")
    }
    return (head, first..<first + UInt64(full.count))
  }

  /// Drops the copied segments from the tail, and appends any records. Returns the offsets of the first ones that fit.
  func append(_ payloads: [Data], after copy: Copy) async throws(StoreError) -> Range<UInt64> {
    guard !payloads.isEmpty || !copy.numbers.isEmpty else { return 0..<0 }
    let head = copy.head.generation == 0 ? nil : copy.head
    let copied = head.map { _ in copy.numbers.upperBound }
    let answer =
      if let first = payloads.first {
        try await change(.append(payload: first, copied: copied), more: Array(payloads.dropFirst()), of: head)
      } else { try await change(.shorten(copied: copy.numbers.upperBound), of: head) }
    for number in copy.numbers where number < answer.firstSegment ?? .max {
      try? await segments.remove(key(of: number, in: copy.head))
    }
    return answer.offset.map { $0..<$0 + 1 + UInt64(answer.more ?? 0) } ?? 0..<0
  }

  @discardableResult
  func change(
    _ step: LogHead.Change.Step, more: [Data] = [], of head: LogHead? = nil
  ) async throws(StoreError) -> LogHead.Change.Answer {
    try Self.check(name, of: "durable topic")
    let generation = head?.generation ?? clock.runtime.randomNumber() >> 16 + 1
    let answer = try await heads.update(
      name, LogHead.Change(step: step, more: more.isEmpty ? nil : more, generation: generation, time: now))
    if answer.needsTrim { _ = try? await self.head() }
    return answer
  }

  private func trim(_ head: LogHead) async throws(StoreError) {
    var (first, end) = (head.segments.lowerBound, DurableTopicRecord.Mark?.none)
    // The steps double, so that a trim keeps up with a group of publications, but usually reads only two segments.
    var (rest, step) = (head.segments.prefix(Self.trimLimit), 1)
    while end == nil, !rest.isEmpty {
      let (start, count, time) = (first, min(step, rest.count), now)
      let ends = try await concurrently(0..<count, limit: count) { place throws(StoreError) in
        try await records(of: start + UInt64(place), in: head).last { head.retains($0.mark, at: time) }?.mark
      }
      let dropped = ends.prefix { $0 == nil }.count
      _ = try await concurrently(0..<dropped, limit: count) { place throws(StoreError) in
        try await segments.remove(key(of: start + UInt64(place), in: head))
      }
      (first, end) = (start + UInt64(dropped), ends.dropFirst(dropped).first ?? nil)
      (rest, step) = (rest.dropFirst(count), min(first - head.segments.lowerBound > 1 ? 2 * step : 1, Self.concurrency))
    }
    _ = try await heads.update(
      name, LogHead.Change(step: .trim(first: first, end: end), generation: head.generation, time: now))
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
    let time = now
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
    return try DurableTopicRecord.all(in: try await segments.get(key(of: segment, in: head))?.value ?? [])
  }

  private func key(of segment: UInt64, in head: LogHead) -> String { "\(name)/\(head.generation)/\(segment)" }
}
