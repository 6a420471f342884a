/// A member to which a newcomer is redirected.
package struct RedirectTarget: Equatable, Sendable, BitwiseCopyable {
  package let id: NodeID
  package let endpoint: Endpoint

  package init(id: NodeID, endpoint: Endpoint) {
    self.id = id
    self.endpoint = endpoint
  }
}

extension ByteReader {
  /// Reads the next member to ask from the fields of a redirect, skipping all others; nil at the end.
  @_lifetime(self: copy self)
  package mutating func nextTarget() throws(WireError) -> RedirectTarget? {
    while !isAtEnd {
      let tag = try readUInt8()
      let length = try readLength()
      var field = ByteReader(try readSpan(length))
      guard tag == FieldTag.target else { continue }
      return RedirectTarget(id: try field.readNodeID(), endpoint: try Endpoint(from: &field))
    }
    return nil
  }
}
