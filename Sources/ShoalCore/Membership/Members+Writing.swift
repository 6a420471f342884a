/// Encodes members, to send them to other members.
extension Members {
  /// The size of a page of the member table, in bytes. A page ends with the member that reaches this size.
  static let pageBytes = 32_768
  /// From this number of members on, the first page tells how many follow, so that a joiner makes room for all at once.
  private static let countedFrom = 256

  /// Writes a living member as one or two updates: its record, and the accusation if it is suspected.
  func writeEntry(_ index: SlotIndex, to bytes: inout [UInt8]) {
    guard isOccupied(index), status(index).isLiving else { return }
    bytes.writeField(FieldTag.update) { record(index).write(to: &$0) }
    if status(index) == .suspect { bytes.writeField(FieldTag.update) { writeUpdate(about: index, to: &$0) } }
  }

  /// Writes one page of living members. It begins at the slot `cursor`, where the previous page ended.
  ///
  /// - Parameter groups: the groups (by NodeID) whose members are written; nil for all.
  /// - Returns: the slot at which the next page begins; 0 after the last page.
  func writePage(from cursor: UInt32, of groups: DigestGroupBitmap?, to bytes: inout [UInt8]) -> UInt32 {
    let start = bytes.count
    FrameHeader.page(next: 0).write(to: &bytes)
    if cursor == 0, groups == nil, livingCount >= Self.countedFrom {
      bytes.writeField(FieldTag.memberCount) { $0.writeVarint(UInt64(livingCount)) }
    }
    var position = Int(cursor)
    while position < table.slotCount, bytes.count - start < Self.pageBytes {
      let index = SlotIndex(position)
      if groups?.contains(id(index)) ?? true { writeEntry(index, to: &bytes) }
      position += 1
    }
    guard position < table.slotCount, let next = UInt32(exactly: position) else { return 0 }
    for byte in 0..<4 { bytes[start + 1 + byte] = UInt8(truncatingIfNeeded: next >> UInt32(24 - 8 * byte)) }
    return next
  }

  /// Writes the record of this member, once it is admitted.
  func writeMyself(to bytes: inout [UInt8]) {
    guard let myIndex else { return }
    bytes.writeField(FieldTag.update) { writeUpdate(about: myIndex, to: &$0) }
  }
}
