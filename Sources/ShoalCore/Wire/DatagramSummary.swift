/// What a datagram says, for the debug log.
package struct DatagramSummary {
  package let header: DatagramHeader
  /// The updates about members that the datagram carries, up to the first malformed one.
  package private(set) var updates: [(status: MemberStatus, claim: MembershipUpdate.Claim)] = []

  /// Returns nil for a datagram without a valid header.
  package init?(_ bytes: RawSpan) {
    var reader = ByteReader(bytes)
    guard let header = try? DatagramHeader(from: &reader) else { return nil }
    self.header = header
    if [.ping, .ack, .pingRequest, .nack, .gossip, .tree].contains(header.type) { try? readUpdates(&reader) }
  }

  private mutating func readUpdates(_ reader: inout ByteReader) throws(WireError) {
    while let field = try reader.nextField() {
      if field.tag == FieldTag.change {
        updates.append((.alive, try MemberRecordDelta(from: field.bytes).claim))
      } else if field.tag == FieldTag.update, ReceivedUpdate.isKnown(field.bytes) {
        let update = try ReceivedUpdate(from: field.bytes)
        updates.append((update.kind, update.claim))
      }
    }
  }
}
