/// Position of a member in the member table. It stays while the table has the member.
package struct SlotIndex: Hashable, Sendable, BitwiseCopyable {
  var raw: Int32
  init(_ raw: Int32) { self.raw = raw }
  package init(_ raw: Int) { self.raw = Int32(raw) }

  /// This position as an `Int`, to index the arrays of the member table.
  package var position: Int { Int(raw) }
}
