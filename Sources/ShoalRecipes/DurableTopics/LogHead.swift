import Shoal

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// One publication as it is stored: the three numbers of its mark, the length of its payload, and the payload.
struct DurableTopicRecord: Equatable, Sendable {
  /// The facts from which the retention decides about a record.
  struct Mark: Codable, Equatable, Sendable {
    let offset: UInt64
    /// The size of all earlier records, in bytes.
    let position: UInt64
    /// The publisher's clock, in milliseconds since 1970.
    let time: UInt64
  }

  /// The size of the four numbers, in bytes.
  static let headerSize = 32

  let mark: Mark
  let payload: ArraySlice<UInt8>

  var bytes: [UInt8] { [mark.offset, mark.position, mark.time, UInt64(payload.count)].bytes + payload }

  static func all(in bytes: [UInt8]) throws(StoreError) -> [DurableTopicRecord] {
    var (rest, records) = (bytes[...], [DurableTopicRecord]())
    while !rest.isEmpty {
      let numbers = try rest.takeNumbers(4)
      guard numbers[3] <= rest.count else { throw .unreadableTopic }
      let payload = rest.prefix(Int(numbers[3]))
      records.append(
        DurableTopicRecord(mark: Mark(offset: numbers[0], position: numbers[1], time: numbers[2]), payload: payload))
      rest = rest.dropFirst(payload.count)
    }
    return records
  }
}

/// The store entry that orders a durable topic. It holds the latest records, so that a publication is one atomic write.
struct LogHead: Equatable, Sendable {
  /// Size in bytes from which records of the tail are copied to a segment. Each publication replicates the whole tail.
  static let segmentSize = 8_192

  /// A random number that tells this topic from a deleted one of the same name; 0 if the topic does not exist.
  private(set) var generation: UInt64 = 0
  private(set) var nextOffset: UInt64 = 1
  private(set) var nextPosition: UInt64 = 0
  private(set) var retention = TopicRetention()
  /// The numbers of the segments with older records. The tail will get the next number.
  private(set) var segments: Range<UInt64> = 0..<0
  /// The last record of the oldest segment, or of the tail if there are no segments; nil without records.
  private(set) var firstEnd: DurableTopicRecord.Mark?
  /// The latest records, encoded.
  private(set) var tail: [UInt8] = []

  /// The next segments, as far as the tail has all their records. Later publications do not change them.
  var fullSegments: [ArraySlice<UInt8>] { Self.fullSegments(of: tail) }

  private static func fullSegments(of tail: [UInt8]) -> [ArraySlice<UInt8>] {
    var (full, start) = ([ArraySlice<UInt8>](), 0)
    for record in (try? DurableTopicRecord.all(in: tail)) ?? []
    where record.payload.endIndex - start >= Self.segmentSize {
      full.append(tail[start..<record.payload.endIndex])
      start = record.payload.endIndex
    }
    return full
  }

  func retains(_ mark: DurableTopicRecord.Mark, at time: UInt64) -> Bool {
    let count = nextOffset &- mark.offset
    return count <= retention.count ?? .max && (count == 1 || nextPosition &- mark.position <= retention.bytes)
      && retention.age.map { time <= mark.time + $0.milliseconds } ?? true
  }

  func needsTrim(at time: UInt64) -> Bool { firstEnd.map { !retains($0, at: time) } ?? false }

  /// Whether the retention drops many records for their number or their size.
  var isFarOverRetention: Bool {
    guard let first = firstEnd else { return false }
    return !retains(.init(offset: first.offset + 8, position: first.position + 65_536, time: 0), at: 0)
  }

  /// The segment that was not full before an append. From it, the publisher works out the segments that it has filled.
  struct OpenSegment: Codable {
    let number: UInt64
    let bytes: Data
    /// The position of the first appended record.
    let position: UInt64
    /// The number of the first segment in the tail.
    let tailStart: UInt64

    func segments(with payloads: some Sequence<Data>, from offset: UInt64, at time: UInt64) -> [ArraySlice<UInt8>] {
      var head = LogHead(nextOffset: offset, nextPosition: position, tail: Array(bytes))
      for payload in payloads { _ = head.append(Array(payload), at: time) }
      return head.fullSegments
    }
  }

  private var openSegment: OpenSegment {
    let full = fullSegments
    return OpenSegment(
      number: segments.upperBound + UInt64(full.count), bytes: Data(tail[(full.last?.endIndex ?? 0)...]),
      position: nextPosition, tailStart: segments.upperBound)
  }

  /// An atomic change of a head, which runs at the entry's owner.
  struct Change: EntryUpdate, NamedMessage {
    enum Step: Codable {
      /// - Parameter copied: the number below which all segments are written, if the caller has copied the full ones.
      case append(payload: Data, copied: UInt64?)
      /// Only drops the copied segments from the tail. Where an owner of release 0.4 refuses this step, the caller applies it.
      case shorten(copied: UInt64)
      case retain(count: UInt64, bytes: UInt64, age: UInt64)
      /// Notes that the segments before `first` are removed, and drops the tail too if nothing in it is retained.
      case trim(first: UInt64, end: DurableTopicRecord.Mark?)
    }

    struct Answer: Codable {
      /// The offset of the appended record; nil if the tail is full.
      var offset: UInt64?
      /// How many of the further records were appended after it. Owners of release 0.4 append none, and leave this nil.
      var more: Int?
      /// Set for a change with `written` that has appended a record.
      var open: OpenSegment?
      /// True if the generation of a change with `written` is deleted.
      var isDeleted: Bool?
      var needsTrim = false
      /// The oldest segment; nil if the caller's generation is deleted. The caller removes its copies of older ones.
      var firstSegment: UInt64?
    }

    static let messageName = "shoal.DurableTopic.Change"

    let step: Step
    /// The payloads of further records to append, as far as they fit.
    var more: [Data]?
    /// The segments that the caller has copied. Owners of release 0.4 ignore them.
    var written: [Range<UInt64>]?
    /// The generation that the caller has read, or a new one for a topic that does not exist.
    let generation: UInt64
    let time: UInt64

    func apply(to entry: inout UpdatedEntry<LogHead>) -> Answer {
      var (head, answer) = (entry.value ?? LogHead(generation: generation), Answer())
      let (isSame, position) = (entry.value?.generation == generation, head.nextPosition)
      switch step {
      case .append(let payload, let copied):
        if copied != nil || written != nil {
          guard isSame else { return Answer(isDeleted: true) }
          answer.firstSegment = head.segments.lowerBound
          let known = RangeSet((written ?? []) + [0..<max(copied ?? 0, head.segments.upperBound)])
          head.shortenTail(copied: known.ranges.first { $0.lowerBound == 0 }?.upperBound ?? 0)
        }
        append([payload] + (more ?? []), to: &head, afterCopy: copied != nil, answer: &answer)
      case .shorten(let copied):
        guard isSame else { return answer }
        answer.firstSegment = head.segments.lowerBound
        head.shortenTail(copied: copied)
      case .retain(let count, let bytes, let age): head.retention = TopicRetention(numbers: [count, bytes, age])
      case .trim(let first, let end):
        guard isSame else { return answer }
        head.trim(before: first, end: end, at: time)
      }
      entry.value = head
      answer.needsTrim = head.needsTrim(at: time) && isTurnToTrim(from: position, in: head)
      return answer
    }

    private func append(_ payloads: [Data], to head: inout LogHead, afterCopy: Bool, answer: inout Answer) {
      // A caller that has copied may overfill the tail. Otherwise faster publishers would always fill it first. Callers
      // that copy only their own segments leave some of that room.
      let limit = afterCopy ? DurableTopics.payloadLimit : written == nil ? 0 : DurableTopics.payloadLimit * 3 / 4
      let open = written.map { _ in head.openSegment }
      for payload in payloads {
        // The first record after a copy fits at any size, unless the tail is fuller than the other callers make it.
        let room = afterCopy && answer.offset == nil ? DurableTopics.payloadLimit * 4 / 5 : segmentSize
        guard head.tail.count < room || head.tail.count + payload.count <= limit else { break }
        let offset = head.append(Array(payload), at: time)
        if let first = answer.offset {
          answer.more = Int(offset - first)
        } else {
          (answer.offset, answer.open) = (offset, open)
        }
      }
    }

    /// Under load, one publisher trims after each 512 KiB, so that they do not all remove the same segments.
    private func isTurnToTrim(from position: UInt64, in head: LogHead) -> Bool {
      guard written != nil, case .append(_, copied: nil) = step else { return true }
      return position >> 19 != head.nextPosition >> 19
    }
  }

  private mutating func shortenTail(copied: UInt64) {
    let count = copied > segments.upperBound ? Int(clamping: copied - segments.upperBound) : 0
    let dropped = fullSegments.prefix(count)
    tail = Array(tail[(dropped.last?.endIndex ?? 0)...])
    segments = segments.lowerBound..<segments.upperBound + UInt64(dropped.count)
  }

  private mutating func append(_ payload: [UInt8], at time: UInt64) -> UInt64 {
    let mark = DurableTopicRecord.Mark(offset: nextOffset, position: nextPosition, time: time)
    let bytes = DurableTopicRecord(mark: mark, payload: payload[...]).bytes
    tail += bytes
    (nextOffset, nextPosition) = (nextOffset + 1, nextPosition + UInt64(bytes.count))
    if segments.isEmpty { firstEnd = mark }
    return mark.offset
  }

  private mutating func trim(before first: UInt64, end: DurableTopicRecord.Mark?, at time: UInt64) {
    guard (segments.lowerBound...segments.upperBound).contains(first) else { return }
    (segments, firstEnd) = (first..<segments.upperBound, end ?? firstEnd)
    guard segments.isEmpty, let records = try? DurableTopicRecord.all(in: tail) else { return }
    firstEnd = records.last?.mark
    // The tail's numbers are skipped, because a slow publisher may still write segments under them.
    if !records.contains(where: { retains($0.mark, at: time) }) {
      let next = first + UInt64(fullSegments.count) + 1
      (segments, firstEnd, tail) = (next..<next, nil, [])
    }
  }
}

/// The stored form: the format version and eleven more numbers, and then the tail.
extension LogHead: ByteCodable {
  init(encodedBytes bytes: [UInt8]) throws {
    var rest = bytes[...]
    let numbers = try rest.takeNumbers(12)
    guard numbers[0] == 1, numbers[2] > 0, numbers[4] <= numbers[5] else { throw StoreError.unreadableTopic }
    self.init(
      generation: numbers[1], nextOffset: numbers[2], nextPosition: numbers[3],
      retention: TopicRetention(numbers: Array(numbers[9...])), segments: numbers[4]..<numbers[5],
      firstEnd: numbers[6] == 0 ? nil : .init(offset: numbers[6], position: numbers[7], time: numbers[8]),
      tail: Array(rest))
  }

  func encodedBytes() -> [UInt8] {
    let places: [UInt64] = [1, generation, nextOffset, nextPosition, segments.lowerBound, segments.upperBound]
    let end: [UInt64] = firstEnd.map { [$0.offset, $0.position, $0.time] } ?? [0, 0, 0]
    return (places + end + retention.numbers).bytes + tail
  }
}

extension [UInt64] {
  /// Each number as 8 bytes, highest first.
  fileprivate var bytes: [UInt8] {
    flatMap { number in (0..<8).map { (place: Int) in UInt8(truncatingIfNeeded: number >> (56 - 8 * place)) } }
  }
}

extension ArraySlice<UInt8> {
  /// Reads numbers below 2^63, so that adding two of them cannot overflow.
  fileprivate mutating func takeNumbers(_ count: Int) throws(StoreError) -> [UInt64] {
    try (0..<count).map { _ throws(StoreError) in
      guard self.count >= 8, self[startIndex] < 0x80 else { throw .unreadableTopic }
      defer { self = dropFirst(8) }
      return prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
  }
}

extension StoreError {
  fileprivate static let unreadableTopic = StoreError(
    .notCodable,
    "an entry of a durable topic is damaged, or from a later release; upgrade this member, or delete the topic")
}

extension Duration {
  /// Whole milliseconds, rounded up; 0 for a negative duration.
  var milliseconds: UInt64 { UInt64(min(max(0, self / .milliseconds(1)), 0x1p53).rounded(.up)) }
}
