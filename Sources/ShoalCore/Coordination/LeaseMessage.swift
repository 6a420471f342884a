/// A request to a voter: to grant a coordinator's lease under an epoch, or to renew it.
///
/// | bytes | field |
/// |---|---|
/// | 8 | epoch, at least 1 |
/// | 1 | flags: 1 the list was made for this claim · 2 a majority has stored it · 4 the sender transfers votes · 8 owners follow |
/// | 4 | length of the lease in milliseconds, 1 to 60,000 |
/// | 14 + 8 each | voters, a `VoterSet`; an empty one asks for the present voters |
/// | 8 + 24 each | only with the flag 8: `VoteOwners` |
package struct LeaseRequest: Hashable, Sendable {
  package var epoch: UInt64
  package var isFirst: Bool
  package var isHeld: Bool
  package var leaseTime: Nanoseconds
  package var seats: VoterSet
  /// The owners of votes; nil if the sender makes no `VoteTransfers`, as before Shoal 0.7. It requires voters with a UID,
  /// because earlier releases would read the owners in the place of a missing one.
  package var owners: VoteOwners?

  /// The longest lease that a request or a configuration may have, in milliseconds. A longer request is malformed.
  private static let longestLease: UInt32 = 60_000
  private static let firstFlag: UInt8 = 1
  private static let heldFlag: UInt8 = 2
  private static let transfersFlag: UInt8 = 4
  private static let ownersFlag: UInt8 = 8

  package init(epoch: UInt64, isFirst: Bool, isHeld: Bool, leaseTime: Nanoseconds, seats: VoterSet) {
    self.epoch = epoch
    self.isFirst = isFirst
    self.isHeld = isHeld
    self.leaseTime = leaseTime
    self.seats = seats
  }

  package init(from reader: inout ByteReader) throws(WireError) {
    epoch = try reader.readUInt64()
    guard epoch >= 1 else { throw .malformed }
    let flags = try reader.readUInt8()
    isFirst = flags & Self.firstFlag != 0
    isHeld = flags & Self.heldFlag != 0
    let milliseconds = try reader.readUInt32()
    guard (1...Self.longestLease).contains(milliseconds) else { throw .malformed }
    leaseTime = .milliseconds(UInt64(milliseconds))
    seats = try VoterSet(from: &reader)
    guard flags & Self.transfersFlag != 0 else { return }
    owners = flags & Self.ownersFlag != 0 ? try VoteOwners(from: &reader) : VoteOwners()
  }

  package func write(to bytes: inout [UInt8]) {
    bytes.write(epoch)
    var flags = (isFirst ? Self.firstFlag : 0) | (isHeld ? Self.heldFlag : 0)
    if let owners { flags |= owners.isEmpty ? Self.transfersFlag : Self.transfersFlag | Self.ownersFlag }
    bytes.write(flags)
    // Round up. A voter may be bound to its vote for longer than the coordinator relies on the vote, but never for less
    // time.
    let milliseconds = (leaseTime + .milliseconds(1) - 1) / .milliseconds(1)
    bytes.write(UInt32(clamping: min(max(milliseconds, 1), UInt64(Self.longestLease))))
    seats.write(to: &bytes)
    if let owners, !owners.isEmpty { owners.write(to: &bytes) }
  }
}

/// A voter's answer to a lease request.
///
/// | bytes | field |
/// |---|---|
/// | 1 | `LeaseVerdict` |
/// | 8 | the highest epoch that the voter knows of |
/// | 1 | only with the verdict `granted`, and only if it is not 0: flags: 1 the vote is blank (see `Votes`) · 2 owners follow |
/// | 8 + 24 each | only with the flag 2: the `VoteOwners` that the voter knows |
/// | 14 + 8 each | only with the verdict `otherSeats`: the voters that the member knows; empty if it knows none |
/// | 1 + text each | only after voters with a UID: the number of names, and the names of absent voters |
///
/// Further bytes come from later versions of Shoal, and are skipped.
struct LeaseAnswer: Hashable, Sendable {
  var verdict: LeaseVerdict
  var epoch: UInt64
  var isBlank: Bool
  var owners = VoteOwners()
  var seats: VoterSet?
  var absentNames: [String] = []

  /// The most names in an answer, so that it fits in a datagram. Further ones are left out.
  private static let nameLimit = 3
  private static let blankFlag: UInt8 = 1
  private static let ownersFlag: UInt8 = 2

  init(
    _ verdict: LeaseVerdict, epoch: UInt64, isBlank: Bool = false, owners: VoteOwners = VoteOwners(),
    seats: VoterSet? = nil, absentNames: [String] = []
  ) {
    self.isBlank = isBlank && verdict == .granted
    if verdict == .granted { self.owners = owners }
    self.verdict = verdict
    self.epoch = epoch
    self.seats = verdict == .otherSeats ? seats ?? VoterSet(names: []) : nil
    // Earlier releases would read names in the place of a missing UID as that UID.
    if self.seats?.cluster != nil { self.absentNames = Array(absentNames.prefix(Self.nameLimit)) }
  }

  init(from reader: inout ByteReader) throws(WireError) {
    verdict = LeaseVerdict(rawValue: try reader.readUInt8()) ?? .abstains
    epoch = try reader.readUInt64()
    let flags = verdict == .granted && !reader.isAtEnd ? try reader.readUInt8() : 0
    isBlank = flags & Self.blankFlag != 0
    if flags & Self.ownersFlag != 0 { owners = try VoteOwners(from: &reader) }
    seats = verdict == .otherSeats ? try VoterSet(from: &reader) : nil
    guard seats?.cluster != nil, !reader.isAtEnd else { return }
    for _ in 0..<min(Int(try reader.readUInt8()), Self.nameLimit) {
      absentNames.append(try reader.readString(limit: RecordLimits.nameBytes))
    }
  }

  func write(to bytes: inout [UInt8]) {
    bytes.write(verdict.rawValue)
    bytes.write(epoch)
    let flags = (isBlank ? Self.blankFlag : 0) | (owners.isEmpty ? 0 : Self.ownersFlag)
    if flags != 0 { bytes.write(flags) }
    if !owners.isEmpty { owners.write(to: &bytes) }
    seats?.write(to: &bytes)
    guard !absentNames.isEmpty else { return }
    let start = bytes.count
    bytes.write(UInt8(absentNames.count))
    for name in absentNames { bytes.writeString(name) }
    // With this length, releases up to 0.6 could take the voters for a list without a size.
    if (bytes.count - start) % 8 == 7 { bytes.write(UInt8(0)) }
  }
}

/// A voter's decision on a lease request.
enum LeaseVerdict: UInt8, Sendable, CaseIterable {
  /// The voter votes for no other member until one lease and a margin for clock drift have passed.
  case granted = 0
  /// The voter does not vote for now, because it has just started or is cut off from the cluster.
  case abstains = 1
  /// The voter is still bound to its vote for another member.
  case promised = 2
  /// The voter refuses, because it has already voted for, or followed, a coordinator with the requested epoch or a
  /// higher one.
  case epochIsOver = 3
  /// The voter refuses, because it does not accept the list of voters in the request. Its answer contains the list that
  /// it knows.
  case otherSeats = 4
  /// The asked member has no vote, because it is not among the voters that the request names.
  case notSeated = 5
}
