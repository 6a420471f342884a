/// Membership updates that wait for the next broadcast tree. Each is encoded when it is added.
struct UpdateBatch {
  /// A batch of this many bytes is sent without further wait.
  static let byteLimit = 131_072

  private struct Entry {
    let index: SlotIndex
    /// Where the update's field ends in `bytes`.
    var end: Int
    /// When the update arose, by this member's clock.
    let bornAt: Instant
    /// Whether the update is a gathered record that brings its member back, or only raises its incarnation.
    var isRefutation = false
  }

  private(set) var bytes: [UInt8] = []
  private var entries: [Entry] = []

  var isEmpty: Bool { entries.isEmpty }
  var count: Int { entries.count }
  var isFull: Bool { bytes.count >= Self.byteLimit }

  mutating func append(_ index: SlotIndex, from table: borrowing MemberTable, bornAt: Instant) {
    bytes.writeField(FieldTag.update) { table.writeUpdate(about: index, to: &$0) }
    entries.append(Entry(index: index, end: bytes.count, bornAt: bornAt))
  }

  /// Adds a member's record, whatever its status is.
  mutating func append(_ record: MemberRecord, at index: SlotIndex, bornAt: Instant) {
    bytes.writeField(FieldTag.update) { record.write(to: &$0) }
    entries.append(Entry(index: index, end: bytes.count, bornAt: bornAt))
  }

  /// Adds a member's newer record to the batch, encoded as its differences from the older one.
  mutating func append(_ index: SlotIndex, from older: MemberRecord, to newer: MemberRecord, bornAt: Instant) {
    bytes.writeField(FieldTag.change) { MemberRecordDelta.write(from: older, to: newer, into: &$0) }
    entries.append(Entry(index: index, end: bytes.count, bornAt: bornAt))
  }

  /// Adds an update that another member has handed over for all members. `index` is nil when the updated member is
  /// unknown here.
  mutating func append(_ field: borrowing ReceivedField, about index: SlotIndex?, isRefutation: Bool, bornAt: Instant) {
    let content = field.bytes
    bytes.writeField(field.tag) { $0.write(content) }
    entries.append(Entry(index: index ?? SlotIndex(-1), end: bytes.count, bornAt: bornAt, isRefutation: isRefutation))
  }

  /// Removes the updates about a member. Returns whether there were any.
  mutating func remove(about index: SlotIndex) -> Bool {
    entries.contains { $0.index == index } && !remove { $0.index == index }.isEmpty
  }

  /// Removes the refutations of members that are alive in `table`, and returns these members.
  mutating func removeRefutations(in table: borrowing MemberTable) -> [SlotIndex] {
    remove { $0.isRefutation && table.isOccupied($0.index) && table.status($0.index) == .alive }
  }

  private mutating func remove(where isRemoved: (Entry) -> Bool) -> [SlotIndex] {
    let all = self
    self = UpdateBatch()
    var (removed, start) = ([SlotIndex](), 0)
    for entry in all.entries {
      if isRemoved(entry) {
        removed.append(entry.index)
      } else {
        bytes += all.bytes[start..<entry.end]
        var kept = entry
        kept.end = bytes.count
        entries.append(kept)
      }
      start = entry.end
    }
    return removed
  }

  /// Empties the batch into pieces that each fit in a datagram. Each piece has at least one update, even if that is too
  /// large.
  mutating func take(pieceBytes: Int) -> [Piece] {
    let latest = entries.reduce(Instant.zero) { max($0, $1.bornAt) }
    var pieces: [Piece] = []
    var start = 0
    var piece = Piece(bornAt: latest)
    for entry in entries {
      let extraAge = latest.since(entry.bornAt)
      let size = entry.end - start + (extraAge > 0 ? UpdateAge.fieldBytes : 0)
      if !piece.indices.isEmpty, piece.news.count + size > pieceBytes {
        pieces.append(piece)
        piece = Piece(bornAt: latest)
      }
      if extraAge > 0 { UpdateAge.write(extraAge, as: FieldTag.extraAge, to: &piece.news) }
      piece.news.append(contentsOf: bytes[start..<entry.end])
      piece.indices.append(entry.index)
      start = entry.end
    }
    if !piece.indices.isEmpty { pieces.append(piece) }
    bytes.removeAll(keepingCapacity: true)
    entries.removeAll(keepingCapacity: true)
    return pieces
  }

  /// Encoded updates that fit in one datagram, and the members that they are about.
  struct Piece {
    /// When the latest update of the batch arose. Older updates carry the difference.
    let bornAt: Instant
    var news: [UInt8] = []
    var indices: [SlotIndex] = []
  }
}
