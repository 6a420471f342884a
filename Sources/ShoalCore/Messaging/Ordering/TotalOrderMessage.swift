/// Message about total order, between members and the coordinator (the sequencer). Each names the coordinator's epoch.
///
/// ```
/// member    ── attend ─────▶ sequencer    asks to take part in the order
/// sequencer ── collect ────▶ members      a new coordinator asks which publications they have
///           ◀── holdings ───              from which number to which
///           ── fetch ──────▶ a member     asks for publications that the sequencer lacks
///           ◀── entries ────
///           ── opening ────▶ members      where the order continues; members fetch what they lack, or start again
/// publisher ── submission ─▶ sequencer    which numbers the publication and sends it to all members
///           ◀── busy ───────              no room: try again later
/// members   ── held ───────▶ sequencer    up to which number they have all publications
/// sequencer ── settled ────▶ publisher    which members have its publications
///           ── mark ───────▶ members      the number that all members have reached, and the last number
/// ```
enum TotalOrderMessage: Equatable {
  case attend
  case collect
  case holdings(OrderedLogSummary)
  case opening(SequencerStart)
  case fetch(after: UInt64)
  case entries([TotalOrderPublication])
  /// - Parameter previous: number of the same publisher's publication that must come before this one; 0 for none.
  case submission(TotalOrderPublication, previous: UInt64)
  case busy
  case held(TotalOrderReceivedRange)
  case settled(upTo: UInt64, holders: [TotalOrderLogHolder])
  case mark(stable: UInt64, top: UInt64)

  /// Whether the message carries publications.
  var isBulky: Bool {
    switch self {
    case .entries, .submission: true
    case .attend, .collect, .holdings, .opening, .fetch, .busy, .held, .settled, .mark: false
    }
  }
}

/// Ordered publications that a member has.
struct OrderedLogSummary: Equatable {
  /// Coordinators that have numbered the publications that the member has; empty when the member takes part in no total
  /// order.
  var history: SequencerTermHistory
  /// The member has got all totally ordered publications from this number on.
  var begin: UInt64
  /// The member still keeps all publications after this number, up to `top`.
  var base: UInt64
  var top: UInt64
}

/// Tells members where the total order of publications continues under a coordinator.
struct SequencerStart: Equatable {
  var history: SequencerTermHistory
  /// Members can fetch all publications after this number.
  var base: UInt64
  var top: UInt64
  /// Number of members, including the sequencer.
  var members: UInt64
}

struct TotalOrderReceivedRange: Equatable, BitwiseCopyable {
  /// The member has got all totally ordered publications from this number on.
  var begin: UInt64
  var top: UInt64
  /// Number of the member's own first publication whose outcome it does not know; 0 for none.
  var awaits: UInt64
}

struct TotalOrderLogHolder: Equatable, BitwiseCopyable {
  var id: NodeID
  /// The member has got all totally ordered publications from this number on.
  var begin: UInt64
}

extension TotalOrderMessage {
  private enum Tag: UInt8 {
    case attend = 1
    case collect, holdings, opening, fetch, entries, submission, busy, held, settled, mark
  }

  /// Encodes this message about total order: a tag for its type, the coordinator's epoch, and the values of the case.
  func payload(epoch: UInt64) -> [UInt8] {
    var bytes: [UInt8] = []
    func head(_ tag: Tag) {
      bytes.write(tag.rawValue)
      bytes.writeVarint(epoch)
    }
    switch self {
    case .attend: head(.attend)
    case .collect: head(.collect)
    case .holdings(let holdings):
      head(.holdings)
      holdings.history.write(to: &bytes)
      for number in [holdings.begin, holdings.base, holdings.top] { bytes.writeVarint(number) }
    case .opening(let opening):
      head(.opening)
      opening.history.write(to: &bytes)
      for number in [opening.base, opening.top, opening.members] { bytes.writeVarint(number) }
    case .fetch(let after):
      head(.fetch)
      bytes.writeVarint(after)
    case .entries(let entries):
      head(.entries)
      for entry in entries { entry.write(to: &bytes) }
    case .submission(let entry, let previous):
      head(.submission)
      bytes.writeVarint(previous)
      entry.write(to: &bytes)
    case .busy: head(.busy)
    case .held(let held):
      head(.held)
      for number in [held.begin, held.top, held.awaits] { bytes.writeVarint(number) }
    case .settled(let upTo, let holders):
      head(.settled)
      bytes.writeVarint(upTo)
      for holder in holders {
        bytes.write(holder.id)
        bytes.writeVarint(holder.begin)
      }
    case .mark(let stable, let top):
      head(.mark)
      bytes.writeVarint(stable)
      bytes.writeVarint(top)
    }
    return bytes
  }

  static func read(_ message: Message) throws(WireError) -> (epoch: UInt64, message: TotalOrderMessage) {
    let payload = message.payload
    var reader = ByteReader(payload.rawSpan)
    guard let tag = Tag(rawValue: try reader.readUInt8()) else { throw .unknownType }
    let epoch = try reader.readVarint()
    let read = try read(tag, &reader)
    guard reader.isAtEnd else { throw .malformed }
    return (epoch, read)
  }

  private static func read(_ tag: Tag, _ reader: inout ByteReader) throws(WireError) -> TotalOrderMessage {
    switch tag {
    case .attend: return .attend
    case .collect: return .collect
    case .busy: return .busy
    case .holdings:
      let history = try SequencerTermHistory(from: &reader)
      let begin = try reader.readOrderNumber()
      let base = try reader.readOrderNumber()
      let top = try reader.readOrderNumber()
      guard base <= top else { throw .malformed }
      return .holdings(OrderedLogSummary(history: history, begin: begin, base: base, top: top))
    case .opening:
      let history = try SequencerTermHistory(from: &reader)
      let base = try reader.readOrderNumber()
      let top = try reader.readOrderNumber()
      guard base <= top, !history.isEmpty else { throw .malformed }
      return .opening(
        SequencerStart(history: history, base: base, top: top, members: try reader.readOrderNumber()))
    case .fetch: return .fetch(after: try reader.readOrderNumber())
    case .entries:
      var entries: [TotalOrderPublication] = []
      while !reader.isAtEnd { entries.append(try TotalOrderPublication(from: &reader)) }
      return .entries(entries)
    case .submission:
      let previous = try reader.readOrderNumber()
      return .submission(try TotalOrderPublication(from: &reader), previous: previous)
    case .held:
      return .held(
        TotalOrderReceivedRange(
          begin: try reader.readOrderNumber(), top: try reader.readOrderNumber(), awaits: try reader.readOrderNumber()))
    case .settled:
      let upTo = try reader.readOrderNumber()
      var holders: [TotalOrderLogHolder] = []
      while !reader.isAtEnd {
        holders.append(TotalOrderLogHolder(id: try reader.readNodeID(), begin: try reader.readOrderNumber()))
      }
      return .settled(upTo: upTo, holders: holders)
    case .mark: return .mark(stable: try reader.readOrderNumber(), top: try reader.readOrderNumber())
    }
  }
}

extension SequencerTermHistory {
  func write(to bytes: inout [UInt8]) {
    bytes.write(UInt8(segments.count))
    for segment in segments {
      bytes.writeVarint(segment.reign.epoch)
      bytes.write(segment.reign.sequencer)
      bytes.writeVarint(segment.first)
    }
  }

  init(from reader: inout ByteReader) throws(WireError) {
    let count = try reader.readUInt8()
    guard count <= Self.limit else { throw .malformed }
    var segments: [Segment] = []
    for _ in 0..<count {
      let reign = SequencerTerm(epoch: try reader.readVarint(), sequencer: try reader.readNodeID())
      segments.append(Segment(reign: reign, first: try reader.readOrderNumber()))
    }
    self.init(segments: segments)
  }
}
