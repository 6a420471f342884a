/// The tags of the fields at the end of datagrams, frames and records. A field is a tag (1 byte), a length (varint) and
/// the content.
package enum FieldTag {
  /// Field of a datagram or frame: one `MembershipUpdate`, which is an update about a member.
  package static let update: UInt8 = 1
  /// Field of a datagram: one `MemberRecordDelta`, which is the difference between two versions of a member's record.
  package static let change: UInt8 = 3
  /// First field of a broadcast tree's datagram: a `TreeScope`, the zones to which the receiver forwards it.
  package static let scope: UInt8 = 10
  /// Field of a broadcast tree's datagram: a `RegionReachabilityReport`, which says whether another region answers.
  package static let cut: UInt8 = 11
  /// Field of an admission: a member that the joiner may turn to, as NodeID (16 bytes) and endpoint.
  /// Field of a request for the member list: the member that has admitted the joiner.
  package static let target: UInt8 = 2
  /// Field of a joiner's hello: the joiner does not know its own address, so the member uses the address that the
  /// connection comes from. It holds the address that the joiner has dialled, or nothing before release 0.5.
  package static let seenAddress: UInt8 = 5
  /// Empty field of a joiner's hello: the joiner accepts `check` frames, and answers pings while it joins. Joiners of
  /// earlier versions do neither.
  package static let answersChecks: UInt8 = 7
  /// Field of a refusal or a `repair`: the address at which the joiner was not reached, or else the sender's address.
  package static let endpoint: UInt8 = 6
  /// Field of an answer to a `MemberListPageRequest`: up to which of the member's changes the answer goes, counted from the
  /// member's start, and how many are left to fetch. Both are varints.
  package static let position: UInt8 = 12
  /// First field of the first page of a long member list: the number (varint) of members in all pages.
  package static let memberCount: UInt8 = 13
  /// Field of a refusal: the election strategy of the cluster, as text; empty text for the built-in rule.
  package static let election: UInt8 = 14
  /// Field of a `repair`, of a `client`, and of the answers to these and to a hello: the sender's `ClusterUID` (8
  /// bytes). It is empty in the admission of a client while the cluster's UID is not decided yet.
  package static let cluster: UInt8 = 15
  /// Field of a joiner's admission: the quorum's voters, a `VoterSet`, which is empty until there are any.
  package static let voters: UInt8 = 16
  /// Field of a refusal: the `MemberRecord.origin` (8 bytes) of the member that has the joiner's name.
  package static let holder: UInt8 = 17
  /// Field of a broadcast tree's datagram: an invitation to a feed, with a random number (8 bytes). Empty field of an
  /// admission: the joiner subscribes to the feed.
  package static let feed: UInt8 = 18
  /// Empty field of a joiner's hello, and of its refusal of another joiner: the sender will not found a cluster.
  package static let joinsOnly: UInt8 = 19
  /// Field of a joiner's admission: the name of an absent voter, as text.
  package static let voterName: UInt8 = 20
  /// Field of a broadcast tree's datagram: the `UpdateAge` of its updates; absent before release 0.7.
  package static let age: UInt8 = 21
  /// Field of a broadcast tree's datagram: by how much the next update is older than the others, an `UpdateAge`.
  package static let extraAge: UInt8 = 22

  /// Field of a member's record: one of the member's tags, as name and value. There are at most
  /// `RecordLimits.tagCount`, sorted by name.
  package static let recordTag: UInt8 = 1
  /// Field of a member's record: the NodeID of the older process whose name the member has taken over.
  package static let recordSupersedes: UInt8 = 2
  /// Field of a member's record: the version, length and hash of its metadata, a `MetadataStamp`; absent if it never
  /// had any.
  package static let recordMetadata: UInt8 = 3
  /// Field of a member's record: its claim to be the coordinator, a `TermClaim`; absent while it does not coordinate.
  package static let recordTerm: UInt8 = 4
  /// Field of a member's record: its `MemberFlags`, in one byte; absent while none is set.
  package static let recordFlags: UInt8 = 5
  /// Field of a member's record: a hash (8 bytes) of its settings for choosing a coordinator; absent for the defaults.
  package static let recordRules: UInt8 = 6
  /// Field of a member's record: the release of Shoal that it runs, as text; absent for releases before 0.3.
  package static let recordRelease: UInt8 = 7
  /// Field of a member's record: the number (varint) of its latest marker for tracing gossip; absent before the first.
  package static let recordMarker: UInt8 = 8
  /// Empty field of a member's record: the member runs without placement, and needs no partition maps.
  package static let recordNoPlacement: UInt8 = 9
  /// Field of a member's record: its certificate and the signed key of its process; absent without an identity.
  package static let recordCredential: UInt8 = 10
  /// Field of a member's record: the name of its election strategy, as text; absent for the built-in rule.
  package static let recordElection: UInt8 = 11
  /// Field of a member's record: its `ClusterUID` (8 bytes); absent without a quorum, and before the first election.
  package static let recordCluster: UInt8 = 12
  /// Empty field of a member's record: no TCP connection between the member and others works.
  package static let recordNoStreams: UInt8 = 13
  /// Field of a member's record: a `PartitionMapSummary`; absent in clusters where all members run placement.
  package static let recordPartitions: UInt8 = 14
  /// Field of a member's record: its origin (8 bytes); absent unless an earlier process has written its state file.
  package static let recordOrigin: UInt8 = 15
  /// Field of a member's record: its `ElectionProfile`; absent for the default settings, and before release 0.6.
  package static let recordProfile: UInt8 = 16
  /// Field of a member's record: the name of its coordinator policy, as text; absent for the default policy.
  package static let recordPolicy: UInt8 = 17
  /// Field of a member's record: its settings of placement that must agree (8 bytes); absent without placement, and
  /// before release 0.6.
  package static let recordPlacement: UInt8 = 18
  /// Field of a member's record: its `MemberCondition`; absent without a health check or an impairment, and before
  /// release 0.6.
  package static let recordCondition: UInt8 = 19
}

extension [UInt8] {
  /// Appends one field whose bytes `body` writes. The length takes two bytes when `body` needs more than 127.
  package mutating func writeField(_ tag: UInt8, _ body: (inout [UInt8]) -> Void) {
    write(tag)
    let lengthAt = count
    append(0)
    let start = count
    body(&self)
    let length = count - start
    guard length >= 0x80 else {
      self[lengthAt] = UInt8(length)
      return
    }
    // The length takes more than one byte. Inserting the others moves the field's content, which is cheap: a record is
    // at most about 750 bytes.
    var rest = UInt64(length)
    var position = lengthAt
    while rest >= 0x80 {
      insert(UInt8(truncatingIfNeeded: rest) | 0x80, at: position)
      position += 1
      rest >>= 7
    }
    self[position] = UInt8(truncatingIfNeeded: rest)
  }
}
