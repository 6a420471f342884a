import ShoalCore

/// The status byte with which the accepting side answers a handshake, before any encryption. 0 means that its message
/// follows. Every other value is a refusal.
///
/// Anyone on the path can forge a status, so it is a hint for an operator, never evidence.
enum HandshakeStatusCode {
  static let accepted: UInt8 = 0
  static let unknownKey: UInt8 = 1
  static let handshakeFailed: UInt8 = 2
  static let noCommonVersion: UInt8 = 3
  static let wrongPeer: UInt8 = 4
  static let identityRequired: UInt8 = 5
  static let noIdentity: UInt8 = 6

  /// The reason that the side that dialled reports, when the other side has refused it with this status.
  static func failure(_ status: UInt8) -> StreamFailure {
    switch status {
    case identityRequired:
      .identity(
        "the other member requires identities, and this process has none; start it with --identity and --ca-file, "
          + "or that member with --identities accept")
    case noIdentity:
      .identity(
        "the other member has no identity; while a cluster moves to identities, start with --identities accept")
    case unknownKey: .unknownKey
    case handshakeFailed: .wrongCluster
    case noCommonVersion: .noCommonVersion
    case wrongPeer: .wrongPeer
    default: .reset
    }
  }
}

extension NoiseCipher.Function {
  /// The number that names this cipher in the preamble, the first bytes of a connection.
  var streamVersion: UInt8 { self == .aesGCM ? 2 : 1 }

  /// Finds the cipher that a number in the preamble of a connection names; nil for an unknown number.
  init?(streamVersion: UInt8) {
    switch streamVersion {
    case 1: self = .chaChaPoly
    case 2: self = .aesGCM
    default: return nil
    }
  }
}
