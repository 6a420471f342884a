/// A member to which a joiner is sent for the member list.
package struct RedirectTarget: Equatable, Sendable, BitwiseCopyable {
  package let id: NodeID
  package let endpoint: Endpoint

  package init(id: NodeID, endpoint: Endpoint) {
    self.id = id
    self.endpoint = endpoint
  }

  func write(to bytes: inout [UInt8]) {
    bytes.writeField(FieldTag.target) {
      $0.write(id)
      endpoint.write(to: &$0)
    }
  }
}

extension ByteReader {
  /// Most members that are read from an admission. Further ones are ignored.
  private static var targetLimit: Int { 3 }

  /// Returns the members that the remaining fields name, except the process `me`.
  func targets(besides me: MemberRecord) throws(WireError) -> [RedirectTarget] {
    var reader = self
    var targets: [RedirectTarget] = []
    while targets.count < Self.targetLimit, let target = try reader.nextTarget() {
      if target.id != me.id, target.endpoint != me.endpoint { targets.append(target) }
    }
    return targets
  }

  /// Reads the next member from the fields of an admission, skipping all others; nil at the end.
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
