/// Holds votes and claims back until the coordination state that they depend on is on disk.
struct PendingWrites {
  /// The latest version of the state that the driver was asked to save.
  private(set) var version: UInt64 = 0
  private var savedVersion: UInt64 = 0
  private var grant: (claimant: NodeID, sequence: UInt32)?
  private(set) var claim: TermClaim?
  /// Whether the requests for a new lease wait for this member's own vote.
  private(set) var holdsLease = false

  var isSaved: Bool { savedVersion == version }

  mutating func nextVersion() -> UInt64 {
    version += 1
    return version
  }

  /// Notes a finished write, and returns whether it was the latest.
  mutating func saved(_ written: UInt64) -> Bool {
    savedVersion = max(savedVersion, written)
    return written == version
  }

  mutating func hold(grantTo claimant: NodeID, sequence: UInt32) { grant = (claimant, sequence) }
  func holdsGrant(to claimant: NodeID) -> Bool { grant?.claimant == claimant }
  mutating func takeGrant() -> (claimant: NodeID, sequence: UInt32)? { grant.take() }

  mutating func hold(_ claim: TermClaim) { self.claim = claim }
  mutating func takeClaim() -> TermClaim? { claim.take() }

  mutating func holdLease() { holdsLease = true }
  @discardableResult
  mutating func takeLease() -> Bool { exchange(&holdsLease, with: false) }
}
