/// The checks and the encryption that a member with an identity adds to the protocol. The engine itself knows no keys.
package protocol MemberAuthenticator: AnyObject {
  /// Whether processes without an identity are refused.
  var isRequired: Bool { get }

  /// Whether a record may enter the member list. With identities, its NodeID must belong to its name.
  func accepts(_ record: MemberRecord) -> Bool
  /// Encrypts a datagram that a helper will relay, so that only its receiver can read it. Nil when the receiver has no
  /// valid identity.
  func seal(relayed datagram: [UInt8], for receiver: MemberRecord, now: Now) -> [UInt8]?
  /// Decrypts a relayed datagram. Nil unless `sender` has written it for this member.
  func open(relayed bytes: [UInt8], from sender: MemberRecord, now: Now) -> [UInt8]?
}
