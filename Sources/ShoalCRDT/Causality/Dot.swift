/// Identifies one write in the whole cluster.
struct Dot: Hashable, Comparable, Sendable {
  /// The hash of the writing member's name, which stays the same over restarts.
  let writer: UInt64
  /// Identifies a run: the writes of one process within one day. It is the run's start in milliseconds since 1970,
  /// followed by 20 random bits.
  let run: UInt64
  /// The write's number within its run.
  var number: UInt64 = 0

  static let randomBits = 20
  /// One day, in the unit of `run`.
  static let day: UInt64 = 86_400_000 << randomBits

  /// No write has this number or a higher one.
  static let firstSum: UInt64 = 1 << 48

  /// Whether the dot is that of a sum, which a compaction has made of old writes.
  var isSum: Bool { writer == 0 || number >= Self.firstSum }
  var range: Range<Dot> { self..<Dot(writer: writer, run: run, number: number + 1) }
  var digest: UInt64 { Hash.mix(Hash.mix(writer ^ Hash.mix(run)) ^ number) }

  func sharesRun(with other: Dot) -> Bool { writer == other.writer && run == other.run }

  static func < (left: Dot, right: Dot) -> Bool {
    (left.writer, left.run, left.number) < (right.writer, right.run, right.number)
  }

  /// Appends the dot, without the writer and the run if the dot before it has them too.
  func write(to bytes: inout [UInt8], after last: inout Dot?) {
    let fields = last?.writer != writer ? [writer, run] : last?.run != run ? [run] : []
    bytes.append(words: fields)
    bytes.append(number: number)
    last = self
  }

  static func read(from reader: inout Reader, after last: inout Dot?) throws -> Dot {
    let fields = try reader.words()
    guard fields.count <= 2, let writer = fields.count == 2 ? fields[0] : last?.writer,
      let run = fields.last ?? last?.run
    else { throw MalformedBytes() }
    let dot = Dot(writer: writer, run: run, number: try reader.number())
    last = dot
    return dot
  }
}

/// A set of dots. No range spans two writers.
typealias DotSet = RangeSet<Dot>

extension DotSet {
  init(dots: some Sequence<Dot>) { self.init(dots.sorted().map(\.range)) }

  /// The dots of runs that began at `run` or later.
  func from(run: UInt64) -> DotSet {
    DotSet(
      ranges.compactMap { range in
        let start = Swift.max(range.lowerBound, Dot(writer: range.lowerBound.writer, run: run))
        return start < range.upperBound ? start..<range.upperBound : nil
      })
  }

  /// All dots, one by one; nil if there are more than `limit`.
  func dots(limit: Int) -> [Dot]? {
    var dots: [Dot] = []
    for range in ranges {
      let (start, end) = (range.lowerBound, range.upperBound)
      guard start.sharesRun(with: end), end.number - start.number <= limit - dots.count else { return nil }
      dots += (start.number..<end.number).map { Dot(writer: start.writer, run: start.run, number: $0) }
    }
    return dots
  }

  func write(to bytes: inout [UInt8], after last: inout Dot?) {
    bytes.append(number: ranges.count)
    for range in ranges {
      range.lowerBound.write(to: &bytes, after: &last)
      range.upperBound.write(to: &bytes, after: &last)
    }
  }

  init(from reader: inout Reader, after last: inout Dot?) throws {
    let ranges = try (0..<reader.count()).map { _ in
      let (start, end) = (try Dot.read(from: &reader, after: &last), try Dot.read(from: &reader, after: &last))
      guard start < end, start.writer == end.writer else { throw MalformedBytes() }
      return start..<end
    }
    self.init(ranges)
  }
}

extension Range<Dot> {
  var digest: UInt64 { Hash.mix(Hash.mix(lowerBound.digest) ^ upperBound.digest) }
}
