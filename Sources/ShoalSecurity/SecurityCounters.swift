import ShoalCore

/// Counts of encrypted, decrypted and rejected datagrams since this member started.
package struct SecurityCounters: NamedCounters, Sendable, Equatable {
  package var datagramsSealed: UInt64 = 0
  package var datagramsOpened: UInt64 = 0
  package var challengesSent: UInt64 = 0
  package var challengesAnswered: UInt64 = 0
  package var echoesAccepted: UInt64 = 0
  package var rejectedTooShort: UInt64 = 0
  package var rejectedUnknownVersion: UInt64 = 0
  package var rejectedUnknownKey: UInt64 = 0
  package var rejectedNoIdentity: UInt64 = 0
  package var rejectedForged: UInt64 = 0
  package var rejectedReplayed: UInt64 = 0
  package var rejectedUnproven: UInt64 = 0
  package var rejectedRateLimited: UInt64 = 0
  package var rejectedWindowsFull: UInt64 = 0

  package init() {}
}
