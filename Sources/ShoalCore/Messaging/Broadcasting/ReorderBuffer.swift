/// Puts the publications of one publisher in order, drops duplicates, and counts missing publications.
struct ReorderBuffer {
  /// Publication that can be delivered now, because this member waits for no earlier one of its publisher.
  struct Next {
    let publication: Publication
    /// Number of the publisher's publications that are missing directly before this one.
    let missed: UInt64
  }

  enum Taken {
    /// The publication was delivered, with those that had waited for it.
    case inOrder
    /// The publication waits for earlier ones of its publisher.
    case early
    /// The publication is a duplicate, or was given up before it arrived.
    case late
  }

  /// Number of the publication to deliver next.
  private(set) var next: UInt64
  /// Publications, by number, that wait because an earlier one is missing.
  private var early: [UInt64: Publication] = [:]
  private(set) var earlyCost = 0
  /// Number of publications that were given up since the last delivery. The next delivery reports them as missed.
  private var missed: UInt64 = 0
  /// Number of publications that were given up since the last call of `takeGap`.
  private var gap: UInt64 = 0
  /// Whether any publication has been delivered.
  private(set) var hasDelivered = false

  init(first: UInt64) { next = first }

  var isWaiting: Bool { !early.isEmpty }

  mutating func take(_ publication: Publication, first: UInt64, into ready: inout [Next]) -> Taken {
    skip(to: first, into: &ready)
    guard publication.key.number >= next else { return .late }
    guard publication.key.number > next else {
      hand(over: publication, into: &ready)
      drain(into: &ready)
      return .inOrder
    }
    guard early.updateValue(publication, forKey: publication.key.number) == nil else { return .late }
    earlyCost += Self.cost(of: publication)
    return .early
  }

  /// Stops waiting for publications below `first`. Those that have arrived are delivered.
  mutating func skip(to first: UInt64, into ready: inout [Next]) {
    guard next < first else { return }
    for number in early.keys.filter({ $0 < first }).sorted() { jump(to: number, into: &ready) }
    jump(to: first, into: &ready)
  }

  /// Gives up the missing publications before the first waiting one, so that it can be delivered.
  mutating func skipGap(into ready: inout [Next]) {
    if let nearest = early.keys.min() { jump(to: nearest, into: &ready) }
  }

  mutating func takeGap() -> UInt64 { exchange(&gap, with: 0) }

  private mutating func jump(to number: UInt64, into ready: inout [Next]) {
    guard next < number else { return }
    missed = missed.addingReportingOverflow(number - next).overflow ? .max : missed + (number - next)
    gap += number - next
    next = number
    drain(into: &ready)
  }

  private mutating func drain(into ready: inout [Next]) {
    while let publication = early.removeValue(forKey: next) {
      earlyCost -= Self.cost(of: publication)
      hand(over: publication, into: &ready)
    }
  }

  private mutating func hand(over publication: Publication, into ready: inout [Next]) {
    ready.append(Next(publication: publication, missed: missed))
    (missed, hasDelivered) = (0, true)
    next = publication.key.number + 1
  }

  static func cost(of publication: Publication) -> Int {
    ChunkLimits.overhead + publication.payload.count + 24 * publication.dependencies.count
  }
}
