/// What the encryption layer needs to know of a sender before it decrypts a datagram.
package struct DatagramSenderInfo: Sendable, BitwiseCopyable, Hashable {
  package var id: NodeID
  package var salt: UInt64
  package var isLiving: Bool
  /// Whether the peer was certainly never removed from the member table. A removal also deletes the data that detects
  /// repeated datagrams, so the peer must then prove that its datagrams are fresh.
  package var isNeverForgotten: Bool

  package init(id: NodeID, salt: UInt64, isLiving: Bool, isNeverForgotten: Bool) {
    self.id = id
    self.salt = salt
    self.isLiving = isLiving
    self.isNeverForgotten = isNeverForgotten
  }

  /// Creates the peer for a process that has just sent its record over a connection. Datagrams from it are expected
  /// next.
  init(introduced record: MemberRecord) {
    self.init(id: record.id, salt: record.salt, isLiving: true, isNeverForgotten: true)
  }
}
