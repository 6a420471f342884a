/// Membership updates that wait for the next broadcast tree. Each is encoded when it is added.
struct UpdateBatch {
  /// The most bytes of updates that may wait in a batch. Further updates are gossiped, or arrive later with comparisons
  /// of member lists.
  static let byteLimit = 131_072

  private(set) var bytes: [UInt8] = []
  private(set) var entries: [(index: SlotIndex, end: Int)] = []

  var isEmpty: Bool { entries.isEmpty }
  var isFull: Bool { bytes.count >= Self.byteLimit }

  mutating func append(_ index: SlotIndex, from table: borrowing MemberTable) {
    bytes.writeField(FieldTag.update) { table.writeUpdate(about: index, to: &$0) }
    entries.append((index, bytes.count))
  }

  /// Adds a member's newer record to the batch, encoded as its differences from the older one.
  mutating func append(_ index: SlotIndex, from older: MemberRecord, to newer: MemberRecord) {
    bytes.writeField(FieldTag.change) { MemberRecordDelta.write(from: older, to: newer, into: &$0) }
    entries.append((index, bytes.count))
  }

  /// Adds an update that another member has handed over for all members. `index` is nil when the updated member is
  /// unknown here.
  mutating func append(_ field: borrowing ReceivedField, about index: SlotIndex?) {
    let content = field.bytes
    bytes.writeField(field.tag) { $0.write(content) }
    entries.append((index ?? SlotIndex(-1), bytes.count))
  }

  /// Removes the whole records of members that are alive in `table`, and returns these members.
  mutating func removeRecords(in table: borrowing MemberTable) -> [SlotIndex] {
    let all = self
    self = UpdateBatch()
    var (removed, start) = ([SlotIndex](), 0)
    for (index, end) in all.entries {
      if all.bytes[start] == FieldTag.update, table.isOccupied(index), table.status(index) == .alive {
        removed.append(index)
      } else {
        bytes += all.bytes[start..<end]
        entries.append((index, bytes.count))
      }
      start = end
    }
    return removed
  }

  /// Empties the batch into pieces that each fit in a datagram. Each piece has at least one update, even if that is too
  /// large.
  mutating func take(pieceBytes: Int) -> [Piece] {
    var pieces: [Piece] = []
    var start = 0
    var piece = Piece()
    for (index, end) in entries {
      if !piece.indices.isEmpty, piece.news.count + end - start > pieceBytes {
        pieces.append(piece)
        piece = Piece()
      }
      piece.news.append(contentsOf: bytes[start..<end])
      piece.indices.append(index)
      start = end
    }
    if !piece.indices.isEmpty { pieces.append(piece) }
    bytes.removeAll(keepingCapacity: true)
    entries.removeAll(keepingCapacity: true)
    return pieces
  }

  /// Encoded updates that fit in one datagram, and the members that they are about.
  struct Piece {
    var news: [UInt8] = []
    var indices: [SlotIndex] = []
  }
}
